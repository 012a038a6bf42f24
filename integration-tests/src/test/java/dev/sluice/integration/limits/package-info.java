/** Sends the largest requests and files that the limits allow to real server processes. */
@NullMarked
package dev.sluice.integration.limits;

import org.jspecify.annotations.NullMarked;
