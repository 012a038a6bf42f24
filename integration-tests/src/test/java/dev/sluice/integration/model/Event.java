package dev.sluice.integration.model;

import static dev.sluice.integration.model.StoppableCluster.SECONDARY;
import static dev.sluice.integration.model.StoppableCluster.SERVERS;

import java.io.IOException;

/** What happens while the operations are stopped. An event acts first on the cluster, and then on each app. */
enum Event {
    /** Rows expire, the retentions of the kept generations and of the write history end, and the replicas compact. */
    TIME_PASSES {
        @Override
        void hit(StoppedApp app) {
            app.letTimePass();
        }
    },
    CANCEL {
        @Override
        void hit(StoppedApp app) {
            app.cancel();
        }
    },
    DROP_AND_RECALL {
        @Override
        void hit(StoppedApp app) {
            app.dropAndRecall();
        }
    },
    /** Each primary becomes a secondary, and keeps what it has in memory. */
    HANDOVER {
        @Override
        void hit(StoppedApp app) {
            app.movePrimary(SECONDARY);
        }
    },
    /** A secondary returns with an empty disk, and copies the primary. */
    REBUILD {
        @Override
        void hit(StoppableCluster cluster) throws IOException {
            cluster.crash(SECONDARY);
            cluster.wipe(SECONDARY);
            cluster.start(SECONDARY);
        }
    },
    /** A secondary crashes, and returns without its staged files. */
    FILES_LOST {
        @Override
        void hit(StoppableCluster cluster) throws IOException {
            cluster.crash(SECONDARY);
            cluster.deleteStagedFiles(SECONDARY);
            cluster.start(SECONDARY);
        }
    },
    /** A secondary crashes, and returns only after the operation has ended. */
    OUTAGE {
        @Override
        void hit(StoppableCluster cluster) {
            cluster.crash(SECONDARY);
        }

        @Override
        void end(StoppableCluster cluster) throws IOException {
            cluster.start(SECONDARY);
        }
    },
    /** The servers with primaries crash and restart in turn. */
    FAILOVER {
        @Override
        void hit(StoppableCluster cluster) throws IOException {
            for (int server = 0; server < SECONDARY; server++) {
                cluster.crash(server);
                cluster.start(server);
            }
        }
    },
    ALL_SERVERS_CRASH {
        @Override
        void hit(StoppableCluster cluster) throws IOException {
            cluster.crashAll();
            for (int server = 0; server < SERVERS; server++) {
                cluster.start(server);
            }
        }
    },
    META_RESTART {
        @Override
        void hit(StoppableCluster cluster) throws IOException {
            cluster.restartMetaServer();
        }
    };

    void hit(StoppableCluster cluster) throws IOException {}

    void hit(StoppedApp app) {}

    /** Called once the operations have ended. */
    void end(StoppableCluster cluster) throws IOException {}

    /** The members of a partition between the event and its end. */
    int members() {
        return this == OUTAGE ? SERVERS - 1 : SERVERS;
    }

    private boolean interruptsPrimary() {
        return this == DROP_AND_RECALL || this == HANDOVER || this == FAILOVER || this == ALL_SERVERS_CRASH;
    }

    /** True if the event removes what stops the operation, which then continues by itself. */
    boolean releases(Operation operation, Stop stop) {
        return switch (stop) {
            case STAGED -> operation.isRollback() && (this == META_RESTART || this == ALL_SERVERS_CRASH);
            case PREPARED -> interruptsPrimary();
            default -> false;
        };
    }
}
