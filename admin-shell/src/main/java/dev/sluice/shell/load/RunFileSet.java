package dev.sluice.shell.load;

import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The set of a run, recognized by the end of its path, because two stores may reach one directory by different paths.
 *
 * @param clusterId empty if the path does not show it
 */
record RunFileSet(String clusterId, String app, String run) {
    private static final Pattern END =
            Pattern.compile("(?:" + RunDirectory.TOP + "/+([^/]+)/+[^/]+)?/(" + RunDirectory.RUN + ")/+([^/]+)/*$");

    static Optional<RunFileSet> at(String directory) {
        Matcher end = END.matcher(directory);
        return end.find()
                ? Optional.of(new RunFileSet(Objects.requireNonNullElse(end.group(1), ""), end.group(3), end.group(2)))
                : Optional.empty();
    }

    boolean isOfAnotherCluster(String ownClusterId) {
        return !clusterId.isEmpty() && !clusterId.equals(ownClusterId);
    }
}
