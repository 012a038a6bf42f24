package dev.sluice.shell;

import dev.sluice.shell.cli.ExitCodes;
import dev.sluice.shell.session.ShellSession;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Commands that control the shell itself. Picocli provides help. */
final class PromptCommands {
    private PromptCommands() {}

    static List<Object> all(ShellSession session) {
        return List.of(new Exit(session));
    }

    @Command(
            name = "exit",
            aliases = {"quit"},
            description = "Exits the shell.")
    private static final class Exit implements Callable<Integer> {
        private final ShellSession session;

        Exit(ShellSession session) {
            this.session = session;
        }

        @Override
        public Integer call() {
            session.exit();
            return ExitCodes.DONE;
        }
    }
}
