package dev.sluice.replica.engine;

/** How many of the first rows of a generation have expired. */
public record ExpirySurvey(long rows, long expired) {
    public static final ExpirySurvey NONE = new ExpirySurvey(0, 0);
}
