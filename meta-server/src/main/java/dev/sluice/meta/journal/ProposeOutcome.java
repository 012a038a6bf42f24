package dev.sluice.meta.journal;

/** The outcome of a proposal. Only {@code Refused} guarantees that it has no effect. */
public sealed interface ProposeOutcome {
    /** The entry is committed, under this term. */
    record Committed(long term, long index) implements ProposeOutcome {}

    /** The entry is not in the log and never will be. */
    record Refused(String reason) implements ProposeOutcome {}

    /** The entry may be in the log, or may still be committed. */
    record Unknown(Throwable cause) implements ProposeOutcome {}
}
