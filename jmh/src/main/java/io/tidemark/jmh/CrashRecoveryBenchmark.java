package io.tidemark.jmh;

import io.tidemark.log.Log;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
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

/**
 * Measures recovery from a process crash that left a whole 128 MiB log unflushed in the page cache. Both systems
 * validate every batch and rebuild their indexes. {@code stop=clean} measures an open without recovery instead.
 *
 * <p>{@code until=open} ends when the log accepts reads and appends; neither system has flushed the records by then.
 * {@code until=flushed} adds the first flush. Tidemark writes the recovered bytes again in that flush, because an fsync
 * may have failed in the crashed process; Kafka does not. Closing is not timed.
 */
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 10)
@Measurement(iterations = 10)
@State(Scope.Thread)
public class CrashRecoveryBenchmark extends PeerBenchmark {
    private static final int BATCH_RECORDS = 100;

    /** Bytes of a record's value; a hundred records in a batch. */
    @Param({"100", "1024"})
    public int valueBytes;

    /** Where the measurement ends. */
    @Param({"open", "flushed"})
    public String until = "open";

    /** How the log was left. */
    @Param({"crash", "clean"})
    public String stop = "crash";

    public CrashRecoveryBenchmark() {}

    private boolean isClean() {
        return stop.equals("clean");
    }

    /** A Tidemark log. After a crash it has no clean shutdown marker, and nothing that a flush writes. */
    @State(Scope.Thread)
    public static class TidemarkState {
        private BenchmarkDirectory directory;
        private @Nullable Log log;

        public TidemarkState() {}

        @Setup(Level.Trial)
        public void fill(CrashRecoveryBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            FilledLogs.fillTidemark(directory.path(), FilledLogs.BYTES, BATCH_RECORDS, benchmark.valueBytes);
        }

        @Setup(Level.Invocation)
        public void crash(CrashRecoveryBenchmark benchmark) throws IOException {
            if (benchmark.isClean()) {
                return;
            }
            Files.delete(directory.path().resolve("tidemark.clean-stop"));
            Files.deleteIfExists(directory.path().resolve("tidemark.recovery-points"));
            Files.deleteIfExists(directory.path().resolve("recovery-point-offset-checkpoint"));
            Path log = directory.path().resolve("log-0");
            try (DirectoryStream<Path> summaries = Files.newDirectoryStream(log, "*.summary")) {
                for (Path summary : summaries) {
                    Files.delete(summary);
                }
            }
            dirtySegments(log);
        }

        @TearDown(Level.Invocation)
        public void close(CrashRecoveryBenchmark benchmark) {
            try (Log recovered = Objects.requireNonNull(log)) {
                if (!benchmark.isClean() && recovered.recoveryReport().scannedBytes() != recovered.sizeBytes()) {
                    throw new IllegalStateException("the log was not fully validated: " + recovered.recoveryReport());
                }
            }
        }

        @TearDown(Level.Trial)
        public void delete() throws IOException {
            directory.delete();
        }
    }

    @Benchmark
    public long tidemark(TidemarkState state) {
        state.log = FilledLogs.open(state.directory.path());
        if (until.equals("flushed")) {
            state.log.flush();
        }
        return state.log.logEndOffset();
    }

    /** A Kafka log with recovery point 0. */
    @State(Scope.Thread)
    public static class KafkaState {
        private BenchmarkDirectory directory;
        private Path partition;
        private @Nullable KafkaLog log;

        public KafkaState() {}

        @Setup(Level.Trial)
        public void fill(CrashRecoveryBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            partition = directory.path().resolve("kafka-0");
            FilledLogs.fillKafka(partition, FilledLogs.BYTES, BATCH_RECORDS, benchmark.valueBytes);
        }

        @Setup(Level.Invocation)
        public void crash(CrashRecoveryBenchmark benchmark) throws IOException {
            if (!benchmark.isClean()) {
                dirtySegments(partition);
            }
        }

        @TearDown(Level.Invocation)
        public void close() {
            Objects.requireNonNull(log).close();
        }

        @TearDown(Level.Trial)
        public void delete() throws IOException {
            directory.delete();
        }
    }

    @Benchmark
    public long kafka(KafkaState state) throws IOException {
        state.log = new KafkaLog(state.partition, FilledLogs.SEGMENT_BYTES, isClean());
        if (until.equals("flushed")) {
            state.log.log().flush(true);
        }
        return state.log.log().logEndOffset();
    }

    /** Rewrites the segments in place without an fsync, which leaves their pages cached and dirty. */
    private static void dirtySegments(Path partition) throws IOException {
        ByteBuffer chunk = ByteBuffer.allocate(1 << 18);
        try (DirectoryStream<Path> segments = Files.newDirectoryStream(partition, "*.log")) {
            for (Path segment : segments) {
                try (FileChannel file = FileChannel.open(segment, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                    long at = 0;
                    while (file.read(chunk.clear(), at) > 0) {
                        at += file.write(chunk.flip(), at);
                    }
                }
            }
        }
    }
}
