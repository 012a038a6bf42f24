package dev.sluice.benchmarks.serving;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Valkey without persistence. */
public final class ValkeyStore extends RedisServer {
    public ValkeyStore(Entities data, Path directory, StopSignal stop) throws IOException, StoppedException {
        super(data, directory, stop);
        start("save \"\"");
    }

    @Override
    List<String> command(Path config) {
        return List.of("valkey-server", config.toString());
    }

    @Override
    public long storedBytes() {
        return Long.parseLong(info("used_memory"));
    }

    @Override
    public boolean resizeCache(int mebibytes) {
        return false;
    }
}
