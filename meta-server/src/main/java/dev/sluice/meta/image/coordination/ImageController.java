package dev.sluice.meta.image.coordination;

import dev.sluice.common.HostPort;
import dev.sluice.common.time.ClockTolerance;
import dev.sluice.meta.state.MetaImages;
import dev.sluice.meta.state.MetaImages.Failure;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** When an image is due, who writes it, and how it ended. Knows no time, network or disk but what it is told. */
public final class ImageController {
    /** A member that has replayed less than that behind the leader has caught up. */
    static final long LAG_MAX = 1_000;
    /** Writing takes a few buffers; whoever has less left is about to have other worries. */
    static final long FREE_HEAP_BYTES_MIN = 32 << 20;
    /** A member that is silent for so long while it has a task has lost it. */
    static final long SILENT_MS_MAX = 10_000;
    /** If all have failed, the next one tries so long after the last. */
    static final long ALL_FAILED_PAUSE_MS = 60_000;

    private ImageController() {}

    /**
     * After how much journal, and how long, an image is due.
     *
     * @param journalBytes at least; never less than the last image has, so that images cost no more than the journal
     */
    public record Limits(long journalBytes, long ageMs) {}

    /** @param journalBytes since the last image */
    static boolean isDue(MetaImages known, long journalBytes, long nowMs, Limits limits) {
        long imageBytes = known.findImage().map(MetaImages.Image::bytes).orElse(0L);
        boolean isOld = known.findImage()
                .filter(image ->
                        image.atMs() < nowMs - limits.ageMs() || ClockTolerance.isInFuture(image.atMs(), nowMs))
                .isPresent();
        return journalBytes >= Math.max(limits.journalBytes(), imageBytes) || (journalBytes > 0 && isOld);
    }

    /**
     * Who writes the next image: a follower that has caught up, has heap to spare and did not fail lately, the one with the
     * most heap; the leader only where no follower can.
     *
     * @param members that answered, the leader among them
     */
    static Optional<HostPort> choose(
            Map<HostPort, MemberStanding> members, HostPort leader, MetaImages known, long nowMs) {
        MemberStanding own = members.get(leader);
        long needed = own == null ? 0 : own.appliedIndex() - LAG_MAX;
        Comparator<Map.Entry<HostPort, MemberStanding>> leaderLast =
                Comparator.comparing(member -> !member.getKey().equals(leader));
        Optional<HostPort> fresh = members.entrySet().stream()
                .filter(member -> member.getValue().failure().isEmpty())
                .filter(member -> member.getValue().appliedIndex() >= needed)
                .filter(member ->
                        member.getKey().equals(leader) || member.getValue().freeHeapBytes() >= FREE_HEAP_BYTES_MIN)
                .filter(member -> !hasFailed(known, member.getKey(), nowMs))
                .max(leaderLast.thenComparingLong(member -> member.getValue().freeHeapBytes()))
                .map(Map.Entry::getKey);
        if (fresh.isPresent()) {
            return fresh;
        }
        long lastMs = known.failures().values().stream()
                .mapToLong(Failure::atMs)
                .filter(atMs -> !ClockTolerance.isInFuture(atMs, nowMs))
                .max()
                .orElse(0);
        return known.failures().entrySet().stream()
                .filter(failed -> members.containsKey(failed.getKey()))
                .filter(failed -> nowMs - lastMs >= ALL_FAILED_PAUSE_MS)
                .min(Comparator.comparingLong(failed -> failed.getValue().atMs()))
                .map(Map.Entry::getKey);
    }

    private static boolean hasFailed(MetaImages known, HostPort member, long nowMs) {
        Failure failure = known.failures().get(member);
        return failure != null
                && !ClockTolerance.isInFuture(failure.atMs(), nowMs)
                && nowMs - failure.atMs() < MetaImages.REMEMBERED_MS;
    }

    /** How a task stands. */
    sealed interface Ruling {
        record Wait() implements Ruling {}

        record Made(long index, long digest, long bytes) implements Ruling {}

        record GiveUp(String why) implements Ruling {}
    }

    /**
     * Judges what the member that has the task says.
     *
     * @param began where the leader's own state was when the task was given; null if it did not see that
     * @param answer null if there was none
     * @param silentMs for how long the member has not answered
     */
    static Ruling judge(@Nullable Began began, @Nullable MemberStanding answer, long silentMs) {
        if (began == null) {
            return new Ruling.GiveUp("the leader started from an image of the time after");
        }
        if (answer == null) {
            return silentMs < SILENT_MS_MAX
                    ? new Ruling.Wait()
                    : new Ruling.GiveUp("it has not answered for " + silentMs + " ms");
        }
        if (!answer.failure().isEmpty()) {
            return new Ruling.GiveUp(answer.failure());
        }
        if (!answer.knowsTask()) {
            return answer.appliedIndex() < began.index()
                    ? new Ruling.Wait()
                    : new Ruling.GiveUp("it has started again since it was asked");
        }
        if (answer.imageIndex() == 0) {
            return new Ruling.Wait();
        }
        if (answer.imageIndex() != began.index() || answer.imageDigest() != began.digest()) {
            return new Ruling.GiveUp("its state at index " + answer.imageIndex() + " has the digest "
                    + Long.toHexString(answer.imageDigest()) + ", the leader's at index " + began.index() + " has "
                    + Long.toHexString(began.digest()));
        }
        return new Ruling.Made(answer.imageIndex(), answer.imageDigest(), answer.imageBytes());
    }

    /** Index and digest of the state after the entry that gave the task. */
    record Began(long index, long digest) {}
}
