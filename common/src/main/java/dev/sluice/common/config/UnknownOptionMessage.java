package dev.sluice.common.config;

import dev.sluice.common.text.Spelling;
import java.util.List;
import java.util.stream.Collectors;

/** Builds the error message for an unknown section or option, suggesting the closest option name. */
final class UnknownOptionMessage {
    private UnknownOptionMessage() {}

    static String option(ConfigSchema schema, String section, String name) {
        if (section.isEmpty()) {
            return name + " appears before the first [section]";
        }
        if (!schema.hasSection(section)) {
            String sections = schema.options().stream()
                    .map(option -> "[" + option.section() + "]")
                    .distinct()
                    .collect(Collectors.joining(", "));
            return "[" + section + "] " + name + ": unknown section; expected one of " + sections;
        }
        List<String> names = schema.options().stream()
                .filter(option -> option.coversSection(section))
                .map(Option::name)
                .toList();
        String nearest = Spelling.findNearest(name, names).orElseThrow();
        return "[" + section + "] " + name + " is not a known option; the closest match is " + nearest;
    }
}
