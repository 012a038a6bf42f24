package dev.sluice.replica.atomic;

/** The result of an atomic operation. */
public enum Outcome {
    /** Its rows are written. */
    DONE,
    /** The check did not pass; nothing is written. */
    NOT_PASSED,
    /** A value or operand is not an integer, or the sum overflows; nothing is written. */
    INVALID
}
