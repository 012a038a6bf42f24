package dev.sluice.integration.simulation;

import dev.sluice.common.rpc.testing.SimulatedNetwork;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** A fault of one of {@link ThreeMachines} that does not heal by itself. Those named {@code ONE_} affect a single link. */
enum LastingFault {
    CUT_OFF,
    ONE_LINK_CUT,
    ONE_WAY_FIREWALL,
    FIREWALLED_PORT,
    SMALL_PACKETS,
    RECEIVES_SMALL_PACKETS,
    SMALL_PACKETS_FROM_META,
    SMALL_PACKETS_TO_PEERS,
    LOSS,
    ONE_LOSSY_LINK,
    FLAPPING,
    HUNG_DISK;

    /** Returns the repair. */
    Runnable begin(ThreeMachines three, SimulatedNode sick, SimulatedNode farEnd) {
        SimulatedNetwork network = three.cluster.network();
        AtomicBoolean lasts = new AtomicBoolean(true);
        switch (this) {
            case CUT_OFF -> three.between(sick, three.others(sick), network::block);
            case ONE_LINK_CUT -> three.between(sick, List.of(farEnd), network::block);
            case ONE_WAY_FIREWALL -> network.firewall(sick.address(), farEnd.address());
            case FIREWALLED_PORT ->
                three.between(sick, three.others(sick), (from, to) -> network.firewall(from, sick.address()));
            case SMALL_PACKETS -> three.degrade(sick, ThreeMachines.SMALL_PACKETS);
            case RECEIVES_SMALL_PACKETS ->
                three.between(
                        sick,
                        three.others(sick),
                        (from, to) -> network.degrade(from, sick.address(), ThreeMachines.SMALL_PACKETS));
            case SMALL_PACKETS_FROM_META ->
                three.cluster
                        .metaAddresses()
                        .forEach(meta -> network.degrade(meta, sick.address(), ThreeMachines.SMALL_PACKETS));
            case SMALL_PACKETS_TO_PEERS ->
                three.others(sick)
                        .forEach(
                                other -> network.degrade(sick.address(), other.address(), ThreeMachines.SMALL_PACKETS));
            case LOSS -> three.degrade(sick, ThreeMachines.loss(0.25));
            case ONE_LOSSY_LINK ->
                three.between(sick, List.of(farEnd), (from, to) -> network.degrade(from, to, ThreeMachines.loss(0.3)));
            case FLAPPING -> three.flap(sick, lasts::get);
            case HUNG_DISK -> hangOnceOpen(three, sick);
        }
        return () -> {
            lasts.set(false);
            network.heal();
            sick.machine().speed().recover();
        };
    }

    /** A server whose disk hangs any earlier never connects, like one that is cut off. */
    private static void hangOnceOpen(ThreeMachines three, SimulatedNode sick) {
        if (sick.machine().isAlive() && sick.wired() != null) {
            sick.machine().speed().hang(false);
        } else {
            three.cluster.world().time().schedule(1, () -> hangOnceOpen(three, sick));
        }
    }
}
