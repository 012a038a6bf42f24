package dev.sluice.shell.load;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.ColumnCounts;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.fileset.TableFacts;
import dev.sluice.bulkload.rows.KeyText;
import dev.sluice.bulkload.store.EachPartition;
import dev.sluice.bulkload.store.FileSetSource;
import dev.sluice.bulkload.transfer.RowLookup;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.ClientException;
import dev.sluice.client.LoadTargets;
import dev.sluice.client.Table;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.FormatFeature;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.time.Clock;
import dev.sluice.shell.fileset.InterruptibleCommand;
import dev.sluice.shell.load.TableChange.Share;
import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.bulkload.QueryLoadTargetResponse;
import dev.sluice.wire.data.SampleRowsResponse;
import dev.sluice.wire.data.SampleRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Compares the set of a run with what its app serves, reports the change, and applies {@code --min-shared}.
 *
 * <p>A sampled row that a client has written counts only if the set has its key. Otherwise it may never have been in an export, and the
 * rules for client writes decide about it.
 *
 * <p>Expired rows count neither as served nor as part of the set. An app without loaded rows passes, and a rerun that attaches to a load
 * compares nothing. Only a small part of the set is read, but for a set of Pegasus' tools in S3 or HDFS, one partition is downloaded.
 */
final class TableComparison {
    /** A smaller share is more likely a wrong key or column name than a day's change. */
    private static final int NEARLY_NONE_PERCENT = 10;

    /** A load that does not depend on the sample hardly waits for it. One that does outlasts a failover. */
    private static final int OPTIONAL_TIMEOUT_MS = 3_000;

    private static final int REQUIRED_TIMEOUT_MS = 60_000;

    private final RetryingCluster cluster;
    private final Table table;
    private final LoadSettings settings;
    private final RunFileSetWriter writer;
    private final RunConsole terminal;
    private final Clock clock;
    private @Nullable Served pending;

    TableComparison(RetryingCluster cluster, LoadSettings settings, RunFileSetWriter writer, Clock clock) {
        this.cluster = cluster;
        this.table = cluster.table()
                .withTimeoutMs(settings.minSharedPercent().isPresent() ? REQUIRED_TIMEOUT_MS : OPTIONAL_TIMEOUT_MS);
        this.settings = settings;
        this.writer = writer;
        this.terminal = writer.terminal();
        this.clock = clock;
    }

    private boolean applies() {
        return settings.mode() == LoadMode.REPLACE || settings.isDryRun();
    }

    /** Fails before a long build if {@code --min-shared} can never be checked. Otherwise the client connects during the build. */
    void prepare() {
        QueryLoadTargetResponse target = writer.target();
        if (!applies() || target.getAppId() == 0) {
            return;
        }
        if (!FormatFeature.ROW_SAMPLES.isIn(target.getFormat())) {
            requireOptional(LoadFailure.Kind.FAILED, describeOldFormat(target));
            return;
        }
        CompletableFuture<SampleRowsResponse> probe =
                LoadTargets.sample(table.withTimeoutMs(OPTIONAL_TIMEOUT_MS), 0, 0);
        try {
            if (settings.minSharedPercent().isPresent()) {
                var _ = ClientException.await(probe);
            }
        } catch (ClientException e) {
            // Any other fault may have passed after the build.
            if (e.error() == ErrorCode.ERR_ACL_DENY) {
                requireOptional(LoadFailure.Kind.FAILED, describeDenial());
            }
        }
    }

    /** What the app served before the load. Without {@code rows}, only the totals are compared. */
    private record Served(
            QueryLoadTargetResponse totals,
            @Nullable ServedSample rows,
            LoadInput.Prepared set,
            Optional<TableFacts> facts) {}

    /** Samples the app as it is now. Unless the load depends on the result, the lookups wait for {@link #finish}, and so overlap the download. */
    void begin(QueryLoadTargetResponse target, LoadInput.Prepared set, Optional<TableFacts> facts)
            throws StoppedException {
        if (!applies()) {
            return;
        }
        if (target.getAppId() == 0
                || (writer.target().getAppId() == 0 && target.getLoads().isEmpty())) {
            report(new TableChange(facts.isPresent(), recordsOf(set, facts), 0L, List.of(), List.of(), null));
            return;
        }
        QueryLoadTargetResponse totals = querySize(target, facts.isPresent());
        if (settings.mode() == LoadMode.REPLACE) {
            facts.ifPresent(columns -> warnOfColumns(columns, totals));
        }
        pending = new Served(totals, trySample(totals, set), set, facts);
        if (settings.minSharedPercent().isPresent()) {
            finish();
        }
        cluster.restartTimeout();
    }

