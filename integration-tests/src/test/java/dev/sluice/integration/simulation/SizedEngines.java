package dev.sluice.integration.simulation;

import dev.sluice.common.file.FileSystem;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineFactory;
import dev.sluice.replica.engine.StoredFile;
import dev.sluice.replica.engine.testing.InMemoryEngineFactory;
import dev.sluice.replica.engine.testing.InterceptedEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** In-memory engines that keep the files of their loads as tables, as RocksDB does, so that learners must copy them. They ignore the rows. */
final class SizedEngines implements EngineFactory {
    private final FileSystem files;
    private final Hardware hardware;
    private final EngineFactory engines;

    SizedEngines(FileSystem files, Hardware hardware) {
        this.files = files;
        this.hardware = hardware;
        this.engines = new InMemoryEngineFactory(files, staged -> List.of());
    }

    @Override
    public Engine open(Path directory, boolean allowsBehind) {
        Engine engine = engines.open(directory, allowsBehind);
        return InterceptedEngine.of(engine, (role, method, arguments) -> {
            Object result = method.invoke(role, arguments);
            switch (method.getName()) {
                case "publish" -> {
                    for (Object staged : (List<?>) arguments[arguments.length - 1]) {
                        files.link(
                                (Path) staged,
                                directory.resolve(
                                        engine.status().publishedLoadId() + "-" + ((Path) staged).getFileName()));
                    }
                }
                case "checkpoint" -> {
                    for (StoredFile table : tables(engine, directory)) {
                        files.link(
                                table.path(),
                                ((Path) arguments[0]).resolve(table.path().getFileName()));
                    }
                }
                case "storedFiles" -> result = tables(engine, directory);
                default -> {}
            }
            return result;
        });
    }

    /** The tables of the generations that the engine keeps. */
    private List<StoredFile> tables(Engine engine, Path directory) throws IOException {
        List<StoredFile> tables = new ArrayList<>();
        for (String name : files.list(directory)) {
            if (engine.status().generations().stream().anyMatch(generation -> name.startsWith(generation.id() + "-"))) {
                tables.add(new StoredFile(
                        tables.size() + 1L, directory.resolve(name), files.size(directory.resolve(name))));
            }
        }
        return tables;
    }

    @Override
    public void verifyTable(Path file) throws IOException {
        var _ = FileSets.read(files, file);
        hardware.onVerified(files.size(file));
    }

    @Override
    public void close() {
        engines.close();
    }
}
