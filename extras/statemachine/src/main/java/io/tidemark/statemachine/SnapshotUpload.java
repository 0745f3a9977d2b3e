package io.tidemark.statemachine;

import io.tidemark.client.Admin;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.statemachine.core.SnapshotScan;
import io.tidemark.statemachine.core.SnapshotTask;
import io.tidemark.wire.ErrorCode;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores one snapshot, reads it and the previous one back, announces it, and trims both topics. Blocks. */
final class SnapshotUpload {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotUpload.class);
    private static final int CHUNK_BYTES = 128 << 10;
    private static final int BUFFER_BYTES = 4 << 20;

    private final HostContext host;
    private final Settings settings;
    private final Admin admin;
    private final Runnable checkRunning;
    private final Runnable onProgress;
    private final AtomicReference<@Nullable TidemarkException> sendFailure = new AtomicReference<>();

    /** The size of the largest record that the topic has accepted. */
    private int acceptedBytes;

    /** The offset of the first chunk, or -1. */
    private long firstChunk = -1;

    /** {@code checkRunning} throws once the snapshot must end. */
    SnapshotUpload(HostContext host, Runnable checkRunning, Runnable onProgress) {
        this.host = host;
        this.settings = host.settings;
        this.admin = host.client.admin();
        this.onProgress = onProgress;
        this.checkRunning = checkRunning;
    }

    /** Writes the chunks, creating the topic again if it was deleted, and returns its id. */
    UUID write(SnapshotTask task) throws IOException {
        final TopicDescription topic = Topics.ensure(admin, settings.snapshots().topic(), settings);
        // Another client may have created it again, with retention.
        Topics.check(topic, settings);
        store(sink -> task.write(CHUNK_BYTES, sink));
        return topic.topicId();
    }

    private interface Source {
        void writeTo(Predicate<byte[]> sink) throws IOException;
    }

    private void store(Source records) throws IOException {
        final Producer producer = host.client.producer(
                ProducerConfig.builder().bufferBytes(BUFFER_BYTES).build());
        try {
            records.writeTo(record -> send(producer, record));
            producer.flush();
        } finally {
            producer.close(Duration.ZERO);
        }
        if (sendFailure.get() != null) {
            throw new IOException("a record of the snapshot was not stored", sendFailure.get());
        }
    }

    /** Restores the stored chunks into a spare machine. */
    void verify(SnapshotTask task, SpareMachine spare) throws IOException {
        try (SnapshotReader reader = new SnapshotReader(host, checkRunning, onProgress)) {
            reader.open(firstChunk);
            spare.verify(task, reader::nextValue);
        }
    }

    /** Waits for a record that is larger than all before it, and returns false if it exceeds the topic's limit. */
    private boolean send(Producer producer, byte[] record) {
        checkRunning.run();
        final TidemarkException earlier = sendFailure.get();
        if (earlier != null) {
            throw earlier;
        }
        final String topic = settings.snapshots().topic();
        if (record.length <= acceptedBytes) {
            producer.send(topic, 0, null, record, (position, failure) -> {
                sendFailure.compareAndSet(null, failure);
                onProgress.run();
            });
            return true;
        }
        try {
            producer.flush();
            final long offset = producer.send(topic, 0, null, record).join().offset();
            firstChunk = firstChunk < 0 ? offset : firstChunk;
            onProgress.run();
        } catch (CompletionException e) {
            if (e.getCause() instanceof TidemarkException cause && cause.reason() == ErrorCode.BATCH_TOO_LARGE) {
                return false;
            }
            throw e;
        }
        acceptedBytes = record.length;
        return true;
    }

    void complete(SnapshotTask task, UUID topicId) throws IOException {
        store(task::writeTrailer);
        final SnapshotScan scan = readBack(task);
        final byte[] done = task.doneRecord(scan);
        if (done == null) {
            if (scan.from(task.offset() + 1).isEmpty()) {
                throw new IOException("the snapshot is missing or corrupt when it is read back: topic="
                        + settings.snapshots().topic() + ", offset=" + task.offset());
            }
            // The writer of a later snapshot has trimmed it.
            return;
        }
        final TopicDescription commands =
                admin.describeTopic(settings.commands().topic());
        if (!commands.topicId().equals(host.topicId)
                || !admin.describeTopic(settings.snapshots().topic()).topicId().equals(topicId)) {
            throw new IOException("a topic was recreated during the snapshot: name=" + settings.name());
        }
        host.producer.send(commands.name(), 0, null, done).join();
        LOG.info("state machine {} wrote a snapshot: offset={}", settings.name(), task.offset());
        final SnapshotTask.Trim trim = task.trim(scan);
        try {
            if (trim != null) {
                admin.deleteRecords(commands.name(), 0, trim.commands());
                admin.deleteRecords(settings.snapshots().topic(), 0, trim.snapshots());
            }
        } catch (TidemarkException e) {
            LOG.warn("state machine {} trims its topics after the next snapshot: {}", settings.name(), e.toString());
        }
    }

    private SnapshotScan readBack(SnapshotTask task) {
        try (SnapshotReader reader = new SnapshotReader(host, checkRunning, onProgress)) {
            for (long from = task.previousChunk(); ; ) {
                try {
                    final SnapshotScan scan = reader.scan(from);
                    if (from == 0 || !task.needsWholeTopic(scan)) {
                        return scan;
                    }
                    from = 0;
                } catch (OffsetOutOfRangeException trimmed) {
                    checkRunning.run();
                }
            }
        }
    }
}
