package io.tidemark.jmh;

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
 * Measures the time for one writer to append 128 MiB to a new log, without fsync.
 *
 * <p>Unlike {@link AppendBenchmark}, this includes opening and maintenance, and excludes only closing. Tidemark
 * encodes and checksums every record. Kafka validates a batch that was built once. Chronicle appends single records to
 * a sparse file, without checksums.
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
    private RecordSource source;
    private AutoCloseable opened = () -> {};

    public SustainedAppendBenchmark() {}

    @Setup(Level.Iteration)
    public void prepare() throws IOException {
        directory = new BenchmarkDirectory();
        source = new RecordSource(batchRecords, valueBytes);
    }

    @TearDown(Level.Iteration)
    public void close() throws Exception {
        opened.close();
        directory.delete();
    }

    /** Uses the default configuration. */
    @Benchmark
    public long tidemark() {
        Log log = Log.open(directory.path());
        opened = log;
        source.fill(log);
        return log.logEndOffset();
    }

    @Benchmark
    public long kafka() throws IOException {
        KafkaLog log = new KafkaLog(directory.path().resolve("kafka-0"), 1 << 30, true);
        opened = log;
        MemoryRecords batch = KafkaLog.batch(batchRecords, valueBytes);
        ByteBuffer bytes = batch.buffer();
        while (log.log().logEndOffset() < FilledLogs.records(FilledLogs.BYTES, batchRecords, valueBytes)) {
            bytes.putLong(0, 0);
            log.log().appendAsLeader(batch, 0);
        }
        return log.log().logEndOffset();
    }

    @Benchmark
    public void chronicle() {
        opened = FilledLogs.chronicle(directory.path(), FilledLogs.BYTES, batchRecords, valueBytes);
    }
}
