package dev.sluice.packaging;

import java.util.List;
import java.util.stream.Stream;

/**
 * An entry of NOTICE.
 *
 * @param license an SPDX expression
 * @param attribution the entry without the lines that list artifacts
 * @param jars the library's artifacts, as {@code group:glob}
 * @param inside globs for the names of the artifacts that contain the library without Maven metadata
 */
record Library(String name, String license, String url, String attribution, List<String> jars, List<String> inside) {
    List<String> licenseIds() {
        return List.of(license.split(" (AND|OR) ", -1));
    }

    /** Returns the groups in which this library has an artifact of that name. */
    Stream<String> groupsOf(String artifactName) {
        return jars.stream()
                .map(jar -> jar.split(":", 2))
                .filter(parts -> matches(parts[1], artifactName))
                .map(parts -> parts[0]);
    }

    boolean isInside(Artifact artifact) {
        return inside.stream().anyMatch(glob -> matches(glob, artifact.name()));
    }

    private static boolean matches(String glob, String name) {
        return glob.endsWith("*") ? name.startsWith(glob.substring(0, glob.length() - 1)) : name.equals(glob);
    }
}
