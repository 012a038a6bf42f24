package dev.sluice.benchmarks.data;

import dev.sluice.client.MultiGetQuery;
import dev.sluice.client.Table;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Runs operations through the client against a cluster, with many requests in flight per connection. */
final class ClientBackend implements BenchmarkBackend {
    private final Table table;
    private final DataSet data;
    private final int inFlightMax;

    ClientBackend(Table table, DataSet data, int inFlightMax) {
        this.table = table;
        this.data = data;
        this.inFlightMax = inFlightMax;
    }

    @Override
    public int inFlightMax() {
        return inFlightMax;
    }

    @Override
    public void read(long row, Done done) {
        reportOutcome(
                table.get(DataSet.hashKey(row), DataSet.sortKey(row)),
                value -> value.filter(bytes -> data.isValueOf(row, bytes)).isPresent(),
                done);
    }

    @Override
    public void write(long row, byte[] value, Done done) {
        reportOutcome(table.put(DataSet.hashKey(row), DataSet.sortKey(row), value), nothing -> true, done);
    }

    @Override
    public void scan(long row, int rowsMax, Done done) {
        MultiGetQuery query =
                MultiGetQuery.all().from(DataSet.sortKey(row), true).maxRows(rowsMax);
        reportOutcome(
                table.multiGet(DataSet.hashKey(row), query),
                result -> !result.cells().isEmpty()
                        && IntStream.range(0, result.cells().size())
                                .allMatch(i -> data.isValueOf(
                                        row + i, result.cells().get(i).value())),
                done);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // completion is reported to done
    private static <T> void reportOutcome(CompletableFuture<T> future, Predicate<T> isRight, Done done) {
        future.whenComplete((result, failure) -> done.done(failure == null && isRight.test(result)));
    }
}
