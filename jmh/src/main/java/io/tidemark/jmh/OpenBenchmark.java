package io.tidemark.jmh;

import io.tidemark.log.Log;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.BenchmarkParams;

/**
 * Measures the time to open a log with default settings.
 *
 * <p>The methods that end in {@code Create} create a log, append one record and close it. Only Tidemark's files are
 * then on disk. Those that end in {@code Reopen} open a closed log that is in the page cache, read its last record and
 * append one; closing is not timed. Records have 1 KiB.
 */
@BenchmarkMode(Mode.SampleTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 4, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 5, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@State(Scope.Thread)
public class OpenBenchmark extends PeerBenchmark {
    private static final int VALUE_BYTES = 1024;

    private final byte[] value = new byte[VALUE_BYTES];

    public OpenBenchmark() {}

    /** A place for one log that does not exist yet. */
    @State(Scope.Thread)
    public static class Missing {
        private BenchmarkDirectory directory;
        private Path path;

        public Missing() {}

        @Setup(Level.Invocation)
        public void prepare() throws IOException {
            directory = new BenchmarkDirectory();
            path = directory.path().resolve("log");
        }

        @TearDown(Level.Invocation)
        public void delete() throws IOException {
            directory.delete();
        }
    }

    @Benchmark
    public void tidemarkCreate(Missing state) {
        try (Log log = Log.openShared(state.path, FilledLogs.pageCache().build())) {
            log.append(value);
        }
    }

    @Benchmark
    public void chronicleCreate(Missing state) {
        try (ChronicleLog log = new ChronicleLog(state.path, VALUE_BYTES)) {
            log.append(1);
        }
    }

    /** A filled and closed log. */
    @State(Scope.Thread)
    public static class Closed {
        /** Size of the log. */
        @Param({"16", "1024"})
        public int logMiB;

        private BenchmarkDirectory directory;
        private AutoCloseable opened = () -> {};
        private long records;

        public Closed() {}

        @Setup(Level.Trial)
        public void fill(BenchmarkParams params) throws IOException {
            directory = new BenchmarkDirectory();
            // A little less, so that the appends do not start a second segment.
            long bytes = ((long) logMiB << 20) / 100 * 99;
            records = FilledLogs.records(bytes, 1, VALUE_BYTES);
            if (params.getBenchmark().contains(".chronicle")) {
                FilledLogs.chronicle(directory.path(), bytes, 1, VALUE_BYTES).close();
            } else {
                byte[] value = new byte[VALUE_BYTES];
                try (Log log =
                        Log.openShared(directory.path(), FilledLogs.pageCache().build())) {
                    while (log.logEndOffset() < records) {
                        log.append(value);
                    }
                }
            }
        }

        @TearDown(Level.Invocation)
        public void close() throws Exception {
            opened.close();
            records++;
        }

        @TearDown(Level.Trial)
        public void delete() throws IOException {
            directory.delete();
        }
    }

    @Benchmark
    public long tidemarkReopen(Closed state) {
        Log log = Log.openShared(state.directory.path(), FilledLogs.pageCache().build());
        state.opened = log;
        long offset = log.read(state.records - 1, 1).get(0).offset();
        log.append(value);
        return offset;
    }

    @Benchmark
    public long chronicleReopen(Closed state) {
        ChronicleLog log = new ChronicleLog(state.directory.path(), VALUE_BYTES);
        state.opened = log;
        long size = log.at(state.records - 1);
        log.append(1);
        return size;
    }
}
