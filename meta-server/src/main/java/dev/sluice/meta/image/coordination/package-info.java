/**
 * Coordinates meta images in the group. The leader decides when an image is due and which follower writes it. The other members fetch
 * the file, and each purges the journal before the older of its two images. Read
 * {@link dev.sluice.meta.image.coordination.ImageController} first.
 */
@NullMarked
package dev.sluice.meta.image.coordination;

import org.jspecify.annotations.NullMarked;
