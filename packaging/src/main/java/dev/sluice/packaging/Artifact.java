package dev.sluice.packaging;

/**
 * Maven coordinates.
 *
 * @param classifier empty for the main artifact
 */
record Artifact(String group, String name, String version, String classifier) {
    String packageUrl() {
        return "pkg:maven/" + group + "/" + name + "@" + version
                + (classifier.isEmpty() ? "" : "?classifier=" + classifier);
    }
}
