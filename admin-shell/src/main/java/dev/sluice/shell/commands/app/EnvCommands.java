package dev.sluice.shell.commands.app;

import dev.sluice.common.security.AppAccess;
import dev.sluice.common.view.TextTable;
import dev.sluice.shell.cli.ExitCodes;
import dev.sluice.shell.cli.ShellFailure;
import dev.sluice.shell.session.AppWarnings;
import dev.sluice.shell.session.SessionCommand;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands that get, set and delete the envs of the current app. */
public final class EnvCommands {
    private EnvCommands() {}

    public static List<Object> all() {
        return List.of(new Get(), new Set(), new Delete(), new Clear());
    }

    @Command(name = "get_app_envs", description = "Shows the envs (per-app settings) of an app.")
    private static final class Get extends SessionCommand {
        @Override
        public Integer call() {
            TextTable envs = TextTable.facts("app_envs");
            new TreeMap<>(session.admin().app(session.requireTableName()).getEnvs()).forEach(envs::add);
            session.print(json, envs);
            return ExitCodes.DONE;
        }
    }

    @Command(
            name = "set_app_envs",
            description = "Sets envs (per-app settings) of an app.",
            footer = {"Example: set_app_envs --app orders default_ttl 86400 replica.write_throttling 1000*delay*100"})
    private static final class Set extends SessionCommand {
        @Parameters(paramLabel = "<key> <value>", arity = "2..*", description = "Pairs of key and value.")
        private List<String> words;

        @Override
        public Integer call() {
            if (words.size() % 2 != 0) {
                throw new ShellFailure("the key '" + words.get(words.size() - 1) + "' has no value");
            }
            Map<String, String> envs = new LinkedHashMap<>();
            for (int i = 0; i < words.size(); i += 2) {
                envs.put(words.get(i), words.get(i + 1));
            }
            session.admin().setAppEnvs(session.requireTableName(), envs);
            if (!AppAccess.listsOf(envs).isEmpty()) {
                AppWarnings.of(session, session.requireTableName()).checkAccess();
            }
            session.printMessage(json, "set app envs succeed");
            return ExitCodes.DONE;
        }
    }

    @Command(
            name = "del_app_envs",
            description = "Removes the given envs of an app.",
            footer = {"Example: del_app_envs --app orders default_ttl"})
    private static final class Delete extends SessionCommand {
        @Parameters(paramLabel = "<key>", arity = "1..*", description = "Names of the envs.")
        private List<String> keys;

        @Override
        public Integer call() {
            String app = session.requireTableName();
            session.printMessage(json, session.admin().deleteAppEnvs(app, keys));
            // For Pegasus' tools, the server reports success although it keeps the envs that are fixed at creation.
            List<String> kept = keys.stream()
                    .filter(AppWarnings.of(session, app).checkAccess()::containsKey)
                    .toList();
            if (!kept.isEmpty()) {
                throw new ShellFailure(
                        "the envs " + kept + " of app '" + app + "' were not deleted: they are fixed at creation");
            }
            return ExitCodes.DONE;
        }
    }

    @Command(
            name = "clear_app_envs",
            description = "Removes all envs of an app, or all envs with a prefix, except access lists and limits.",
            footer = {
                "Examples:",
                "  clear_app_envs --app orders --all",
                "  clear_app_envs --app orders --prefix replica"
            })
    private static final class Clear extends SessionCommand {
        @ArgGroup(multiplicity = "1")
        private Which which = new Which();

        /** Selects either all envs or those with a prefix. */
        private static final class Which {
            @Option(
                    names = {"-a", "--all"},
                    description = "Remove all envs.")
            private boolean all;

            @Option(
                    names = {"-p", "--prefix"},
                    description = "Remove the envs whose names start with this prefix followed by a dot.")
            private String prefix = "";
        }

        @Override
        public Integer call() {
            if (!which.all && which.prefix.isEmpty()) {
                throw new ShellFailure("the prefix is empty: use --all to remove all envs");
            }
            session.printMessage(
                    json, session.admin().clearAppEnvs(session.requireTableName(), which.all ? "" : which.prefix));
            return ExitCodes.DONE;
        }
    }
}