    /** Completes the comparison that has begun, if any. */
    void finish() throws StoppedException {
        Served served = pending;
        if (served == null) {
            return;
        }
        pending = null;
        boolean replaces = settings.mode() == LoadMode.REPLACE;
        QueryLoadTargetResponse totals = served.totals;
        List<String> before = totals.getLoadedFields();
        List<String> after = before.isEmpty()
                ? List.of()
                : served.facts.map(TableFacts::fields).orElse(before);
        Long previous = null;
        if (served.facts.isPresent() ? totals.isSetServedEntities() : totals.isSetServedRows()) {
            previous = served.facts.isPresent() ? totals.getServedEntities() : totals.getServedRows();
        }
        Share shared = null;
        try {
            shared = served.rows == null ? null : share(totals, served.rows, served.set);
        } catch (SourceException | IOException e) {
            terminal.stop().throwIfStopped();
            skip(LoadReport.kindOf(e, false), InterruptibleCommand.describe(e));
        }
        report(new TableChange(
                served.facts.isPresent(),
                recordsOf(served.set, served.facts),
                previous,
                TableChange.lacking(after, before),
                replaces ? TableChange.lacking(before, after) : List.of(),
                shared));
        if (replaces && shared != null) {
            judge(shared);
        }
        cluster.restartTimeout();
    }

    private static @Nullable Long recordsOf(LoadInput.Prepared set, Optional<TableFacts> facts) {
        return facts.map(TableFacts::entities).orElse(lacksRowCounts(set) ? null : Long.valueOf(set.rows()));
    }

    private void judge(Share shared) {
        String finding = "the input has only " + shared.describe() + " of app '" + settings.app() + "'";
        String remedy = ". For example, it lacks " + shared.missing()
                + ". Check the form of its keys and the names of its columns";
        int percentMin = settings.minSharedPercent().orElse(0);
        if (shared.isBelow(percentMin)) {
            throw new LoadFailure(
                    LoadFailure.Kind.TOO_DIFFERENT,
                    "--min-shared=" + percentMin + " rejected the load, and the app is unchanged: " + finding + remedy
                            + "; to load it anyway, omit --min-shared");
        }
        if (settings.minSharedPercent().isEmpty() && shared.isBelow(NEARLY_NONE_PERCENT)) {
            terminal.warn(finding + remedy + "; --min-shared rejects such a load");
        }
    }

    private void report(TableChange change) {
        terminal.facts().putAll(change.fields());
        String rows = change.describeRows(settings.mode() == LoadMode.REPLACE);
        if (terminal.isForPeople()
                && !settings.isDryRun()
                && !settings.conditions().holds()) {
            terminal.changes().set(rows);
        } else if (!(change.describeRecords() + rows).isEmpty()) {
            terminal.say("change to app '" + settings.app() + "': " + (change.describeRecords() + " " + rows).strip());
        }
    }

    private QueryLoadTargetResponse querySize(QueryLoadTargetResponse target, boolean needsColumns) {
        try {
            return cluster.querySizeWithoutRetry(needsColumns);
        } catch (ClientException e) {
            return target.deepCopy().setHint(String.valueOf(e.getMessage()));
        }
    }

    private void warnOfColumns(TableFacts facts, QueryLoadTargetResponse served) {
        facts.findLostFields(served.getLoadedFields()).ifPresent(terminal::warn);
        if (served.isSetServedValues()) {
            new ColumnCounts(facts.entities(), facts.values())
                    .findWarning(new ColumnCounts(served.getServedEntities(), served.getServedValues()))
                    .ifPresent(terminal::warn);
        } else if (!served.getHint().isEmpty()) {
            terminal.warn("could not check for columns that have lost their values: " + served.getHint());
        }
    }

    /** Null if the app's rows cannot be compared. */
    private @Nullable ServedSample trySample(QueryLoadTargetResponse served, LoadInput.Prepared set)
            throws StoppedException {
        if (!FormatFeature.ROW_SAMPLES.isIn(served.getFormat())) {
            skip(LoadFailure.Kind.FAILED, describeOldFormat(served));
        } else if (served.getPartitionCount() != set.partitions()) {
            skip(LoadFailure.Kind.NOT_STARTED, "the app's partition count has changed");
        } else {
            try {
                // Without the key ranges that come with row counts, all files of a partition have to be read.
                return ServedSample.take(table, set.partitions(), lacksRowCounts(set), terminal.stop());
            } catch (ClientException e) {
                boolean isDenied = e.error() == ErrorCode.ERR_ACL_DENY;
                skip(
                        isDenied ? LoadFailure.Kind.FAILED : LoadFailure.Kind.NOT_STARTED,
                        isDenied ? describeDenial() : String.valueOf(e.getMessage()));
            }
        }
        return null;
    }

