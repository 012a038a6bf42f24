/** Test doubles for the file system. Start with {@link dev.sluice.common.file.testing.CrashableFileSystem}. */
@NullMarked
package dev.sluice.common.file.testing;

import org.jspecify.annotations.NullMarked;
