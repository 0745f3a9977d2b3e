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
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.runner.IterationType;

/**
 * Measures the time for one writer to append 128 MiB to a new log, without fsync.
 *
 * <p>Unlike {@link AppendBenchmark}, this includes maintenance. It excludes opening, the first append and closing.
 * Tidemark encodes and checksums every record. Kafka validates a batch that was built once. Chronicle appends single
 * records to a sparse file, without checksums.
 */
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 20)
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
    private long bytes;

    private AutoCloseable opened = () -> {};

    public SustainedAppendBenchmark() {}

    @Setup(Level.Iteration)
    public void prepare(BenchmarkParams params, IterationParams iteration) throws IOException {
        // The start of a log runs code that is otherwise rare, so many short logs warm the JVM sooner.
        bytes = iteration.getType() == IterationType.WARMUP ? FilledLogs.BYTES / 4 : FilledLogs.BYTES;
        directory = new BenchmarkDirectory();
        source = new RecordSource(batchRecords, valueBytes);
        if (params.getBenchmark().endsWith(".chronicle")) {
            ChronicleLog queue = new ChronicleLog(directory.path(), valueBytes);
            queue.append(1);
            opened = queue;
        } else if (params.getBenchmark().endsWith(".kafka")) {
            opened = new KafkaLog(directory.path().resolve("kafka-0"), 1 << 30, true);
        } else {
            Log log = Log.openShared(directory.path(), FilledLogs.pageCache().build());
            log.append(new byte[valueBytes]);
            opened = log;
        }
    }

    @TearDown(Level.Iteration)
    public void close() throws Exception {
        opened.close();
        directory.delete();
    }

    /** Uses the default configuration. */
    @Benchmark
    public long tidemark() {
        Log log = (Log) opened;
        source.fill(log, bytes);
        return log.logEndOffset();
    }

    @Benchmark
    public long kafka() throws IOException {
        KafkaLog kafka = (KafkaLog) opened;
        MemoryRecords batch = KafkaLog.batch(batchRecords, valueBytes);
        ByteBuffer encoded = batch.buffer();
        while (kafka.log().logEndOffset() < FilledLogs.records(bytes, batchRecords, valueBytes)) {
            encoded.putLong(0, 0);
            kafka.log().appendAsLeader(batch, 0);
        }
        return kafka.log().logEndOffset();
    }

    @Benchmark
    public void chronicle() {
        ChronicleLog queue = (ChronicleLog) opened;
        for (long left = FilledLogs.records(bytes, batchRecords, valueBytes); left > 0; left--) {
            queue.append(1);
        }
    }
}
