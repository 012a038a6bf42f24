package dev.sluice.common.view;

import dev.sluice.wire.bulkload.LoadReason;
import dev.sluice.wire.bulkload.QueryBulkLoadResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The only parser of a load's status. It recovers the reasons from the text that servers of 0.8.0 and earlier send or forward. */
public final class LegacyReasons {
    private static final Pattern BETWEEN_REASONS = Pattern.compile(", (?=[^ ,]+:\\d+ |has \\d+ members|is staged and)");
    private static final Pattern OF_REPLICA = Pattern.compile("(?s)([^ ,]+:\\d+) (.*?)(?: \\d+%)?");
    private static final Pattern APP_IDS = Pattern.compile("(.*), behind app #(\\d{1,9}(?: and app #\\d{1,9}){0,2})");
    private static final String LAST_RESULT = "return last time result: ";

    /** How the text of each kind starts. The first match counts. */
    private static final List<Map.Entry<ReasonKind, Pattern>> KINDS = List.of(
            Map.entry(ReasonKind.CPU_BUDGET, Pattern.compile(".*\\(throttled by the CPU budget")),
            Map.entry(ReasonKind.BANDWIDTH_LIMIT, Pattern.compile(".*\\(throttled to .*the limit that was set")),
            Map.entry(ReasonKind.ADAPTIVE_THROTTLE, Pattern.compile(".*\\(throttled to ")),
            Map.entry(ReasonKind.SLOT_QUEUE, Pattern.compile(".* ahead in the queue$")),
            Map.entry(ReasonKind.SLOT_BLOCKED, Pattern.compile("waiting for a download slot")),
            Map.entry(ReasonKind.NOT_REPORTED, Pattern.compile("has not reported|$")),
            Map.entry(ReasonKind.DOWNLOADING, Pattern.compile("downloading|reading")),
            Map.entry(ReasonKind.VERIFYING, Pattern.compile("verifying")),
            Map.entry(ReasonKind.PREPARING, Pattern.compile("preparing|waiting until")),
            Map.entry(ReasonKind.STAGED, Pattern.compile("staged")),
            Map.entry(ReasonKind.PUBLISH_QUEUE, Pattern.compile("is staged and queued")),
            Map.entry(ReasonKind.PUBLISHED, Pattern.compile("published")),
            Map.entry(ReasonKind.STOPPING, Pattern.compile("stopping")),
            Map.entry(ReasonKind.PAUSED, Pattern.compile("paused")),
            Map.entry(ReasonKind.CLEANING_UP, Pattern.compile("deleting")),
            Map.entry(ReasonKind.STORE_FAULT, Pattern.compile("retries after|gets no answer")),
            Map.entry(ReasonKind.LEFTOVER, Pattern.compile("has files left over")),
            Map.entry(ReasonKind.NO_PRIMARY, Pattern.compile("has no primary")),
            Map.entry(ReasonKind.TOO_FEW_MEMBERS, Pattern.compile("has \\d+ members")),
            Map.entry(ReasonKind.DEAD, Pattern.compile("is dead")),
            Map.entry(ReasonKind.MAY_RETURN, Pattern.compile("may return")));

    private LegacyReasons() {}

    /** Returns the reasons of a reply. Parses its text only if the meta leader has sent none. */
    public static List<LoadReason> of(QueryBulkLoadResponse reply) {
        if (reply.isSetReasons()) {
            return reply.getReasons();
        }
        List<LoadReason> reasons = new ArrayList<>();
        if (!reply.isIsBulkLoading()
                && reply.isSetHintMsg()
                && reply.getHintMsg().contains(LAST_RESULT)) {
            reasons.add(ReasonKind.ABORTED.reason(reply.getHintMsg().split(LAST_RESULT, 2)[1]));
        } else if (reply.isSetDetails()) {
            new TreeMap<>(reply.getDetails().getWaiting())
                    .forEach((index, why) -> BETWEEN_REASONS
                            .splitAsStream(why)
                            .forEach(part -> reasons.add(ofPart(part).setPartition(index))));
        }
        return reasons;
    }

    /** Parses the message of a replica's report. */
    public static LoadReason ofMember(String message) {
        Matcher apps = APP_IDS.matcher(message);
        return apps.matches()
                ? classify(message)
                        .setText(apps.group(1))
                        .setBehindApps(Stream.of(apps.group(2).split(" and app #", -1))
                                .map(Integer::valueOf)
                                .toList())
                : classify(message);
    }

    private static LoadReason ofPart(String part) {
        Matcher replica = OF_REPLICA.matcher(part);
        return replica.matches() ? classify(replica.group(2)).setNode(replica.group(1)) : classify(part);
    }

    private static LoadReason classify(String text) {
        return KINDS.stream()
                .filter(kind -> kind.getValue().matcher(text).lookingAt())
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(ReasonKind.ERROR)
                .fault(text);
    }
}
