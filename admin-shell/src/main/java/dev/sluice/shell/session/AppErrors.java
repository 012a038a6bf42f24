package dev.sluice.shell.session;

import dev.sluice.client.ClientException;
import dev.sluice.client.StatusQueries;
import dev.sluice.common.ErrorCode;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Explains the errors about an app for which a person needs more facts from the cluster. */
final class AppErrors {
    /** The ways in which a missing app is reported. Group 1 is its name, and group 2, if any, what else the message says. */
    private static final List<String> MISSING = List.of(
            "ERR_\\w+: (?:.*: )?(?:app|table) '([^']*)' does not exist(?: \\('ls' lists the apps\\))?(?:; (.*?))?]?",
            "ERR_APP_NOT_EXIST: .*?app '([^']*)'[^\\[]*(?:\\[hint: app.*(?:not exist|cannot be found).*)?",
            "ERR_OBJECT_NOT_FOUND: configuration of app '(.*)'",
            "no (?:checkpoint of app|live replica server has a replica of) '([^']*)'.*");

    private AppErrors() {}

    /** Returns any other line unchanged. */
    static String explain(ShellSession session, String line) {
        Matcher idle = Pattern.compile("ERROR: .*\\[hint: app\\((.*)\\) is not executing bulk load]")
                .matcher(line);
        if (idle.matches()) {
            return "ERROR: App '" + idle.group(1) + "' has no running load." + lastLoad(session, idle.group(1));
        }
        for (String regex : MISSING) {
            Matcher missing = Pattern.compile("ERROR: " + regex).matcher(line);
            if (missing.matches() && (line.startsWith("ERROR: ERR_") || isMissing(session, missing.group(1)))) {
                String rest = missing.groupCount() > 1 ? missing.group(2) : null;
                return "ERROR: " + MissingApp.describe(session.admin(), missing.group(1))
                        + (rest == null ? "" : " " + Character.toUpperCase(rest.charAt(0)) + rest.substring(1));
            }
        }
        return line;
    }

    private static boolean isMissing(ShellSession session, String app) {
        try {
            session.admin().queryBulkLoad(app);
            return false;
        } catch (ClientException e) {
            return e.error() == ErrorCode.ERR_APP_NOT_EXIST;
        }
    }

    private static String lastLoad(ShellSession session, String app) {
        try {
            return new StatusQueries(session.admin())
                    .history(app).stream()
                            .findFirst()
                            .map(last -> " Its last load " + last.state().replace("canceled", "was canceled") + " at "
                                    + session.time(last.startedMs() + last.durationMs())
                                    + (last.failed() ? ": " + last.message() : "."))
                            .orElse(" 'sluice load' starts one.");
        } catch (ClientException e) {
            return "";
        }
    }
}
