package io.tidemark.jmh;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogTail;
import io.tidemark.log.io.fake.MemoryObjectStore;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.openjdk.jmh.annotations.AuxCounters;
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
 * Measures single appends of 100 B at a fixed rate, to one growing log with default settings. The results are the
 * counters in {@link Percentiles}. Read them per iteration, because JMH adds up counters.
 *
 * <p>The methods that end in {@code Append} time each call, at 200,000 per second. Those that end in {@code Tail} time
 * from before the call until a spinning reader has a copy of the record, at 20,000 per second. Each time includes one
 * read of the clock. Only Tidemark stores a timestamp, computes and verifies a checksum, and fsyncs in the background.
 *
 * <p>In {@link #hungArchiveAppend}, the log has an archive whose store blocks every call. Its upload is given up and
 * repeated every second instead of every 30 s, so that the iterations include those attempts.
 */
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 5)
@Measurement(iterations = 1)
@State(Scope.Thread)
public class LatencyBenchmark extends PeerBenchmark {
    private static final int VALUE_BYTES = 100;
    private static final long APPEND_INTERVAL_NS = 5_000;
    private static final long TAIL_INTERVAL_NS = 50_000;
    /** A short loop is compiled as a whole method, as an application's would be. */
    private static final int BURST = 500;

    /** The length of an iteration. */
    @Param("600")
    public int iterationMs;

    private BenchmarkDirectory directory;
    private AutoCloseable opened;
    private Runnable writer;
    private BooleanSupplier reader;

    public LatencyBenchmark() {}

    /** The latencies of one iteration, in ns. */
    @AuxCounters(AuxCounters.Type.EVENTS)
    @State(Scope.Thread)
    public static class Percentiles {
        /** The median. */
        public long p50;
        /** The 99th percentile. */
        public long p99;
        /** The 99.99th percentile. */
        public long p9999;

        public Percentiles() {}

        void set(long[] latencies) {
            Arrays.sort(latencies);
            p50 = latencies[latencies.length / 2];
            p99 = latencies[(int) (latencies.length * 0.99)];
            p9999 = latencies[(int) (latencies.length * 0.9999)];
        }
    }

    @Setup(Level.Trial)
    public void open(BenchmarkParams params) throws IOException {
        directory = new BenchmarkDirectory();
        if (params.getBenchmark().contains(".chronicle")) {
            ChronicleLog log = new ChronicleLog(directory.path().resolve("log"), VALUE_BYTES);
            opened = log;
            writer = () -> log.append(1);
            reader = log::poll;
        } else {
            Semaphore requests = new Semaphore(Integer.MAX_VALUE);
            Log log = Log.openShared(
                    directory.path().resolve("log"),
                    params.getBenchmark().contains(".hungArchive")
                            ? archivedTo(requests)
                            : FilledLogs.pageCache().build());
            requests.drainPermits();
            LogTail tail = log.tail(0);
            byte[] value = new byte[VALUE_BYTES];
            opened = () -> {
                requests.release(Integer.MAX_VALUE);
                tail.close();
                log.close();
            };
            writer = () -> log.append(value);
            reader = tail::advance;
        }
    }

    private static LogConfig archivedTo(Semaphore requests) {
        return FilledLogs.pageCache()
                .remote(new ForwardingStore(new MemoryObjectStore(), requests::acquire))
                .uploadInterval(Duration.ofSeconds(1))
                .remoteTimeout(Duration.ofSeconds(1))
                .build();
    }

    @Setup(Level.Iteration)
    public void recyclePages() throws IOException {
        directory.recyclePages(32);
    }

    @TearDown(Level.Trial)
    public void close() throws Exception {
        opened.close();
        directory.delete();
    }

    @Benchmark
    public void tidemarkAppend(Percentiles result) {
        result.set(appendLatencies());
    }

    @Benchmark
    public void hungArchiveAppend(Percentiles result) {
        result.set(appendLatencies());
    }

    @Benchmark
    public void chronicleAppend(Percentiles result) {
        result.set(appendLatencies());
    }

    @Benchmark
    public void tidemarkTail(Percentiles result) throws Exception {
        result.set(tailLatencies());
    }

    @Benchmark
    public void chronicleTail(Percentiles result) throws Exception {
        result.set(tailLatencies());
    }

    private long[] appendLatencies() {
        long[] called = newTimes(APPEND_INTERVAL_NS);
        long[] returned = new long[called.length];
        appendAll(APPEND_INTERVAL_NS, called, returned);
        return differences(called, returned);
    }

    private long[] tailLatencies() throws InterruptedException, ExecutionException, TimeoutException {
        long[] called = newTimes(TAIL_INTERVAL_NS);
        long[] received = new long[called.length];
        FutureTask<long[]> reading = new FutureTask<>(() -> {
            for (int from = 0; from < received.length; from += BURST) {
                receiveBurst(received, from);
            }
            return received;
        });
        new Thread(reading, "tail").start();
        try {
            appendAll(TAIL_INTERVAL_NS, called, new long[called.length]);
            return differences(called, reading.get(1, TimeUnit.MINUTES));
        } finally {
            reading.cancel(true);
        }
    }

    private long[] newTimes(long intervalNs) {
        long bursts = TimeUnit.MILLISECONDS.toNanos(iterationMs) / intervalNs / BURST;
        return new long[Math.toIntExact(Math.max(1, bursts) * BURST)];
    }

    private void appendAll(long intervalNs, long[] called, long[] returned) {
        long startNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2);
        for (int from = 0; from < called.length; from += BURST) {
            appendBurst(startNs, intervalNs, called, returned, from);
        }
    }

    private void appendBurst(long startNs, long intervalNs, long[] called, long[] returned, int from) {
        for (int i = from; i < from + BURST; i++) {
            long nowNs = System.nanoTime();
            while (nowNs - startNs < i * intervalNs) {
                Thread.onSpinWait();
                nowNs = System.nanoTime();
            }
            writer.run();
            returned[i] = System.nanoTime();
            called[i] = nowNs;
        }
    }

    private void receiveBurst(long[] received, int from) throws InterruptedException {
        for (int i = from; i < from + BURST; i++) {
            while (!reader.getAsBoolean()) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                Thread.onSpinWait();
            }
            received[i] = System.nanoTime();
        }
    }

    private static long[] differences(long[] from, long[] to) {
        long[] differences = new long[from.length];
        Arrays.setAll(differences, i -> to[i] - from[i]);
        return differences;
    }
}
