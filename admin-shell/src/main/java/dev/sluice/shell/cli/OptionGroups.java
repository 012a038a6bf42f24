package dev.sluice.shell.cli;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.OptionSpec;

/** A command whose help lists its options under headings. Picocli's argument groups would also change the parsing. */
public interface OptionGroups {
    /** Returns the groups, each as {@code Heading: --option --option}. All remaining options are listed last. */
    List<String> optionGroups();

    default String listOptions(Help help) {
        List<OptionSpec> remaining = new ArrayList<>(help.commandSpec().options());
        StringBuilder text = new StringBuilder();
        for (String group : optionGroups()) {
            String[] parts = group.split(": ", 2);
            List<OptionSpec> options = List.of(parts[1].split(" ", -1)).stream()
                    .map(help.commandSpec()::findOption)
                    .toList();
            remaining.removeAll(options);
            text.append(help.createHeading("%n%s:%n", parts[0])).append(help.optionListExcludingGroups(options));
        }
        return text + help.createHeading("%nOther options:%n") + help.optionListExcludingGroups(remaining);
    }
}
