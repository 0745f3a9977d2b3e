package io.tidemark.client.internal;

import io.tidemark.client.AuthenticationException;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.RecordHandler;
import io.tidemark.client.RecordView;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import io.tidemark.text.LogText;
import io.tidemark.wire.ErrorCode;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Delivers the records and failures of fetched chunks, and advances the positions. Consumer thread only. */
final class ChunkReader {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkReader.class);
    private static final int CHUNKS_PER_POLL_MAX = 64;

    private final ConsumerConfig config;
    private final ClientAgent agent;
    private final ChunkQueue chunks;
    private final Assignment assignment;
    private final RecordBatch batch = new RecordBatch();
    private final UnsafeBuffer batchCopy = new UnsafeBuffer(new byte[0]);
    private final CurrentRecord view = new CurrentRecord();
    /** Partitions whose failure has been reported, least recently reported first. */
    private final Set<AssignedPartition> failed = new LinkedHashSet<>();

    /** The chunk whose batch a poll left unfinished. The next poll need not check or decompress that batch again. */
    private @Nullable FetchedChunk unfinished;

    private @Nullable RecordCursor unfinishedCursor;
    private int deliveredCount;
    private boolean handlerFailed;

    ChunkReader(ConsumerConfig config, ClientAgent agent, ChunkQueue chunks, Assignment assignment) {
        this.config = config;
        this.agent = agent;
        this.chunks = chunks;
        this.assignment = assignment;
    }

    /** Returns the number of records delivered. A failure that follows records is left for the next call. */
    int drain(RecordHandler handler) {
        deliveredCount = 0;
        int chunksRead = 0;
        final Iterator<FetchedChunk> queue = chunks.iterator();
        while (queue.hasNext() && (chunksRead < CHUNKS_PER_POLL_MAX || deliveredCount == 0)) {
            final FetchedChunk chunk = queue.next();
            final TidemarkException failure = chunk.failure();
            if (chunk.source().isPaused() && !chunk.isStale()) {
                continue;
            }
            if (chunk.isStale()) {
                remove(queue, chunk);
            } else if (failure != null && deliveredCount == 0 && !mustStop(chunk)) {
                remove(queue, chunk);
                resetOrThrow(chunk.source(), failure);
            } else if (failure == null && deliver(chunk, handler)) {
                remove(queue, chunk);
                chunksRead++;
            } else {
                break;
            }
        }
        return deliveredCount;
    }

    private void remove(Iterator<FetchedChunk> queue, FetchedChunk chunk) {
        queue.remove();
        chunks.recycle(chunk);
        if (chunk.source().chunks().getAndDecrement() >= Fetcher.CHUNKS_MAX) {
            agent.wakeUp();
        }
    }

    private void resetOrThrow(AssignedPartition partition, TidemarkException failure) {
        final OffsetReset policy = config.autoOffsetReset();
        final boolean resets = policy == OffsetReset.EARLIEST || policy == OffsetReset.LATEST;
        if (resets && failure instanceof OffsetOutOfRangeException) {
            partition.failure(failure);
            // Every record of a recreated topic is new to a running consumer.
            assignment.seek(
                    partition,
                    Fetcher.isOtherTopic(failure) ? AssignedPartition.BEGINNING : AssignedPartition.startOf(policy));
        } else if (resets && failure instanceof RecordsLostException lost) {
            partition.failure(failure);
            assignment.seek(partition, lost.fromOffset());
        } else if (failure instanceof AuthenticationException || failure instanceof AuthorizationException) {
            // The fetcher reports it again for as long as it lasts.
            throw failure;
        } else {
            partition.failure(failure);
            failed.add(partition);
            throw failure;
        }
        LOG.warn(
                "the consumer reset its position: autoOffsetReset={}, cause={}",
                policy,
                LogText.escape(failure.getMessage()));
    }

    /** Returns whether {@link #repeatFailure} would throw. */
    boolean hasFailure() {
        if (failed.isEmpty()) {
            return false;
        }
        failed.removeIf(partition -> partition.failure() == null);
        return failed.stream().anyMatch(partition -> !partition.isPaused());
    }

    /** Throws an unresolved failure again, taking the partitions in turn. */
    void repeatFailure() {
        for (AssignedPartition partition : List.copyOf(failed)) {
            final TidemarkException failure = partition.failure();
            if (failure != null && !partition.isPaused()) {
                failed.remove(partition);
                failed.add(partition);
                throw failure;
            }
        }
    }

    /** Throws the partition's failure, whether or not a poll has reported it. */
    void checkNotFailed(AssignedPartition partition) {
        TidemarkException failure = partition.failure();
        for (FetchedChunk chunk : chunks) {
            if (chunk.source() == partition && !chunk.isStale()) {
                failure = chunk.failure();
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** Returns whether the chunk was read to its end. */
    private boolean deliver(FetchedChunk chunk, RecordHandler handler) {
        final AssignedPartition source = chunk.source();
        final boolean inPlace = config.readInPlace() || chunk.isPooled();
        if (inPlace && !chunk.pin()) {
            // Closed by another thread.
            return false;
        }
        source.failure(null);
        source.position();
        source.seen().useTopic(chunk.topicId());
        handlerFailed = false;
        final int deliveredBefore = deliveredCount;
        try {
            while (chunk.readIndex() < chunk.length()) {
                if (mustStop(chunk) || !deliverBatch(chunk, inPlace, handler)) {
                    return false;
                }
                chunk.skip(batch.sizeInBytes());
            }
            return true;
        } catch (InvalidBatchException | InternalError e) {
            // An InternalError in a handler that reads a mapped segment is an I/O error of that segment.
            if (handlerFailed && !(e instanceof InternalError && inPlace && !chunk.isPooled())) {
                throw e;
            }
            if (deliveredCount > 0) {
                return false;
            }
            agent.metrics().onConsumeFailed();
            // Discard and refetch: a retry or another replica may return intact data.
            assignment.seek(source, source.position(), source.epoch());
            if (e instanceof MissingCodecException missing) {
                throw missing;
            }
            throw new TidemarkException(
                    ErrorCode.CORRUPT_BATCH,
                    "corrupt batch received: topic=" + source.topic() + ", partition=" + source.partition()
                            + ", position=" + source.position() + ", cause=" + e.getMessage(),
                    e);
        } finally {
            if (inPlace) {
                chunk.unpin();
            }
            source.publishPosition();
            agent.metrics().onConsumed(deliveredCount - deliveredBefore);
        }
    }

    private boolean mustStop(FetchedChunk chunk) {
        return deliveredCount >= config.maxPollRecords() || chunk.isStale() || chunks.isDeliveryStopped();
    }

    private boolean deliverBatch(FetchedChunk chunk, boolean inPlace, RecordHandler handler) {
        final AssignedPartition source = chunk.source();
        RecordCursor cursor = unfinished == chunk ? unfinishedCursor : null;
        unfinished = null;
        if (cursor == null) {
            if (inPlace) {
                wrapBatch(chunk);
            } else if (!copyBatch(chunk)) {
                return false;
            }
            if (batch.nextOffset() <= source.position()) {
                return true;
            }
            batch.ensureValid();
            source.seen().add(batch.leaderEpoch(), batch.baseOffset(), batch.nextOffset());
            cursor = batch.isControl() ? null : batch.records();
        }
        if (cursor != null && !deliverRecords(chunk, cursor, handler)) {
            unfinished = chunk;
            unfinishedCursor = cursor;
            return false;
        }
        source.advance(batch.nextOffset(), batch.leaderEpoch());
        return true;
    }

    private void wrapBatch(FetchedChunk chunk) {
        batch.wrap(chunk.buffer(), chunk.readIndex(), chunk.length() - chunk.readIndex());
    }

    /** Copies the next batch out of a segment, so that the lease can end while the handler blocks. */
    private boolean copyBatch(FetchedChunk chunk) {
        if (!chunk.pin()) {
            return false;
        }
        try {
            wrapBatch(chunk);
            final int size = batch.sizeInBytes();
            if (batchCopy.capacity() < size) {
                batchCopy.wrap(new byte[size + size / 4]);
            }
            batchCopy.putBytes(0, chunk.buffer(), chunk.readIndex(), size);
            batch.wrap(batchCopy, 0, size);
            return true;
        } finally {
            chunk.unpin();
        }
    }

    private boolean deliverRecords(FetchedChunk chunk, RecordCursor cursor, RecordHandler handler) {
        final AssignedPartition source = chunk.source();
        final long from = source.position();
        final int epoch = batch.leaderEpoch();
        final RecordView record = view.at(source, cursor, epoch);
        while (cursor.next()) {
            if (cursor.offset() >= from) {
                try {
                    handler.onRecord(record);
                } catch (InvalidBatchException | InternalError e) {
                    handlerFailed = true;
                    throw e;
                }
                deliveredCount++;
                if (!chunk.isStale()) {
                    source.advance(cursor.offset() + 1, epoch);
                }
                if (mustStop(chunk)) {
                    return false;
                }
            }
        }
        return true;
    }
}
