package io.tidemark.backup.internal.restore;

import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.client.internal.agent.PreparedAppendCall;
import io.tidemark.log.Compression;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.memory.Buffers;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Appends the records of chunks to the cluster, each batch on condition of its offset. A partition has one batch in
 * flight, so nothing follows a batch that was rejected. Small chunks wait until they fill a batch. Single use.
 */
final class Loader implements AutoCloseable {
    private static final int WAITING_BYTES_MAX = 8 << 20;
    private static final int IN_FLIGHT_BYTES_MAX = 4 << 20;

    /** The heap that a waiting chunk or a request takes beside its bytes. */
    private static final int OVERHEAD_BYTES = 512;

    /** Stays well within the 31 bits that a batch has for its offsets. */
    private static final int SPAN_MAX = 1 << 30;

    /**
     * The most offsets that extend a partition's last batch beyond its records. KafkaJS never passes a batch without
     * records, and would show a lag for ever. It does pass these offsets, but fetches the batch again for each.
     */
    private static final int TAIL_MAX = 100;

    private record Append(CompletableFuture<PreparedAppendCall.Outcome> outcome, long nextOffset, int bytes) {}

    /** A partition of the cluster. */
    private static final class Target {
        final PartitionBackup source;
        final TopicPartition name;
        final UUID topicId;
        final List<byte[]> chunks = new ArrayList<>();
        long waitingBytes;
        /** The end of the last batch that was sent. */
        long nextOffset;

        @Nullable
        Append inFlight;

        Target(PartitionBackup source, TopicPartition name, UUID topicId, long nextOffset) {
            this.source = source;
            this.name = name;
            this.topicId = topicId;
            this.nextOffset = nextOffset;
        }
    }

    private final RestoreTargets cluster;
    private final Map<PartitionBackup, Target> targets = new LinkedHashMap<>();
    /** Oldest request first. */
    private final Set<Target> sending = new LinkedHashSet<>();

    private final BatchPacker packer = new BatchPacker();
    private final RecordBatch batch = new RecordBatch();
    private long waitingBytes;
    private long inFlightBytes;
    private long records;

    Loader(RestoreTargets cluster) {
        this.cluster = cluster;
    }

    /** Adds a partition that has its records below an offset already. */
    void add(PartitionBackup source, TopicPartition name, UUID topicId, long endOffset) {
        targets.put(source, new Target(source, name, topicId, endOffset));
    }

    /** Returns whether a partition still lacks offsets below this one. */
    boolean lacks(PartitionBackup source, long offset) {
        return Objects.requireNonNull(targets.get(source)).nextOffset < offset;
    }

    /** The newest chunk waits, so that the markers after a partition's last record need no batch of their own. */
    void onChunk(PartitionBackup source, byte[] chunk) {
        if (chunk.length == 0) {
            return;
        }
        final Target target = Objects.requireNonNull(targets.get(source));
        if (waitingBytes > WAITING_BYTES_MAX) {
            targets.values().forEach(each -> flush(each, 0));
        } else if (target.waitingBytes >= BatchPacker.BATCH_BYTES / 4 * 3) {
            flush(target, 0);
        }
        target.chunks.add(chunk);
        target.waitingBytes += chunk.length + OVERHEAD_BYTES;
        waitingBytes += chunk.length + OVERHEAD_BYTES;
    }

    /** Marks a range of offsets as lost. */
    void onLost(PartitionBackup source, long fromOffset, long toOffset) {
        final Target target = Objects.requireNonNull(targets.get(source));
        flush(target, fromOffset);
        sendLost(target, toOffset);
    }

    /** Waits until every partition has its end offset, and returns the number of records that were appended. */
    long finish() {
        targets.values().forEach(target -> flush(target, target.source.copy().endOffset()));
        targets.values().forEach(this::await);
        return records;
    }

    /** Sends the waiting chunks, and continues without records up to an offset if they end before it. */
    private void flush(Target target, long offset) {
        long packedTo = 0;
        if (offset > 0 || !target.chunks.isEmpty()) {
            sendUpTo(target, target.source.copy().startOffset());
        }
        for (byte[] chunk : target.chunks) {
            final DirectBuffer buffer = Buffers.wrap(chunk);
            for (int at = 0; at < chunk.length; at += batch.sizeInBytes()) {
                batch.wrap(buffer, at, chunk.length - at);
                if (batch.nextOffset() > target.nextOffset && !target.source.omits(batch)) {
                    pack(target);
                    packedTo = batch.nextOffset();
                }
            }
        }
        if (offset - packedTo > TAIL_MAX) {
            sendUpTo(target, packedTo);
        }
        sendUpTo(target, Math.max(offset, packedTo));
        target.chunks.clear();
        waitingBytes -= target.waitingBytes;
        target.waitingBytes = 0;
    }

    private void pack(Target target) {
        if (batch.isLost()) {
            sendUpTo(target, batch.baseOffset());
            sendLost(target, batch.nextOffset());
            return;
        }
        final Compression codec = batch.compression();
        for (final RecordCursor record = batch.streamRecords(); record.next(); ) {
            final long offset = record.offset();
            if (offset >= target.nextOffset) {
                final int bytes = BatchPacker.contentBytes(record);
                if (!packer.hasRoomFor(bytes) || offset - target.nextOffset >= SPAN_MAX) {
                    sendUpTo(target, offset);
                }
                packer.add(record, bytes, (int) (offset - target.nextOffset), codec);
                records++;
            }
        }
    }

    /** Sends the packed records, which are all below the offset, and empty batches if it is far away. */
    private void sendUpTo(Target target, long offset) {
        while (target.nextOffset < offset) {
            send(target, packer.finish(target.nextOffset, Math.min(offset, target.nextOffset + SPAN_MAX)));
        }
    }

    private void sendLost(Target target, long offset) {
        while (target.nextOffset < offset) {
            final long end = Math.min(offset, target.nextOffset + SPAN_MAX);
            send(target, LostBatch.encode(target.nextOffset, end, BatchDescriptor.NO_EPOCH));
        }
    }

    private void send(Target target, byte[] bytes) {
        await(target);
        while (inFlightBytes > IN_FLIGHT_BYTES_MAX) {
            await(sending.iterator().next());
        }
        final RecordBatch packed = new RecordBatch().wrap(Buffers.wrap(bytes), 0, bytes.length);
        target.nextOffset = packed.nextOffset();
        target.inFlight = new Append(
                cluster.append(target.name, target.topicId, packed), target.nextOffset, bytes.length + OVERHEAD_BYTES);
        inFlightBytes += target.inFlight.bytes;
        sending.add(target);
    }

    private void await(Target target) {
        final Append append = target.inFlight;
        if (append == null) {
            return;
        }
        final PreparedAppendCall.Outcome outcome = cluster.await(append.outcome);
        if (outcome.endOffset() != append.nextOffset) {
            throw RestoreTargets.foreignWrite(target.name, outcome.endOffset());
        }
        if (!outcome.isAppended()) {
            // An earlier attempt may have been stored before its leader failed.
            cluster.requireRestored(target.name, target.topicId, append.nextOffset);
        }
        target.inFlight = null;
        inFlightBytes -= append.bytes;
        sending.remove(target);
    }

    /** Ends the requests of a restore that has failed. */
    @Override
    public void close() {
        batch.trim();
        sending.forEach(
                target -> Objects.requireNonNull(target.inFlight).outcome.cancel(false));
    }
}
