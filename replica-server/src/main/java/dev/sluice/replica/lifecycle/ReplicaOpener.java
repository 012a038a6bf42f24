package dev.sluice.replica.lifecycle;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.disk.DataDirectories;
import dev.sluice.replica.driver.Replica;
import dev.sluice.replica.driver.ReplicaServices;
import dev.sluice.replica.storage.OpenedReplica;
import dev.sluice.replica.storage.ReplicaDirectory;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/** Opens replicas and assigns each to one of the node's event loops. */
final class ReplicaOpener {
    private final ReplicaServices services;
    private final EventLoop control;
    private final List<? extends EventLoop> loops;
    private final Replicas.Listener listener;

    /** Creates the opener; {@code listener} receives the replicas' reports on the control loop. */
    ReplicaOpener(
            ReplicaServices services, EventLoop control, List<? extends EventLoop> loops, Replicas.Listener listener) {
        this.services = services;
        this.control = control;
        this.loops = loops;
        this.listener = listener;
    }

    /** Each disk has its share of the loops, because a loop can block in a read of its replicas' engines. */
    private EventLoop loopOf(Gpid gpid, ReplicaDirectory directory) {
        DataDirectories disks = services.storage().disks();
        int perDisk = Math.max(1, loops.size() / disks.usable().size());
        int first = disks.usable().indexOf(disks.of(directory.path())) * perDisk;
        return loops.get((first + ((gpid.hashCode() * 0x9E3779B9) >>> 16) % perDisk) % loops.size());
    }

    /** Opens a replica and passes it to {@code then} on the control loop. Blocks. */
    void open(Gpid gpid, ReplicaDirectory directory, ReplicaDirectory.Identity identity, Consumer<Replica> then)
            throws IOException {
        OpenedReplica opened = OpenedReplica.open(services.storage(), directory, gpid);
        EventLoop loop = loopOf(gpid, directory);
        loop.execute(() -> {
            Replica replica = new Replica(
                    services,
                    loop,
                    directory,
                    identity,
                    opened,
                    report -> control.execute(() -> listener.onReport(report)),
                    epoch -> control.execute(() -> listener.onEpoch(gpid, epoch)));
            control.execute(() -> then.accept(replica));
        });
    }
}
