package dev.sluice.bulkload.transfer;

import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.transfer.PrefetchedFiles.Checked;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.file.FileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stages files from a replica's {@link PrefetchedFiles} and {@link SetCache}, after the same checks as a download.
 *
 * @param isMd5Later true if the MD5 is verified before the publish, so that the CRC32C suffices for now
 */
record CachedFiles(
        Downloader downloader,
        StagedCopy copy,
        SlotGate slot,
        StopSignal stop,
        ProgressMeter meter,
        boolean isMd5Later) {
    private static final Logger LOG = LoggerFactory.getLogger(CachedFiles.class);
    private static final int BUFFER_BYTES = 256 * 1024;

    /** Returns true once the file is verified and durable under its final name, and false if it must be downloaded. */
    boolean take(SstFile file) throws IOException, StoppedException {
        if (copy.cache().isEmpty() && copy.prefetched().isEmpty()) {
            return false;
        }
        FileSystem files = downloader.files;
        StagingDirectory directory = copy.directory();
        Path link = directory.link(file.name());
        try {
            Checked checked = copy.prefetched().isEmpty()
                    ? Checked.NOTHING
                    : copy.prefetched().get().move(file, link, directory.part(file.name()));
            if (checked == Checked.NOTHING && copy.cache().isPresent()) {
                checked = copy.cache().get().link(file, link);
            }
            if (checked == Checked.NOTHING) {
                return false;
            }
            verify(file, link, checked == Checked.MD5 || checked == Checked.ROWS);
            if (checked == Checked.ROWS) {
                copy.onRowsVerified(file);
            }
        } catch (IOException e) {
            LOG.warn(
                    "{}: downloading it, because the cached copy is unusable: {}",
                    directory.file(file.name()),
                    e.toString());
            files.delete(link);
            meter.onStarted(file, 0);
            return false;
        }
        files.delete(directory.part(file.name()));
        files.rename(link, directory.file(file.name()));
        files.syncDirectory(directory.path());
        return true;
    }

    /** @param hadMd5 this copy has matched the MD5 before, so the CRC32C shows that it still does */
    private void verify(SstFile file, Path path, boolean hadMd5) throws IOException, StoppedException {
        boolean needsMd5 =
                !(isMd5Later || hadMd5 || file.isCrc32cOnly()) || file.facts().isEmpty();
        MessageDigest md5 = FileDownload.md5();
        CRC32C crc = new CRC32C();
        ByteBuffer buffer = ByteBuffer.allocateDirect((int) Math.min(BUFFER_BYTES, file.size() + 1));
        long position = 0;
        try (FileSystem.File in = downloader.files.openForRead(path)) {
            int read;
            while ((read = in.read(buffer.clear(), position)) > 0) {
                stop.throwIfStopped();
                slot.pass(stop);
                crc.update(buffer.flip());
                if (needsMd5) {
                    md5.update(buffer.rewind());
                }
                position += read;
                // Without progress, the download would count as stalled, here and in the relay chain.
                copy.onMoved(read);
                meter.onStarted(file, Math.min(position, file.size()));
            }
        }
        boolean isRight = needsMd5
                ? HexFormat.of().formatHex(md5.digest()).equals(file.md5())
                : (int) crc.getValue() == file.facts().orElseThrow().crc32c();
        if (position != file.size() || !isRight) {
            throw new IOException("its size or checksum does not match the manifest");
        }
        copy.onVerified(file, crc.getValue(), needsMd5 || hadMd5);
    }
}
