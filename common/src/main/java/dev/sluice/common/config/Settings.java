package dev.sluice.common.config;

import dev.sluice.common.text.ControlCharacters;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Lets operators read and change a running program's options by name. Changes go to the underlying {@link Config}. */
public final class Settings {
    private final Config config;
    /** Keyed by name, or by {@code section.name} if the name occurs in several sections. */
    private final Map<String, Option<?>> options;

    /** An option with its current value. */
    public record Setting(
            String name, String section, ValueType type, boolean mutable, String doc, String expected, String value) {}

    /** The result code of a change. */
    public enum Outcome {
        DONE,
        NO_SUCH_OPTION,
        NOT_MUTABLE,
        /** The text cannot be parsed as the option's type. */
        UNREADABLE,
        OUT_OF_RANGE
    }

    /**
     * The result of a change.
     *
     * @param reason a human-readable error message; empty on success
     */
    public record Change(Outcome outcome, String reason) {
        public boolean isDone() {
            return outcome == Outcome.DONE;
        }
    }

    public Settings(Config config) {
        this.config = config;
        List<Option<?>> all = new ArrayList<>();
        for (Option<?> option : config.schema().options()) {
            all.addAll(present(config, option));
        }
        Map<String, Long> uses = all.stream().collect(Collectors.groupingBy(Option::name, Collectors.counting()));
        options = new TreeMap<>();
        for (Option<?> option : all) {
            boolean unique = uses.getOrDefault(option.name(), 0L) == 1;
            options.put(unique ? option.name() : option.section() + "." + option.name(), option);
        }
    }

    /** Returns all options, sorted by name. */
    public List<Setting> all() {
        List<Setting> settings = new ArrayList<>();
        options.forEach((name, option) -> settings.add(describe(name, option)));
        return settings;
    }

    /** Looks up an option by name or by {@code section.name}. */
    public Optional<Setting> find(String name) {
        return option(name).map(option -> describe(name, option));
    }

    /** Parses and validates the text, and sets the option if it is mutable. */
    public Change change(String name, String text) {
        Optional<Option<?>> found = option(name);
        return found.isEmpty()
                ? new Change(Outcome.NO_SUCH_OPTION, "unknown option '" + name + "'")
                : change(found.get(), text);
    }

    /** Sets a mutable option to its built-in default. Throws {@link ConfigException} for any other name. */
    public void setDefault(String name) {
        setDefault(requireMutable(name));
    }

    private <T> void setDefault(Option<T> option) {
        config.set(option, option.defaultValue());
    }

    /** Reverts {@link #change}. Throws {@link ConfigException} unless the option is mutable. */
    public void unset(String name) {
        config.unset(requireMutable(name));
    }

    /** Returns the option as {@link #all} would list it after the change, but changes nothing. Throws {@link ConfigException} if it is invalid. */
    public Setting check(String name, String text) {
        return check(requireMutable(name), text);
    }

    private <T> Setting check(Option<T> option, String text) {
        return describe(option.name(), option, option.parse(text));
    }

    private Option<?> requireMutable(String name) {
        Option<?> option = option(name)
                .orElseThrow(() -> new ConfigException("unknown option '" + name
                        + "': the remote command config.list shows the options that can be changed"));
        if (!option.isMutable()) {
            throw new ConfigException(
                    option + " cannot be changed at run time: set it in the configuration file and restart");
        }
        return option;
    }

    /** Formats all current values as an INI file. */
    public String toIni() {
        StringBuilder ini = new StringBuilder();
        Map<String, List<Option<?>>> bySection = options.values().stream()
                .collect(Collectors.groupingBy(Option::section, TreeMap::new, Collectors.toList()));
        bySection.forEach((section, ofSection) -> {
            ini.append('[').append(section).append("]\n");
            ofSection.forEach(option -> ini.append(option.name())
                    .append(" = ")
                    .append(IniValue.tryWrite(config.print(option))
                            .orElseGet(() -> ControlCharacters.escape(config.print(option))))
                    .append('\n'));
        });
        return ini.toString();
    }

    private <T> Change change(Option<T> option, String text) {
        if (!option.isMutable()) {
            return new Change(
                    Outcome.NOT_MUTABLE,
                    option + " cannot be changed at run time: set it in the configuration file and restart");
        }
        T value;
        try {
            value = option.read(text);
        } catch (ConfigException e) {
            return new Change(Outcome.UNREADABLE, String.valueOf(e.getMessage()));
        }
        try {
            config.set(option, value);
        } catch (ConfigException e) {
            return new Change(Outcome.OUT_OF_RANGE, String.valueOf(e.getMessage()));
        }
        return new Change(Outcome.DONE, "");
    }

    private Optional<Option<?>> option(String name) {
        Option<?> known = options.get(name);
        if (known != null) {
            return Optional.of(known);
        }
        Collection<Option<?>> all = options.values();
        return all.stream()
                .filter(option -> (option.section() + "." + option.name()).equals(name))
                .findFirst();
    }

    private <T> Setting describe(String name, Option<T> option) {
        return describe(name, option, config.get(option));
    }

    private static <T> Setting describe(String name, Option<T> option, T value) {
        String text = value instanceof Number ? value.toString() : option.print(value);
        return new Setting(
                name, option.section(), option.valueType(), option.isMutable(), option.doc(), option.expected(), text);
    }

    /** Expands a template option to one option per configured section. */
    private static List<Option<?>> present(Config config, Option<?> option) {
        if (!option.isOfKind()) {
            return List.of(option);
        }
        String prefix = option.kindPrefix();
        List<Option<?>> named = new ArrayList<>();
        config.names(prefix.substring(0, prefix.length() - 1)).forEach(name -> named.add(option.in(name)));
        return Collections.unmodifiableList(named);
    }
}
