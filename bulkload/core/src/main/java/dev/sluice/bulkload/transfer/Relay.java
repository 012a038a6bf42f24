package dev.sluice.bulkload.transfer;

import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Supplies a download with bytes from another member of its group instead of the store. Calls block and come from several threads. When the
 * relay has no data, the download continues from the store at the current offset.
 */
public interface Relay {
    /** A relay without data, so that everything is read from the store. */
    Relay NONE = new Relay() {
        @Override
        public Optional<ByteBuffer> read(SstFile file, long offset, int lengthMax, StopSignal stop) {
            return Optional.empty();
        }

        @Override
        public OptionalLong findChecksum(SstFile file, StopSignal stop) {
            return OptionalLong.empty();
        }
    };

    /**
     * Returns at least one byte at the offset, and waits while the other member is still downloading it. Returns empty if the caller must
     * read from the store.
     */
    Optional<ByteBuffer> read(SstFile file, long offset, int lengthMax, StopSignal stop) throws StoppedException;

    /**
     * Waits for the CRC32C of the whole file from a member that has verified it against the manifest. Returns empty if none is available;
     * the caller must then verify the manifest's checksum itself.
     */
    OptionalLong findChecksum(SstFile file, StopSignal stop) throws StoppedException;
}
