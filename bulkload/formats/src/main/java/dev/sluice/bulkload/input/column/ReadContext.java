package dev.sluice.bulkload.input.column;

import dev.sluice.bulkload.build.Columns;
import dev.sluice.bulkload.build.ReadOptions;
import java.util.List;

/**
 * What the reader of one file needs besides the file.
 *
 * @param directories the columns that the file's directories add to its rows
 * @param expiry shared by all files of a build
 * @param findings shared by all files of a build
 * @param isLast true if no file follows
 */
public record ReadContext(
        ReadOptions options,
        TextOptions text,
        String recordsPath,
        DirectoryColumns directories,
        ExpiryParser expiry,
        InputFindings findings,
        boolean isLast) {
    /** The context of a file that is read on its own. */
    public static ReadContext of(ReadOptions options) {
        return of(options, TextOptions.NONE, DirectoryColumns.NONE);
    }

    public static ReadContext of(ReadOptions options, TextOptions text, DirectoryColumns directories) {
        return new ReadContext(
                options, text, "", directories, new ExpiryParser(), new InputFindings(options.columns()), true);
    }

    public Columns columns() {
        return options.columns();
    }

    public List<String> warnings(long nowWallMs) {
        return findings.warnings(expiry, nowWallMs);
    }
}
