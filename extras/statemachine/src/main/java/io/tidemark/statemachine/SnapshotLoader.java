package io.tidemark.statemachine;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.statemachine.core.Replica;
import io.tidemark.statemachine.core.SnapshotScan;
import io.tidemark.statemachine.core.StoredSnapshot;
import io.tidemark.wire.ErrorCode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One attempt to restore the newest intact snapshot: a pass that verifies, then a pass that streams. */
final class SnapshotLoader implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotLoader.class);
    private static final Duration POLL = Duration.ofMillis(100);

    private final HostContext host;
    private final Runnable checkRunning;
    private final TopicPartition partition;
    private final Consumer consumer;
    private final ArrayDeque<ConsumedRecord> fetched = new ArrayDeque<>();
    private long end;

    /** Kept because the application's {@code restore} may wrap or ignore it. */
    private @Nullable TidemarkException readFailure;

    SnapshotLoader(HostContext host, Runnable checkRunning) {
        this.host = host;
        this.checkRunning = checkRunning;
        this.partition = host.settings.snapshots();
        this.consumer = host.client.consumer();
    }

    /**
     * Restores a snapshot, unless there is none and the log is complete.
     *
     * @throws TidemarkException a retriable one, or {@link OffsetOutOfRangeException}, if another attempt may succeed
     */
    void load(Replica replica) {
        final List<TopicPartition> commands = List.of(host.settings.commands());
        consumer.assign(List.of(partition));
        // In this order: a trim follows the acknowledgement of the snapshot that allows it.
        final long logStart = only(consumer.beginningOffsets(commands));
        end = only(consumer.readBarrier(List.of(partition)));
        final long start = only(consumer.beginningOffsets(List.of(partition)));
        consumer.seek(partition, start);
        final SnapshotScan scan = new SnapshotScan();
        for (ConsumedRecord record = next(); record != null; record = next()) {
            scan.accept(record.offset(), record.value());
        }
        final StoredSnapshot snapshot = scan.newest(logStart);
        if (scan.isNewestCorrupt()) {
            LOG.warn("state machine {} ignores its newest snapshot, which is corrupt", host.settings.name());
        }
        if (snapshot != null) {
            restore(replica, snapshot);
        } else if (logStart != only(consumer.beginningOffsets(commands))) {
            throw new TidemarkException(ErrorCode.OFFSET_NOT_AVAILABLE, "the log was trimmed during the search", null);
        } else if (logStart > 0 || replica.isRestoreIncomplete()) {
            throw new IllegalStateException("no intact snapshot reaches the log: logStartOffset=" + logStart
                    + ", topic=" + partition.topic() + "; restore both topics from a backup");
        }
    }

    private static long only(Map<TopicPartition, Long> offsets) {
        return offsets.values().iterator().next();
    }

    private void restore(Replica replica, StoredSnapshot snapshot) {
        fetched.clear();
        consumer.seek(partition, snapshot.firstChunk());
        try {
            replica.restore(snapshot, this::nextValue);
        } catch (IOException | RuntimeException e) {
            if (readFailure != null) {
                throw readFailure;
            }
            throw new HostStoppedException(
                    "the state machine stopped, because restore failed: name=" + host.settings.name() + ", offset="
                            + snapshot.offset() + ", cause=" + e,
                    snapshot.offset(),
                    e,
                    false);
        }
        LOG.info(
                "state machine {} restored a snapshot: offset={}, bytes={}",
                host.settings.name(),
                snapshot.offset(),
                snapshot.size());
    }

    private byte[] nextValue() {
        try {
            final ConsumedRecord record = next();
            if (record == null) {
                throw new TidemarkException(ErrorCode.CORRUPT_BATCH, "a verified chunk cannot be read again", null);
            }
            return Objects.requireNonNullElse(record.value(), new byte[0]);
        } catch (TidemarkException e) {
            readFailure = e;
            throw e;
        }
    }

    /** Returns the next readable record, or null at the end. */
    private @Nullable ConsumedRecord next() {
        while (fetched.isEmpty() && consumer.position(partition) < end) {
            checkRunning.run();
            try {
                fetched.addAll(consumer.poll(POLL));
            } catch (RecordsLostException e) {
                LOG.warn("state machine {} skips lost chunks: {}", host.settings.name(), e.getMessage());
                consumer.seek(partition, e.toOffset());
            } catch (TidemarkException e) {
                if (e.reason() != ErrorCode.CORRUPT_BATCH) {
                    throw e;
                }
                LOG.warn("state machine {} skips a corrupt chunk: {}", host.settings.name(), e.getMessage());
                consumer.seek(partition, consumer.position(partition) + 1);
            }
        }
        return fetched.poll();
    }

    @Override
    public void close() {
        consumer.close();
    }
}
