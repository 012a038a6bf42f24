package dev.sluice.benchmarks.meta;

import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.common.security.AccessRules;
import dev.sluice.common.security.ServerTlsMode;
import dev.sluice.common.time.ThreadEventLoop;
import dev.sluice.meta.image.ImageStore;
import dev.sluice.meta.image.ImageWriteThrottle;
import dev.sluice.meta.journal.RatisJournal;
import dev.sluice.meta.journal.RatisOptions;
import dev.sluice.meta.leader.Decision;
import dev.sluice.meta.leader.JournalPosition;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.MetaState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A minimal meta server that has only the journal, the state and meta images. */
final class MinimalMetaServer implements AutoCloseable {
    private static final long FIRST_ELECTION_MS = 100;
    private static final long ELECTION_MS = 1_000;

    private final ThreadEventLoop loop;
    private final RatisJournal journal;
    private final ImageStore images;
    private final MetaLeader leader;

    /** Opens the data in the directory and joins the group. */
    MinimalMetaServer(Path directory, int self, List<RatisOptions.Member> members) {
        loop = new ThreadEventLoop("benched-" + self);
        images = new ImageStore(new LocalFileSystem(), directory.resolve("images"), new ImageWriteThrottle());
        journal = new RatisJournal(
                new RatisOptions(
                        directory.resolve("journal"),
                        self,
                        members,
                        "127.0.0.1",
                        FIRST_ELECTION_MS,
                        ELECTION_MS,
                        ServerTlsMode.OFF,
                        AccessRules.OFF),
                images);
        leader = new MetaLeader(loop, journal, failure -> {
            throw new IllegalStateException("fatal error in a meta server", failure);
        });
        leader.start();
    }

    boolean isLeader() {
        return leader.findTerm().isPresent();
    }

    /** Submits a record for commit. */
    CompletableFuture<Boolean> submit(MetaRecord record) {
        return leader.submit((state, wallMs) -> Decision.record(true, record));
    }

    /** Writes a meta image of the current state. */
    void writeImage() throws IOException {
        CompletableFuture<JournalPosition> position = new CompletableFuture<>();
        CompletableFuture<MetaState> state = new CompletableFuture<>();
        loop.execute(() -> {
            position.complete(leader.applied());
            state.complete(leader.state());
        });
        images.write(position.join().term(), position.join().index(), state.join());
    }

    /** Truncates the journal before the older of two images. Requires a commit after the newer image. */
    void releaseJournal() {
        if (images.images().size() > 1) {
            leader.releaseJournal(images.images().get(1).index());
        }
    }

    @Override
    public void close() {
        journal.close();
        loop.close();
    }
}
