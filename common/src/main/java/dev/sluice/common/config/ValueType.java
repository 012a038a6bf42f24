package dev.sluice.common.config;

/** The type of an option's value, ignoring its unit. */
public enum ValueType {
    INTEGER,
    LONG,
    BOOLEAN,
    TEXT
}
