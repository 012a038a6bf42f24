package dev.sluice.benchmarks.data;

/** A backend that executes the benchmark's operations. */
interface BenchmarkBackend {
    /** Starts a read. {@code done} is called on completion, possibly before this method returns. */
    void read(long row, Done done);

    void write(long row, byte[] value, Done done);

    /** Starts a scan of up to {@code rowsMax} rows of one hash key, beginning at {@code row}. */
    void scan(long row, int rowsMax, Done done);

    /** Returns the maximum number of operations in flight; 1 for a synchronous backend. */
    int inFlightMax();

    /** Called once when an operation completes. */
    interface Done {
        void done(boolean ok);
    }
}
