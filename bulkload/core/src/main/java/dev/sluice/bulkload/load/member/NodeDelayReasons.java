package dev.sluice.bulkload.load.member;

/**
 * Node-level reasons why loads are delayed, for status queries.
 *
 * @param waitBefore number of replicas ahead of this replica in the download slot queue
 * @param obstacle see {@link SlotObstacle#describe}
 * @param crashes consecutive server crashes during loads; two or more reduce the number of slots
 * @param throttled why the node's transfers are throttled; empty if they are not
 * @param stallReason why this replica's download moves no bytes; empty if it does
 * @param lacksCpu the node's CPU budget slows this replica's download or verification
 */
public record NodeDelayReasons(
        int waitBefore, String obstacle, int crashes, String throttled, String stallReason, boolean lacksCpu) {
    public static final NodeDelayReasons NONE = new NodeDelayReasons(0, "", 0, "", "", false);

    String ofWaiting() {
        String fewer =
                crashes < 2 ? "" : " (limit lowered: the server crashed " + crashes + " times in a row during loads)";
        return fewer + ", " + waitBefore + " ahead in the queue" + obstacle;
    }
}
