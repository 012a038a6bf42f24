package dev.sluice.dist;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Builds the picocli model only for the requested subcommand. Scanning the options of all subcommands would take longer than many commands
 * take to run.
 */
final class LazyCommandLine {
    private LazyCommandLine() {}

    /**
     * Returns a command line that behaves like that of {@code all} for these arguments.
     *
     * @param all the root command, which declares all subcommands
     */
    static CommandLine of(Class<?> all, String... words) {
        if (!selectsCommand(all, words)) {
            return new CommandLine(all);
        }
        List<Class<?>> named = named(all, words);
        CommandSpec root = CommandSpec.create().name(nameOf(all));
        CommandSpec around = root;
        Class<?> last = named.remove(named.size() - 1);
        for (Class<?> command : named) {
            CommandSpec next = CommandSpec.create();
            around.addSubcommand(nameOf(command), next);
            around = next;
        }
        around.addSubcommand(nameOf(last), new CommandLine(last));
        return new CommandLine(root);
    }

    /** Whether the arguments begin with a subcommand that needs no other, as {@code help} does. */
    static boolean selectsCommand(Class<?> all, String... words) {
        List<Class<?>> named = named(all, words);
        return !named.isEmpty() && !named.contains(CommandLine.HelpCommand.class);
    }

    /** Returns the subcommand path that the arguments select, outermost first. */
    private static List<Class<?>> named(Class<?> all, String... words) {
        List<Class<?>> named = new ArrayList<>();
        Optional<Class<?>> command = Optional.of(all);
        for (String word : words) {
            command = command.flatMap(above -> find(above, word));
            command.ifPresent(named::add);
        }
        return named;
    }

    private static Optional<Class<?>> find(Class<?> command, String name) {
        return Arrays.stream(command.getAnnotation(Command.class).subcommands())
                .filter(one -> nameOf(one).equals(name))
                .findFirst();
    }

    private static String nameOf(Class<?> command) {
        return command.getAnnotation(Command.class).name();
    }
}
