package io.tidemark.pipeline;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.pipeline.state.PartitionGauge;
import io.tidemark.pipeline.state.PartitionRole;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Arbiter;
import org.openjdk.jcstress.annotations.Expect;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.III_Result;

/**
 * ST-30: a batch is published in the order bytes and index, log end, high watermark. A reader that uses the reverse
 * order must find committed records in the log, and records in the log readable. The outcome has these two results and
 * whether the log grew concurrently.
 */
@JCStressTest
@Outcome(
        id = {"1, 1, 0", "1, 1, 1"},
        expect = Expect.ACCEPTABLE,
        desc = "what is seen is there")
@Outcome(expect = Expect.FORBIDDEN, desc = "published before what it promises")
@State
public class PublishOrder {
    /** Rolls every few dozen records, and has an index entry for each. */
    private static final LogConfig CONFIG = LogConfig.builder()
            .segmentBytes(4096)
            .batchBytesMax(1024)
            .indexIntervalBytes(1)
            .build();

    private static final int RECORDS_MAX = 1000;
    private static final int APPENDS = 10;
    private static final int LOOKS_MAX = 200;

    private static final LogStore STORE = LogStore.open(
            Path.of("/publish-order"),
            LogStoreConfig.defaults(),
            new MemoryFileSystem(CONFIG.segmentBytes()),
            SystemEpochClock.INSTANCE,
            SystemNanoClock.INSTANCE);
    private static final ConcurrentLinkedQueue<Log> IDLE = new ConcurrentLinkedQueue<>();
    private static final AtomicInteger LOGS = new AtomicInteger();
    private static final byte[] VALUE = new byte[20];

    private final Log log = take();
    private final long offset = log.logEndOffset();
    private final PartitionGauge gauge = new PartitionGauge();

    /** Takes a log for exclusive use. */
    private static Log take() {
        Log idle = IDLE.poll();
        return idle != null
                ? idle
                : STORE.openLog(new TopicPartition("t", LOGS.getAndIncrement()), new UUID(0, 1), CONFIG);
    }

    /** Appends and commits records, like a leader without followers. */
    @Actor
    public void append() {
        for (int i = 0; i < APPENDS; i++) {
            long end = log.append(VALUE) + 1;
            gauge.publish(PartitionRole.LEADER, 0, end, end);
        }
        log.releaseOwnership();
    }

    /** Reads in reverse publication order until all records are visible. */
    @Actor
    @SuppressWarnings("ThreadPriorityCheck") // Yielding only increases the interleavings.
    public void read(III_Result result) {
        result.r1 = 1;
        result.r2 = 1;
        long first = log.logEndOffset();
        long end = first;
        for (int i = 0; i < LOOKS_MAX && end < offset + APPENDS; i++) {
            long highWatermark = gauge.highWatermark();
            if (highWatermark < 0) {
                // Nothing was committed yet: the appender may need this processor.
                Thread.yield();
            }
            end = log.logEndOffset();
            if (highWatermark > end) {
                result.r1 = 0;
            }
            if (end > offset && !isReadable(end - 1)) {
                result.r2 = 0;
            }
        }
        result.r3 = end > first ? 1 : 0;
    }

    private boolean isReadable(long last) {
        long[] found = {Log.NO_OFFSET};
        log.forEachBatch(last, last + 1, batch -> {
            batch.ensureValid();
            found[0] = batch.baseOffset();
        });
        return found[0] == last;
    }

    /** Returns the log to the pool. */
    @Arbiter
    public void leave() {
        if (log.logEndOffset() >= RECORDS_MAX) {
            log.truncateFullyAndStartAt(0);
            log.releaseOwnership();
        }
        IDLE.add(log);
    }
}
