package io.tidemark.jmh;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogDurability;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures durable appends per second: each thread appends a 100-byte record to one {@link DurableStore}, and waits
 * for its fsync. One thread is limited by the time of an fsync. Several threads share each fsync.
 * Tidemark's log has its default settings, so its {@code append} waits.
 *
 * <p>The benchmarks with {@link Writer} compare the records per second of a log's two modes. Those with {@link Tenant}
 * give each thread a {@code PAGE_CACHE} log of its own, and compare {@code flush} with {@code whenDurable}.
 */
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.SECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@State(Scope.Benchmark)
@SuppressWarnings("NullAway.Init")
public class FlushBenchmark extends PeerBenchmark {
    private static final int BATCH_RECORDS = 1000;

    private final byte[] value = new byte[100];

    public FlushBenchmark() {}

    @Benchmark
    @Threads(1)
    public void oneThread(DurableStore store) throws Exception {
        store.append(value);
    }

    @Benchmark
    @Threads(8)
    public void eightThreads(DurableStore store) throws Exception {
        store.append(value);
    }

    @Benchmark
    @Threads(16)
    public void sixteenThreads(DurableStore store) throws Exception {
        store.append(value);
    }

    @Benchmark
    public long records(Writer writer) {
        return writer.log.append(value);
    }

    @Benchmark
    @OperationsPerInvocation(BATCH_RECORDS)
    public long batches(Writer writer) {
        long nowMs = System.currentTimeMillis();
        writer.batch.reset();
        for (int i = 0; i < BATCH_RECORDS; i++) {
            writer.batch.append(nowMs, null, value);
        }
        return writer.log.append(writer.batch);
    }

    @Benchmark
    @Threads(32)
    public void manyLogsFlush(Tenant tenant) {
        tenant.log.append(value);
        tenant.log.flush();
    }

    @Benchmark
    @Threads(32)
    public void manyLogsWhenDurable(Tenant tenant) {
        tenant.log.whenDurable(tenant.log.append(value)).join();
    }

    /** A log of one thread. Each iteration has a new one, which bounds the use of the disk. */
    @State(Scope.Thread)
    public static class Writer {
        @Param({"FSYNCED", "PAGE_CACHE"})
        public LogDurability durability;

        private final BatchBuilder batch = new BatchBuilder(128 * BATCH_RECORDS);
        private BenchmarkDirectory directory;
        private Log log;

        public Writer() {}

        @Setup(Level.Iteration)
        public void open() throws IOException {
            directory = new BenchmarkDirectory();
            log = Log.openShared(
                    directory.path(), LogConfig.builder().durability(durability).build());
        }

        @TearDown(Level.Iteration)
        public void close() throws IOException {
            log.close();
            directory.delete();
        }
    }

    /** A log store for the logs of all threads. */
    @State(Scope.Benchmark)
    public static class Tenants {
        /** If above 0, a pause replaces the fsync of each file, as on a volume that overlaps its fsyncs. */
        @Param({"0", "5"})
        public int latencyMs;

        private final AtomicInteger count = new AtomicInteger();
        private BenchmarkDirectory directory;
        private LogStore store;

        public Tenants() {}

        @Setup(Level.Trial)
        public void open() throws IOException {
            directory = new BenchmarkDirectory();
            var disk = new ForwardingFileSystem(new SystemFileSystem()) {
                @Override
                public FileHandle open(Path path, OpenMode mode) throws IOException {
                    FileHandle file = super.open(path, mode);
                    return latencyMs == 0 ? file : new SlowFile(file, latencyMs);
                }
            };
            store = LogStore.open(
                    directory.path(), LogStoreConfig.defaults(), disk, System::currentTimeMillis, System::nanoTime);
        }

        @TearDown(Level.Trial)
        public void close() throws IOException {
            store.close();
            directory.delete();
        }
    }

    /** The log of one thread. */
    @State(Scope.Thread)
    public static class Tenant {
        private Log log;

        public Tenant() {}

        @Setup(Level.Trial)
        public void open(Tenants tenants) {
            log = tenants.store.openShared(
                    "tenant" + tenants.count.getAndIncrement(),
                    FilledLogs.pageCache().build());
        }
    }

    private record SlowFile(FileHandle file, int latencyMs) implements FileHandle {
        @Override
        public void force() {
            long endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(latencyMs);
            for (long leftNs = endNs - System.nanoTime(); leftNs > 0; leftNs = endNs - System.nanoTime()) {
                LockSupport.parkNanos(leftNs);
            }
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            file.write(source, position);
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void truncate(long size) throws IOException {
            file.truncate(size);
        }

        @Override
        public MappedFile map(int size, boolean writable) throws IOException {
            return file.map(size, writable);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
