/**
 * The rows, options, results and exceptions that {@code input}, {@code write}, {@code copy} and {@code checkpoint} share.
 * The deprecated classes and methods here forward to those packages, for programs that were written against a release.
 * {@code RowFormat} and {@code InputFiles} forward to {@code input}, so they are in the module {@code bulkload-formats}.
 *
 * <p>Read {@link dev.sluice.bulkload.build.RowSource} first.
 */
@NullMarked
package dev.sluice.bulkload.build;

import org.jspecify.annotations.NullMarked;
