package dev.sluice.meta.image.coordination;

/**
 * A member's report on its own status and its image task.
 *
 * @param appliedIndex the last journal index that it has replayed
 * @param knowsTask false if it has restarted since the task was assigned, or has not replayed the task yet
 * @param failure why the task failed or the member cannot write images; empty if there is no problem
 * @param imageIndex the index of the requested image; 0 until it is written
 */
record MemberImageStatus(
        long appliedIndex,
        long freeHeapBytes,
        boolean knowsTask,
        String failure,
        long imageIndex,
        long imageDigest,
        long imageBytes) {}
