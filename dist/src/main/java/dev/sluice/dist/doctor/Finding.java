package dev.sluice.dist.doctor;

/**
 * The result of one check.
 *
 * @param advice how to fix the problem; empty if the check passed
 */
record Finding(String about, String fact, String advice) {
    static Finding fine(String about, String fact) {
        return new Finding(about, fact, "");
    }

    static Finding problem(String about, String fact, String advice) {
        return new Finding(about, fact, advice);
    }

    boolean isFine() {
        return advice.isEmpty();
    }
}
