package io.tidemark.jmh;

import io.tidemark.log.Log;
import java.io.IOException;
import java.nio.file.Files;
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

/**
 * Measures the time to open and close a 128 MiB log, including fsync, after a clean shutdown and after a crash that
 * requires validating every batch.
 *
 * <p>Crash recovery should take tens of milliseconds: reading from the page cache (10 GB/s) plus checksums. A clean
 * start reads only a few small files.
 */
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 5)
@Measurement(iterations = 10)
@State(Scope.Thread)
public class RecoveryBenchmark extends PeerBenchmark {
    /** Bytes of a record's value; a hundred records in a batch. */
    @Param({"100", "1024"})
    public int valueBytes;

    private BenchmarkDirectory directory;

    public RecoveryBenchmark() {}

    @Setup(Level.Trial)
    public void fill() throws IOException {
        directory = new BenchmarkDirectory();
        FilledLogs.fillTidemark(directory.path().resolve("ours"), 100, valueBytes);
        FilledLogs.fillKafka(directory.path().resolve("kafka-0"), 100, valueBytes);
    }

    @TearDown(Level.Trial)
    public void delete() throws IOException {
        directory.delete();
    }

    /** Deletes the clean shutdown marker and the recovery points to cause a full recovery. */
    @Benchmark
    public long tidemarkAfterCrash() throws IOException {
        Files.deleteIfExists(directory.path().resolve("ours").resolve("tidemark.clean-stop"));
        Files.deleteIfExists(directory.path().resolve("ours").resolve("tidemark.recovery-points"));
        Files.deleteIfExists(directory.path().resolve("ours").resolve("recovery-point-offset-checkpoint"));
        try (Log log = FilledLogs.open(directory.path().resolve("ours"))) {
            if (!log.recoveryReport().scanned()) {
                throw new IllegalStateException("the log was not recovered");
            }
            return log.logEndOffset();
        }
    }

    @Benchmark
    public long tidemarkAfterStop() {
        try (Log log = FilledLogs.open(directory.path().resolve("ours"))) {
            return log.logEndOffset();
        }
    }

    @Benchmark
    public long kafkaAfterCrash() throws IOException {
        try (KafkaLog log = new KafkaLog(directory.path().resolve("kafka-0"), FilledLogs.SEGMENT_BYTES, false)) {
            return log.log().logEndOffset();
        }
    }

    @Benchmark
    public long kafkaAfterStop() throws IOException {
        try (KafkaLog log = new KafkaLog(directory.path().resolve("kafka-0"), FilledLogs.SEGMENT_BYTES, true)) {
            return log.log().logEndOffset();
        }
    }
}
