import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.build.*;
import dev.sluice.bulkload.fileset.*;
import dev.sluice.bulkload.sst.SstMerge;
import dev.sluice.bulkload.store.*;
import dev.sluice.bulkload.transfer.PartitionCopies;
import dev.sluice.bulkload.transfer.TransferThrottle;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.common.time.Clock;
import dev.sluice.common.time.SystemClock;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.concurrent.atomic.AtomicLong;

/** Calls every constructor and method of {@code bulkload.build} that forwards to another package, and writes down the results. */
public final class FileSetProgram {
    private static final long NOW_WALL_MS = 1_800_000_000_000L;
    private static final String CSV = "hash_key,sort_key,value\nada,city,London\nbroken\nalan,city,Wilmslow\n";
    private static final ReadOptions WITH_HEADER = new ReadOptions(Columns.DEFAULTS, true);

    private final List<String> results = new ArrayList<>();
    private final StopSignal stop = new StopSignal();
    private final Clock clock = new SystemClock();
    private final Patience patience = new Patience(0, ms -> {});
    private final Path directory;
    private final Path input;
    private final BlockStore store;

    private FileSetProgram(Path directory, BlockStore store) throws Exception {
        this.directory = directory;
        this.store = store;
        this.input = Files.writeString(
                Files.createDirectories(directory.resolve("inputs")).resolve("users.csv"), CSV);
    }

    public static void main(String[] args) throws Exception {
        Path directory = Path.of(args[0]);
        try (LocalBlockStore store = LocalBlockStore.below(Files.createDirectories(directory.resolve("store")))) {
            FileSetProgram program = new FileSetProgram(directory, store);
            program.read();
            program.build();
            program.copy();
            program.upload();
            Files.write(directory.resolve("results.txt"), program.results);
        }
    }

    private void read() throws Exception {
        note("formats", RowFormat.ofName(Path.of("a.tsv.gz")), RowFormat.isTold(input), RowFormat.isTold(Path.of("a")));
        byte[] text = CSV.getBytes(UTF_8);
        noteRows("file", RowFormat.CSV.open(input, Columns.DEFAULTS, true));
        noteRows("file with options", RowFormat.CSV.open(input, WITH_HEADER));
        noteRows("stream", RowFormat.CSV.open(new ByteArrayInputStream(text), "s", Columns.DEFAULTS, true));
        noteRows("stream of known size", RowFormat.CSV.open(new ByteArrayInputStream(text), "s", 99, WITH_HEADER));

        Path second = Files.writeString(input.resolveSibling("users2.csv"), CSV);
        List<Path> all = List.of(input.getParent());
        noteRows("directory", new InputFiles(all, Optional.empty(), WITH_HEADER, false));
        noteRows("without output", new InputFiles(all, Optional.empty(), WITH_HEADER, false, Optional.of(second)));
        note("standard input", InputFiles.STANDARD_INPUT);
    }

    private void build() throws Exception {
        try (RowSource rows = new InputFiles(List.of(input), Optional.empty(), WITH_HEADER, false)) {
            new FileSetBuilder(store, location("refused"), options(2)).build(rows, stop, progress -> {});
        } catch (BuildException e) {
            note("refused", e.firstBadRows().size());
        }
        try (RowSource rows = new InputFiles(List.of(input), Optional.empty(), WITH_HEADER, false)) {
            new FileSetBuilder(store, location("built"), options(2).withBadRowsMax(1))
                    .build(rows, stop, progress -> {}, (row, text) -> note("left out", new String(text, UTF_8)));
        }
        noteSet("built");
        note("name", BuildName.of(NOW_WALL_MS).split("-")[0]);
    }

    private void copy() throws Exception {
        AtomicLong copied = new AtomicLong();
        new FileSetCopier(source("built"), location("copied")).copy(stop, copied::addAndGet);
        note("all bytes copied", copied.get() == source("built").requireWhole().bytes());
        noteSet("copied");
        try (PartitionCopies copies = copies("built")) {
            new FileSetResharder(source("built"), copies, store, location("resharded"), options(3))
                    .reshard(stop, progress -> {});
            noteSet("resharded");
            new FileSetResharder(source("built"), copies, store, location("resharded"), options(3), 7);
        } catch (IllegalArgumentException e) {
            note("value version", e.getMessage());
        }
    }