    /** Null if no row counts. */
    private @Nullable Share share(QueryLoadTargetResponse served, ServedSample sample, LoadInput.Prepared set)
            throws SourceException, IOException, StoppedException {
        if (sample.partitions().isEmpty()) {
            if (!sample.isComplete()) {
                terminal.say("no rows were compared: the sample of the app has only expired or deleted rows");
            }
            return null;
        }
        Set<String> fields = new HashSet<>(served.getLoadedFields());
        Predicate<byte[]> mayBeLoaded =
                key -> fields.isEmpty() || fields.contains(new String(StoredKey.sortKey(key), StandardCharsets.UTF_8));
        Predicate<byte[]> standsForLoaded = served.isHasLoadedRows()
                        && sample.hasOnlyOverwritten(
                                served.isSetServedRows() ? served.getServedRows() : Long.MAX_VALUE, mayBeLoaded)
                ? mayBeLoaded
                : key -> false;
        BulkLoadInfo info = set.source().readInfo();
        List<Map.Entry<Integer, SampleRowsResponse>> partitions =
                List.copyOf(sample.partitions().entrySet());
        Share all = EachPartition.map(
                        partitions.size(),
                        i -> lookUp(
                                set.source(),
                                info,
                                partitions.get(i).getKey(),
                                partitions.get(i).getValue(),
                                standsForLoaded))
                .stream()
                .reduce(new Share(0, 0, 0, sample.isComplete(), ""), Share::plus);
        if (all.rows() == 0) {
            terminal.say("no rows were compared: the sample of the app has only rows that clients have written");
            return null;
        }
        return all;
    }

    private Share lookUp(
            FileSetSource set,
            BulkLoadInfo info,
            int partition,
            SampleRowsResponse sample,
            Predicate<byte[]> standsForLoaded)
            throws SourceException, IOException, StoppedException {
        List<byte[]> keys = new ArrayList<>();
        for (SampleRun run : sample.getRuns()) {
            run.getLoaded().forEach(key -> keys.add(key.bytes()));
            run.getWritten().forEach(key -> keys.add(key.bytes()));
        }
        Set<byte[]> inSet = new RowLookup(
                        set,
                        partition,
                        StoredValue.expiryNow(clock.wallMs()),
                        writer.runs().temporaryDirectory(writer.run()),
                        terminal.stop())
                .find(set.readManifest(info, partition), keys);
        double found = 0;
        double lacked = 0;
        long rows = 0;
        String example = "";
        Iterator<byte[]> next = keys.iterator();
        for (SampleRun run : sample.getRuns()) {
            for (int i = 0; i < run.getLoadedSize() + run.getWrittenSize(); i++) {
                byte[] key = next.next();
                if (inSet.contains(key)) {
                    found += run.getWeight();
                    rows++;
                } else if (i < run.getLoadedSize() || standsForLoaded.test(key)) {
                    example = example.isEmpty() ? KeyText.ofParts(key) : example;
                    lacked += run.getWeight();
                    rows++;
                }
            }
        }
        return new Share(found, lacked, rows, false, example);
    }

    private static boolean lacksRowCounts(LoadInput.Prepared set) {
        return set.rows() == 0 && set.bytes() > 0;
    }

    private String describeDenial() {
        return "this user may not read app '" + settings.app()
                + "': add the user to its env replica_access_controller.readers";
    }

    private static String describeOldFormat(QueryLoadTargetResponse target) {
        return "that needs format version " + FormatFeature.ROW_SAMPLES.since() + ", but the cluster writes "
                + target.getFormat() + ": finish the upgrade (see cluster_info)";
    }

    private void skip(LoadFailure.Kind kind, String reason) {
        requireOptional(kind, reason);
        terminal.say("no rows were compared with those that the app serves: " + reason);
    }

    private void requireOptional(LoadFailure.Kind kind, String reason) {
        if (settings.minSharedPercent().isPresent()) {
            throw new LoadFailure(kind, "no load was started, because --min-shared cannot compare the rows: " + reason);
        }
    }
}
