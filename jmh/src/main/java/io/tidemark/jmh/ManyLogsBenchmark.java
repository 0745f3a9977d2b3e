package io.tidemark.jmh;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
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

/**
 * The cost of many standalone logs in a JVM of 128 MiB. The score is the time to open and fill them, and the counters
 * in {@link Costs} are taken afterwards. Measure one iteration in one fork, because JMH adds up counters.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 0)
@Measurement(iterations = 1)
@Fork(
        value = 1,
        jvmArgsAppend = {"-Xmx128m", ProcessCpu.JVM_FLAG})
@SuppressWarnings("NullAway.Init")
public class ManyLogsBenchmark {
    private static final int KEYS = 50_000;
    private static final int LOGS_PER_COMPACTED = 10;

    /** The number of logs. A tenth as many compact. */
    @Param({"100", "1000"})
    public int logs;

    /** The time before, and of, the measurement of the idle logs. */
    @Param("20")
    public int idleSeconds;

    private final List<Log> open = new ArrayList<>();
    private BenchmarkDirectory directory;

    /** Creates the benchmark's state. */
    public ManyLogsBenchmark() {}

    /** What the open logs cost while the application does not use them. */
    @State(Scope.Thread)
    @AuxCounters(AuxCounters.Type.EVENTS)
    public static class Costs {
        /** Threads beyond those before the first open. */
        public long threads;
        /** The process's use of one core, without the JIT compiler. */
        public double cpuPercent;
        /** Live heap and direct memory for each log, with its share of the common buffers. */
        public double bytesPerLog;

        private int threadsBefore;
        private long bytesBefore;

        /** Creates the counters. */
        public Costs() {}

        /** Measures the process without logs. */
        @Setup(Level.Iteration)
        public void start() {
            threadsBefore = ManagementFactory.getThreadMXBean().getThreadCount();
            bytesBefore = liveBytes();
        }

        /** Lets the logs become idle, and measures again. */
        @TearDown(Level.Iteration)
        public void stop(ManyLogsBenchmark benchmark) throws InterruptedException {
            TimeUnit.SECONDS.sleep(2L * benchmark.idleSeconds);
            long startNs = System.nanoTime();
            long startCpuNs = ProcessCpu.withoutCompilerNs();
            TimeUnit.SECONDS.sleep(benchmark.idleSeconds);
            cpuPercent = 100.0 * (ProcessCpu.withoutCompilerNs() - startCpuNs) / (System.nanoTime() - startNs);
            threads = (long) ManagementFactory.getThreadMXBean().getThreadCount() - threadsBefore;
            bytesPerLog = (double) (liveBytes() - bytesBefore) / benchmark.open.size();
        }

        private static long liveBytes() {
            System.gc();
            return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed()
                    + ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                            .filter(pool -> pool.getName().equals("direct"))
                            .mapToLong(BufferPoolMXBean::getMemoryUsed)
                            .sum();
        }
    }

    /** Creates the directory. */
    @Setup
    public void setUp() throws IOException {
        directory = new BenchmarkDirectory();
    }

    /** Closes and deletes the logs. */
    @TearDown
    public void tearDown() throws IOException {
        open.forEach(Log::close);
        directory.delete();
    }

    private Log open(LogConfig config) {
        Log log = Log.openShared(directory.path().resolve("log" + open.size()), config);
        open.add(log);
        return log;
    }

    /** Appends one record of 900 kB to each log. */
    @Benchmark
    public void largeRecord(Costs costs) {
        byte[] value = new byte[900_000];
        for (int i = 0; i < logs; i++) {
            open(FilledLogs.pageCache().build()).append(value);
        }
    }

    /** Fills the logs with distinct keys, and then calls {@code compact()} on all of them at once. */
    @Benchmark
    public void compaction(Costs costs) {
        ByteBuffer key = ByteBuffer.allocate(16);
        for (int i = 0; i < Math.max(1, logs / LOGS_PER_COMPACTED); i++) {
            Log log = open(
                    FilledLogs.pageCache().cleanupPolicy(CleanupPolicy.COMPACT).build());
            for (int k = 0; k < KEYS; k++) {
                log.append(key.putInt(0, k).array(), key.array());
            }
        }
        open.stream()
                .map(log -> CompletableFuture.runAsync(log::compact, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }
}
