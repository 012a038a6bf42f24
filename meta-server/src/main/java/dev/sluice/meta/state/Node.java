package dev.sluice.meta.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import dev.sluice.common.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * A registered replica server.
 *
 * @param incarnation the accepted incarnation, for which possible data loss by earlier ones has been handled; {@link #NO_RUN} once the node
 *     is forgotten
 * @param registeredMs Unix time
 * @param rack empty for none
 * @param draining whether an operator has asked for its replicas to be moved away; it gets no new ones
 * @param movedFrom the address at which that incarnation ran; null once the server has registered at {@code address}
 * @param drainedRun a draining server that had this address before other data took its place; its drain resumes if it returns
 */
public record Node(
        HostPort address,
        long incarnation,
        long registeredMs,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        String rack,

        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean draining,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable HostPort movedFrom,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable NodeRun drainedRun) {
    /** Matches no real incarnation, so a returning server has to register again. */
    public static final long NO_RUN = 0;

    /** The address at which the accepted incarnation ran. */
    public HostPort registeredAddress() {
        return movedFrom == null ? address : movedFrom;
    }

    /** The accepted incarnation. */
    public NodeRun run() {
        return new NodeRun(registeredAddress(), incarnation);
    }

    /** A server whose data is recognized, but whose restart is still to be handled. */
    static Node arriving(NodeRun run, @Nullable Node before) {
        return before == null
                ? new Node(run.address(), run.incarnation(), 0, "", false, run.address(), null)
                : new Node(
                        run.address(),
                        run.incarnation(),
                        before.registeredMs,
                        before.rack,
                        before.draining,
                        run.address(),
                        before.drainedRun);
    }

    Node withDrain(boolean drains, @Nullable NodeRun drained) {
        return new Node(address, incarnation, registeredMs, rack, drains, movedFrom, drained);
    }

    Node at(HostPort next) {
        return new Node(
                next,
                incarnation,
                registeredMs,
                rack,
                draining,
                next.equals(registeredAddress()) ? null : registeredAddress(),
                drainedRun);
    }

    /** True if an operator has removed the node permanently and it has not registered since. */
    public boolean isForgotten() {
        return incarnation == NO_RUN;
    }
}
