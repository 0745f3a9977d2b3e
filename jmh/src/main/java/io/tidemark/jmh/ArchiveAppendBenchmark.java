package io.tidemark.jmh;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.RemoteStatus;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.fake.MemoryObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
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
 * Measures what uploads cost the writer of a log that keeps 256 MiB in segments of 64 MiB. Each roll starts an upload.
 *
 * <p>The writer appends bursts of 1 MiB. It waits while more than three segments are not flushed, not uploaded or not
 * deleted, so the rate is one that the disk and the store sustain. Sizes include the batches' headers. Read the
 * counters per iteration, because JMH adds them up.
 */
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Fork(
        value = 3,
        jvmArgsAppend = {ProcessCpu.JVM_FLAG})
@Warmup(iterations = 1)
@Measurement(iterations = 3)
@State(Scope.Thread)
public class ArchiveAppendBenchmark {
    private static final int KEPT_BYTES = 64 << 10;
    private static final int SEGMENT_BYTES = 64 << 20;
    private static final long RETENTION_BYTES = 4L * SEGMENT_BYTES;
    private static final long BEHIND_BYTES_MAX = 3L * SEGMENT_BYTES;
    private static final int BURST_BYTES = 1 << 20;

    /** Records in a batch, and the bytes of each value. */
    @Param({"1x100", "100x1024"})
    public String batch = "";

    /** The writer's pace in MB/s, or 0 for as fast as possible. */
    @Param({"0", "100"})
    public int pace;

    /**
     * The archive. A store that is {@code discarding} reads each object and drops its batches, which stands for
     * another machine without the cost of the network. A {@code directory} is on the log's own disk.
     */
    @Param({"discarding", "none", "directory"})
    public String store = "";

    /** The length of an iteration. */
    @Param("2000")
    public int iterationMs;

    private BenchmarkDirectory directory;
    private RecordSource source;
    private Log log;
    private double recordBytes;

    public ArchiveAppendBenchmark() {}

    /** The results of one iteration. */
    @AuxCounters(AuxCounters.Type.EVENTS)
    @State(Scope.Thread)
    public static class Rates {
        /** MB/s over the whole iteration. */
        public double sustained;
        /** MB/s over the time within appends. */
        public double appending;
        /** The CPU time of all threads but the compiler's, in ms for each MB. */
        public double cpuMsPerMegabyte;
        /** What awaits its upload at the end. */
        public double lagMiB;

        public Rates() {}
    }

    @Setup
    public void open() throws IOException {
        directory = new BenchmarkDirectory();
        String[] shape = batch.split("x", 2);
        source = new RecordSource(Integer.parseInt(shape[0]), Integer.parseInt(shape[1]));
        LogConfig.Builder config =
                FilledLogs.pageCache().segmentBytes(SEGMENT_BYTES).retentionBytes(RETENTION_BYTES);
        switch (store) {
            case "none" -> {}
            case "discarding" -> config.remote(discardingStore());
            case "directory" ->
                config.remote(directory.path().resolve("archive").toString());
            default -> throw new IllegalArgumentException("unknown store: store=" + store);
        }
        log = Log.openShared(directory.path().resolve("log"), config.build());
        source.fill(log, BURST_BYTES);
        recordBytes = (double) log.sizeBytes() / log.logEndOffset();
    }

    private static ObjectStore discardingStore() {
        return new ForwardingStore(new MemoryObjectStore(), () -> {}) {
            @Override
            public void put(String key, long length, Content content) throws IOException {
                if (!key.endsWith(".data")) {
                    super.put(key, length, content);
                    return;
                }
                byte[] buffer = new byte[(int) Math.min(length, KEPT_BYTES)];
                try (InputStream in = content.open()) {
                    for (long left = length - buffer.length; left > 0; left -= buffer.length) {
                        in.readNBytes(buffer, 0, (int) Math.min(left, buffer.length));
                    }
                    if (in.readNBytes(buffer, 0, buffer.length) < buffer.length) {
                        throw new IOException("the content ends early: key=" + key);
                    }
                }
                super.put(key, buffer.length, () -> new ByteArrayInputStream(buffer));
            }

            /** The uploader reads only the index, which ends the object. */
            @Override
            public @Nullable InputStream read(String key, long position, long length) throws IOException {
                return super.read(key, Math.min(position, KEPT_BYTES - length), length);
            }
        };
    }

    @TearDown
    public void close() throws IOException {
        log.close();
        directory.delete();
    }

    @Benchmark
    public void append(Rates result) {
        long startOffset = log.logEndOffset();
        long startCpuNs = ProcessCpu.withoutCompilerNs();
        long startNs = System.nanoTime();
        long appendingNs = 0;
        double bytes = 0;
        while (System.nanoTime() - startNs < TimeUnit.MILLISECONDS.toNanos(iterationMs)) {
            long burstNs = System.nanoTime();
            if (isBehind() || (pace > 0 && 1e3 * bytes / pace > burstNs - startNs)) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
            } else {
                source.fill(log, BURST_BYTES);
                appendingNs += System.nanoTime() - burstNs;
                bytes = (log.logEndOffset() - startOffset) * recordBytes;
            }
        }
        result.sustained = 1e3 * bytes / (System.nanoTime() - startNs);
        result.appending = 1e3 * bytes / appendingNs;
        result.cpuMsPerMegabyte = (ProcessCpu.withoutCompilerNs() - startCpuNs) / bytes;
        result.lagMiB = lagBytes() / (1 << 20);
    }

    private boolean isBehind() {
        return log.sizeBytes() > RETENTION_BYTES + SEGMENT_BYTES + BEHIND_BYTES_MAX
                || (log.logEndOffset() - log.flushedOffset()) * recordBytes > BEHIND_BYTES_MAX
                || lagBytes() > BEHIND_BYTES_MAX;
    }

    private double lagBytes() {
        if (store.equals("none")) {
            return 0;
        }
        RemoteStatus status = log.remoteStatus();
        if (status.error() != null) {
            throw status.error();
        }
        return status.lagOffsets() * recordBytes;
    }
}
