package dev.sluice.meta.image.coordination;

/**
 * What a member says of itself and of its task.
 *
 * @param appliedIndex up to which it has replayed the journal
 * @param knowsTask false if it has no memory of the task: it started again since, or has not come to it
 * @param failure why there will be no image, or why this member is no help; empty if nothing is wrong
 * @param imageIndex of the image that it was asked for; 0 until it is there
 */
record MemberStanding(
        long appliedIndex,
        long freeHeapBytes,
        boolean knowsTask,
        String failure,
        long imageIndex,
        long imageDigest,
        long imageBytes) {}
