package dev.sluice.bulkload.build;

/**
 * The unique prefix of the file names of a build.
 *
 * @deprecated use {@link dev.sluice.bulkload.write.BuildName}
 */
@Deprecated
public final class BuildName {
    private BuildName() {}

    public static String of(long nowWallMs) {
        return dev.sluice.bulkload.write.BuildName.of(nowWallMs);
    }
}
