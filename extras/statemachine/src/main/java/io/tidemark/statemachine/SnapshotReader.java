package io.tidemark.statemachine;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.RecordView;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.statemachine.core.SnapshotScan;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the snapshots topic on one thread, and skips what is lost, corrupt or part of a transaction. */
final class SnapshotReader implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotReader.class);
    private static final Duration POLL = Duration.ofMillis(100);

    /** Bounds the fetched chunks to 4 MiB. */
    private static final int POLL_RECORDS = 32;

    private final String name;
    private final Runnable checkRunning;
    private final Runnable onProgress;
    private final TopicPartition partition;
    private final Consumer consumer;
    private final ArrayDeque<Fetched> fetched = new ArrayDeque<>();
    private long end;

    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    private record Fetched(long offset, byte[] value) {}

    SnapshotReader(HostContext host, Runnable checkRunning, Runnable onProgress) {
        this.name = host.settings.name();
        this.checkRunning = checkRunning;
        this.onProgress = onProgress;
        this.partition = host.settings.snapshots();
        this.consumer = host.client.consumer(ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_UNCOMMITTED)
                .maxPollRecords(POLL_RECORDS)
                .build());
    }

    long startOf(TopicPartition either) {
        return Objects.requireNonNull(consumer.beginningOffsets(List.of(either)).get(either));
    }

    long endOf(TopicPartition either) {
        return Objects.requireNonNull(consumer.endOffsets(List.of(either)).get(either));
    }

    /** Unlike {@link #endOf}, this is never below what an earlier leader has committed. */
    long confirmedEndOf(TopicPartition either) {
        return Objects.requireNonNull(consumer.readBarrier(List.of(either)).get(either));
    }

    /** Verifies the snapshots from an offset, or from the topic's start if that is higher, to its present end. */
    SnapshotScan scan(long from) {
        open(from);
        final SnapshotScan scan = new SnapshotScan();
        for (Fetched record = next(); record != null; record = next()) {
            scan.accept(record.offset(), record.value());
        }
        return scan;
    }

    /** Starts a pass from an offset, or from the topic's start if that is higher, to its present end. */
    void open(long from) {
        consumer.assign(List.of(partition));
        end = confirmedEndOf(partition);
        seek(Math.min(end, Math.max(from, startOf(partition))));
    }

    void seek(long offset) {
        fetched.clear();
        consumer.seek(partition, offset);
    }

    /** Returns the value of the next record, for a caller that knows of a further chunk. */
    byte[] nextValue() {
        final Fetched record = next();
        if (record == null) {
            throw new TidemarkException(ErrorCode.CORRUPT_BATCH, "a stored chunk cannot be read back", null);
        }
        return record.value();
    }

    /** Returns the next readable record, or null at the end of the pass. */
    private @Nullable Fetched next() {
        while (fetched.isEmpty() && consumer.position(partition) < end) {
            checkRunning.run();
            try {
                consumer.poll(POLL, this::onRecord);
            } catch (RecordsLostException e) {
                LOG.warn("state machine {} skips lost chunks: {}", name, e.getMessage());
                consumer.seek(partition, e.toOffset());
            } catch (TidemarkException e) {
                if (e.reason() != ErrorCode.CORRUPT_BATCH) {
                    throw e;
                }
                LOG.warn("state machine {} skips a corrupt chunk: {}", name, e.getMessage());
                consumer.seek(partition, consumer.position(partition) + 1);
            }
        }
        onProgress.run();
        return fetched.poll();
    }

    private void onRecord(RecordView record) {
        final byte[] value = record.isTransactional() ? null : record.value();
        if (value != null) {
            fetched.add(new Fetched(record.offset(), value));
        }
    }

    @Override
    public void close() {
        consumer.close();
    }
}
