/** Members that write the rows of their partition into a store, for a checkpoint of the app. */
@NullMarked
package dev.sluice.replica.checkpoint;

import org.jspecify.annotations.NullMarked;
