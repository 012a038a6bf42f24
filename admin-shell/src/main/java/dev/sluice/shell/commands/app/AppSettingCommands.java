package dev.sluice.shell.commands.app;

import dev.sluice.shell.cli.ExitCodes;
import dev.sluice.shell.session.JsonOption;
import dev.sluice.shell.session.SessionCommand;
import dev.sluice.shell.session.ShellSession;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Commands that get and set an app's replica count and flags. */
public final class AppSettingCommands {
    private AppSettingCommands() {}

    public static List<Object> all() {
        return List.of(
                new GetReplicaCount(),
                new SetReplicaCount(),
                new GetAtomicIdempotent(),
                new EnableAtomicIdempotent(),
                new DisableAtomicIdempotent());
    }

    @Command(name = "get_replica_count", description = "Shows an app's target number of replicas per partition.")
    private static final class GetReplicaCount extends SessionCommand {
        @Parameters(paramLabel = "<app_name>", description = "Name of the app.")
        private String name;

        @Override
        public Integer call() {
            int count = session.admin().maxReplicaCount(name);
            session.printMessage(
                    json,
                    "the replica count of app \"" + name + "\" is " + count,
                    Map.of("app_name", name, "max_replica_count", count));
            return ExitCodes.DONE;
        }
    }

    @Command(
            name = "set_replica_count",
            description = "Sets an app's target number of replicas per partition.",
            footer = {"Replicas are added or removed one at a time.", "", "Example: set_replica_count --app orders 3"})
    private static final class SetReplicaCount extends SessionCommand {
        @Parameters(index = "0", paramLabel = "<app_name>", description = "Name of the app.")
        private String name;

        @Parameters(
                index = "1",
                paramLabel = "<replica_count>",
                description = "Replicas per partition, at most the number of live nodes.")
        private int count;

        @Override
        public Integer call() {
            int old = session.admin().setMaxReplicaCount(name, count);
            session.printMessage(
                    json,
                    "set replica count of app \"" + name + "\" from " + old + " to " + count + " succeed",
                    Map.of("app_name", name, "max_replica_count", count, "old_max_replica_count", old));
            return ExitCodes.DONE;
        }
    }

    @Command(name = "get_atomic_idempotent", description = "Shows an app's atomic_idempotent flag.")
    private static final class GetAtomicIdempotent extends SessionCommand {
        @Parameters(paramLabel = "<app_name>", description = "Name of the app.")
        private String name;

        @Override
        public Integer call() {
            boolean flag = session.admin().atomicIdempotent(name);
            session.printMessage(
                    json,
                    "atomic_idempotent of app \"" + name + "\" is " + flag,
                    Map.of("app_name", name, "atomic_idempotent", flag));
            return ExitCodes.DONE;
        }
    }

    @Command(
            name = "enable_atomic_idempotent",
            description = "Sets an app's atomic_idempotent flag. Atomic writes are idempotent either way.")
    private static final class EnableAtomicIdempotent extends SessionCommand {
        @Parameters(paramLabel = "<app_name>", description = "Name of the app.")
        private String name;

        @Override
        public Integer call() {
            return setFlag(session, json, name, true);
        }
    }

    @Command(
            name = "disable_atomic_idempotent",
            description = "Clears an app's atomic_idempotent flag. Atomic writes are idempotent either way.")
    private static final class DisableAtomicIdempotent extends SessionCommand {
        @Parameters(paramLabel = "<app_name>", description = "Name of the app.")
        private String name;

        @Override
        public Integer call() {
            return setFlag(session, json, name, false);
        }
    }

    private static int setFlag(ShellSession session, JsonOption json, String name, boolean wanted) {
        boolean old = session.admin().setAtomicIdempotent(name, wanted);
        session.printMessage(
                json,
                "set atomic_idempotent of app \"" + name + "\" from " + old + " to " + wanted + " succeed",
                Map.of("app_name", name, "atomic_idempotent", wanted, "old_atomic_idempotent", old));
        return ExitCodes.DONE;
    }
}
