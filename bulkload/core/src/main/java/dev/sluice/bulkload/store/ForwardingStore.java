package dev.sluice.bulkload.store;

import dev.sluice.common.Internal;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/** Base class for store decorators. */
@Internal
public abstract class ForwardingStore implements BlockStore {
    protected final BlockStore store;

    protected ForwardingStore(BlockStore store) {
        this.store = store;
    }

    @Override
    public OptionalLong retryMs() {
        return store.retryMs();
    }

    @Override
    public long size(String path) throws BlockStoreException {
        return store.size(path);
    }

    @Override
    public long modifiedAtMs(String path) throws BlockStoreException {
        return store.modifiedAtMs(path);
    }

    @Override
    public InputStream open(String path, long offset, long length) throws BlockStoreException {
        return store.open(path, offset, length);
    }

    @Override
    public List<String> list(String directory) throws BlockStoreException {
        return store.list(directory);
    }

    @Override
    public StoreEntry fileEntry(String path) throws BlockStoreException {
        return store.fileEntry(path);
    }

    @Override
    public List<StoreEntry> entries(String directory) throws BlockStoreException {
        return store.entries(directory);
    }

    @Override
    public BlockWriter create(String path) throws BlockStoreException {
        return store.create(path);
    }

    @Override
    public void take(Path localFile, String path) throws BlockStoreException {
        store.take(localFile, path);
    }

    @Override
    public void takeUnsynced(Path localFile, String path) throws BlockStoreException {
        store.takeUnsynced(localFile, path);
    }

    @Override
    public void copy(String from, String to) throws BlockStoreException {
        store.copy(from, to);
    }

    @Override
    public boolean copiesByItself() {
        return store.copiesByItself();
    }

    @Override
    public void link(String from, String to) throws BlockStoreException {
        store.link(from, to);
    }

    @Override
    public void delete(String path) throws BlockStoreException {
        store.delete(path);
    }

    @Override
    public void discardUnfinished(String directory, Predicate<UnfinishedWrite> isAbandoned) throws BlockStoreException {
        store.discardUnfinished(directory, isAbandoned);
    }

    @Override
    public Optional<Path> localFile(String path) throws BlockStoreException {
        return store.localFile(path);
    }

    @Override
    public String describe(String path) {
        return store.describe(path);
    }

    @Override
    public void close() {
        store.close();
    }
}