    private void upload() throws Exception {
        Path temporary = directory.resolve("temporary");
        BulkLoadInfo info = new BulkLoadInfo(0, "users", 1);
        Manifest plain = fill(new PartitionUpload(store, location("switched"), 0, temporary, patience, NOW_WALL_MS), 3);
        SetSwitch change = new SetSwitch(store, location("switched"), true, patience, NOW_WALL_MS);
        note("done before", change.mayBeDone());
        change.perform(info.withManifests(List.of(plain)), List.of(plain));
        note("done after", change.mayBeDone(), store.list(location("switched").directory()).stream().sorted().toList());
        noteSet("switched");

        BulkLoadInfo saved = info.withSavedApp(new SavedApp(1, 3, new TreeMap<>()));
        Manifest full = fill(new PartitionUpload(store, location("full"), 0, temporary, patience, NOW_WALL_MS), 8);
        UploadedSet first = new UploadedSet(store, location("full"), patience);
        first.complete(saved, List.of(full.digest()));
        Path needless = directory.resolve("store/" + location("full").partitionPath(0) + "/needless.sst");
        Files.createFile(needless);
        first.deleteNeedless();
        note("needless file", Files.exists(needless));
        Files.createFile(needless);
        first.tidy();
        note("needless file", Files.exists(needless));
        noteSet("full");

        var parent = new PartitionUpload.Parent(location("full"), TransferThrottle.unlimited(clock), clock, stop);
        Manifest next = fill(
                new PartitionUpload(store, location("next"), Optional.of(parent), 0, temporary, patience, NOW_WALL_MS),
                9);
        new UploadedSet(store, location("next"), patience, "cluster").complete(saved, List.of(next.digest()), 1);
        first.delete();
        note("incremental", next.layers().size(), source("next").readOrigin(), Files.exists(needless.getParent()));
        noteSet("next");
    }

    private Manifest fill(PartitionUpload upload, int rows) throws Exception {
        try (upload) {
            upload.begin();
            for (int i = 0; i < rows; i++) {
                byte[] key = StoredKey.of(("user" + i).getBytes(UTF_8), new byte[0]);
                upload.add(key, StoredValue.of(StoredValue.NEVER, 0, key));
            }
            Manifest manifest = upload.finish();
            upload.keep();
            return manifest;
        }
    }

    private void noteRows(String what, RowSource rows) throws Exception {
        try (rows) {
            while (true) {
                try {
                    Row row = rows.next();
                    if (row == null) {
                        rows.requireUndamaged();
                        note(what, rows.bytesRead(), rows.bytesTotal());
                        return;
                    }
                    String name = rows.inputName().replace(directory.toString(), "");
                    note(what, name, rows.line(), new String(rows.lastText(), UTF_8), new String(row.value(), UTF_8));
                } catch (BadRowException e) {
                    note(what, "bad row", e.row().line());
                }
            }
        }
    }

    private void noteSet(String name) throws Exception {
        List<Manifest> manifests = source(name).readAll().manifests();
        try (PartitionCopies copies = copies(name)) {
            for (int i = 0; i < manifests.size(); i++) {
                try (SstMerge rows = new SstMerge(copies.fetch(i, manifests.get(i), stop))) {
                    while (rows.next()) {
                        note(name, i, HexFormat.of().formatHex(rows.key()), HexFormat.of().formatHex(rows.value()));
                    }
                }
            }
        }
    }

    private void note(String what, Object... values) {
        results.add(what + ": " + List.of(values));
    }

    private BuildOptions options(int partitions) {
        return BuildOptions.of(new BulkLoadInfo(0, "users", partitions), directory.resolve("temporary"), NOW_WALL_MS);
    }

    private PartitionCopies copies(String name) {
        return new PartitionCopies(source(name), new LocalFileSystem(), directory.resolve("copies"), clock);
    }

    private FileSetSource source(String name) {
        return new FileSetSource(store, location(name));
    }

    private static FileSetLocation location(String name) {
        return new FileSetLocation("sets", name, "users");
    }
}
