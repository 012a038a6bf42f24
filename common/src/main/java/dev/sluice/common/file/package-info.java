/** A replaceable file system interface and disk space reservations. Start with {@link dev.sluice.common.file.FileSystem}. */
@NullMarked
package dev.sluice.common.file;

import org.jspecify.annotations.NullMarked;
