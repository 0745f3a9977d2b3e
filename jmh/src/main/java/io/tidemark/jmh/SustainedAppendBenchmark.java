package io.tidemark.jmh;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.record.internal.MemoryRecords;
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
 * How long does one writer take to put 128 MiB of batches into a new log, with everything that is done beside it?
 *
 * <p>{@link AppendBenchmark} leaves out what happens between its bursts; this one leaves out nothing but closing. Each
 * byte is written twice by ours (zeros that hold the place on the disk, then the batch), by its maintenance thread or,
 * when the writer is faster, by the writer. Expected: 128 MiB at some 2 GB/s, and for single records the cost of the
 * appends. No fsync. Chronicle appends the records one by one, without checksum, into a sparse file.
 */
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 5)
@Measurement(iterations = 10)
@State(Scope.Thread)
public class SustainedAppendBenchmark extends PeerBenchmark {
    /** Bytes of a record's value. */
    @Param({"100", "1024"})
    public int valueBytes;

    /** Records in a batch. */
    @Param({"1", "100"})
    public int batchRecords;

    private BenchmarkDirectory directory;
    private AutoCloseable opened = () -> {};

    /** Creates the benchmark's state. */
    public SustainedAppendBenchmark() {}

    /**
     * Makes an empty folder.
     *
     * @throws IOException if there is no place for temporary files
     */
    @Setup(Level.Iteration)
    public void prepare() throws IOException {
        directory = new BenchmarkDirectory();
    }

    /**
     * Closes the log and removes it.
     *
     * @throws Exception if it cannot be closed
     */
    @TearDown(Level.Iteration)
    public void close() throws Exception {
        opened.close();
        directory.delete();
    }

    /**
     * Fills a log of ours, opened as in the README.
     *
     * @return its end
     */
    @Benchmark
    public long tidemark() {
        Log log = Log.open(directory.path());
        opened = log;
        BatchBuilder batch = FilledLogs.batch(batchRecords, valueBytes);
        while (log.logEndOffset() < FilledLogs.records(batchRecords, valueBytes)) {
            log.append(batch.buffer(), 0, batch.length(), 0);
        }
        return log.logEndOffset();
    }

    /**
     * Fills a log of Kafka's.
     *
     * @return its end
     * @throws IOException if it cannot be written
     */
    @Benchmark
    public long kafka() throws IOException {
        KafkaLog log = new KafkaLog(directory.path().resolve("kafka-0"), 1 << 30, true);
        opened = log;
        MemoryRecords batch = KafkaLog.batch(batchRecords, valueBytes);
        ByteBuffer bytes = batch.buffer();
        while (log.log().logEndOffset() < FilledLogs.records(batchRecords, valueBytes)) {
            bytes.putLong(0, 0);
            log.log().appendAsLeader(batch, 0);
        }
        return log.log().logEndOffset();
    }

    /** Fills a queue of Chronicle. */
    @Benchmark
    public void chronicle() {
        opened = FilledLogs.chronicle(directory.path(), batchRecords, valueBytes);
    }
}
