package dev.sluice.meta.checkpoint;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.FileSetSource;
import dev.sluice.bulkload.store.PartitionSource;
import dev.sluice.bulkload.verify.StoredFileVerifier;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** One pass over the content of an app's checkpoints. A file that they share through hard links is read once. Blocks. */
final class CheckpointVerifier {
    private final StoredFileVerifier files;
    private final Set<Object> intactInodes = new HashSet<>();

    CheckpointVerifier(StoredFileVerifier files) {
        this.files = files;
    }

    /** Reads everything that a restore would read. */
    void verify(FileSetSource checkpoint) throws SourceException, StoppedException {
        BulkLoadInfo info = checkpoint.readInfo();
        for (int index = 0; index < info.partitionCount(); index++) {
            PartitionSource partition = checkpoint.partition(index);
            for (SstFile file : checkpoint.readManifest(info, index).files()) {
                Optional<Object> inode = findInode(partition, file);
                if (inode.filter(intactInodes::contains).isEmpty()) {
                    files.verify(partition, file, bytes -> {});
                    inode.ifPresent(intactInodes::add);
                }
            }
        }
    }

    /** True if the checkpoints seen so far are in a file system, where they may share files with older ones. */
    boolean sharesFiles() {
        return !intactInodes.isEmpty();
    }

    private static Optional<Object> findInode(PartitionSource partition, SstFile file) throws SourceException {
        String path = partition.filePath(file);
        try {
            Optional<Path> local = partition.store().localFile(path);
            return local.isEmpty()
                    ? Optional.empty()
                    : Optional.ofNullable(Files.readAttributes(local.get(), BasicFileAttributes.class)
                            .fileKey());
        } catch (BlockStoreException e) {
            throw PartitionSource.asSourceException(path, e);
        } catch (IOException e) {
            throw SourceException.ofNode(path, e);
        }
    }
}
