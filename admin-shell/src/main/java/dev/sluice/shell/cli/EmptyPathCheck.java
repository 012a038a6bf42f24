package dev.sluice.shell.cli;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** Refuses an empty path that would mean the working directory, since it usually comes from an unset variable. */
public final class EmptyPathCheck implements IExecutionStrategy {
    /** The labels of arguments that are strings because they may be a URI or a path in a store. */
    private static final Set<String> LOCATION_LABELS =
            Set.of("<dir|uri>", "<directory>", "<file>", "<path>", "<set>", "BACKUP", "NEW", "OLD", "SET");

    private final IExecutionStrategy next;

    public EmptyPathCheck(IExecutionStrategy next) {
        this.next = next;
    }

    @Override
    public int execute(ParseResult parsed) {
        for (ParseResult command = parsed; command != null; command = command.subcommand()) {
            for (ArgSpec argument : command.matchedArgs()) {
                boolean isDefaultEmpty = "".equals(argument.defaultValue());
                if (isPath(argument)
                        && !isDefaultEmpty
                        && argument.originalStringValues().contains("")) {
                    String name =
                            argument instanceof OptionSpec option ? Spellings.preferred(option) : argument.paramLabel();
                    throw new ParameterException(
                            command.commandSpec().commandLine(),
                            name + " is empty: expected a path, or '.' for the working directory");
                }
            }
        }
        return next.execute(parsed);
    }

    private static boolean isPath(ArgSpec argument) {
        return List.of(argument.auxiliaryTypes()).contains(Path.class)
                || LOCATION_LABELS.contains(argument.paramLabel());
    }
}
