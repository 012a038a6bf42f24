/** Meta image files: snapshots of the meta state at a journal index. Start with {@link dev.sluice.meta.image.ImageStore}. */
@NullMarked
package dev.sluice.meta.image;

import org.jspecify.annotations.NullMarked;
