package io.tidemark.client.internal.consumer;

import io.tidemark.client.AuthenticationException;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ConsumerRebalanceListener;
import io.tidemark.client.MissedTombstonesException;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.RecordHandler;
import io.tidemark.client.RecordView;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.support.RetryTopics;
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
    private final PrefetchShare share;
    private final BatchDecoder.Slot decoders;
    /** Partitions whose failure has been reported, least recently reported first. */
    private final Set<AssignedPartition> failed = new LinkedHashSet<>();

    /** Null unless this is a listener's consumer. */
    private RetryTopics.@Nullable Watcher listener;

    private int deliveredCount;
    private boolean handlerFailed;

    ChunkReader(ConsumerConfig config, ClientAgent agent, ChunkQueue chunks, Assignment assignment, Fetcher fetcher) {
        this.config = config;
        this.agent = agent;
        this.chunks = chunks;
        this.assignment = assignment;
        this.share = fetcher.share();
        this.decoders = fetcher.decoders();
    }

    void onSubscribed(ConsumerRebalanceListener callbacks) {
        listener = callbacks instanceof RetryTopics.Watcher watcher ? watcher : null;
    }

    boolean isForListener() {
        return listener != null;
    }

    /** Returns the number of records delivered. A failure that follows records is left for the next call. */
    int drain(RecordHandler handler) {
        deliveredCount = 0;
        try {
            drainChunks(handler);
        } finally {
            if (share.onPolled(deliveredCount > 0)) {
                agent.wakeUp();
            }
        }
        return deliveredCount;
    }

    private void drainChunks(RecordHandler handler) {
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
            } else if (chunk.isEvicted()) {
                assignment.refetch(chunk.source(), chunk.topicId());
                remove(queue, chunk);
            } else if (failure != null && deliveredCount == 0 && !mustStop(chunk)) {
                // Removed last, so that a lack of memory does not lose the failure of a partition that has stopped.
                final boolean isReset = reset(chunk.source(), failure);
                remove(queue, chunk);
                if (!isReset) {
                    throw failure;
                }
            } else if (failure == null && deliver(chunk, handler)) {
                remove(queue, chunk);
                chunksRead++;
            } else {
                break;
            }
        }
    }

    void remove(Iterator<FetchedChunk> queue, FetchedChunk chunk) {
        queue.remove();
        final int before = chunk.source().fetch.chunks.getAndDecrement();
        chunk.release();
        if (before >= Fetcher.CHUNKS_MAX || share.isAwaited()) {
            agent.wakeUp();
        }
    }

    /** Returns false if the poll must throw the failure. */
    private boolean reset(AssignedPartition partition, TidemarkException failure) {
        // Whatever is left in a retry topic still waits for its group.
        final boolean isRetryTopic = listener != null && listener.retryTopic().equals(partition.topic());
        final OffsetReset policy = isRetryTopic ? OffsetReset.EARLIEST : config.autoOffsetReset();
        if (listener != null
                && policy != OffsetReset.NONE
                && failure instanceof RecordsLostException lost
                && !lost.isSalvaged()) {
            partition.failure(failure);
            assignment.seek(partition, lost.fromOffset(), FetchedEpochs.NO_EPOCH, false);
            listener.onRecordsLost(lost);
            return true;
        }
        if (listener != null
                && failure instanceof OffsetOutOfRangeException outside
                && listener.onOutOfRange(outside)) {
            return true;
        }
        final boolean resets = policy == OffsetReset.EARLIEST || policy == OffsetReset.LATEST;
        if (resets && failure instanceof OffsetOutOfRangeException) {
            partition.failure(failure);
            // Every record of a recreated topic is new to a running consumer.
            assignment.seek(
                    partition,
                    FetchFailures.isOtherTopic(failure)
                            ? AssignedPartition.BEGINNING
                            : AssignedPartition.startOf(policy));
        } else if (resets && failure instanceof RecordsLostException lost) {
            partition.failure(failure);
            assignment.seek(partition, lost.fromOffset());
        } else if (resets && failure instanceof MissedTombstonesException missed) {
            assignment.seek(partition, missed.position());
        } else if (failure instanceof AuthenticationException
                || failure instanceof AuthorizationException
                || failure.reason() == ErrorCode.UNSUPPORTED_VERSION) {
            // The fetcher reports it again for as long as it lasts.
            return false;
        } else {
            partition.failure(failure);
            failed.add(partition);
            return false;
        }
        LOG.warn(
                "the consumer reset its position: autoOffsetReset={}, cause={}",
                policy,
                LogText.escape(failure.getMessage()));
        return true;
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
        final BatchDecoder decoder = decoders.take();
        try {
            // Another thread may have evicted the chunk or closed the consumer.
            return chunk.beginUse() && deliver(chunk, decoder, handler);
        } finally {
            chunk.endUse();
            decoders.offer(decoder);
        }
    }

    private boolean deliver(FetchedChunk chunk, BatchDecoder decoder, RecordHandler handler) {
        final AssignedPartition source = chunk.source();
        final boolean inPlace = config.readInPlace() || chunk.isPooled();
        source.failure(null);
        source.position();
        source.seen().useTopic(chunk.topicId());
        handlerFailed = false;
        final int deliveredBefore = deliveredCount;
        if (inPlace && !chunk.pin()) {
            return false;
        }
        try {
            while (chunk.hasNextBatch()) {
                if (mustStop(chunk) || !deliverBatch(chunk, decoder, inPlace, handler)) {
                    return false;
                }
                chunk.skip(decoder.batch());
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
            assignment.retry(source);
            if (e instanceof MissingCodecException missing) {
                throw missing;
            }
            throw new TidemarkException(
                    ErrorCode.CORRUPT_BATCH,
                    "corrupt batch received: topic=" + source.topic() + ", partition=" + source.partition()
                            + ", position=" + source.position() + ", cause=" + e.getMessage()
                            + "; the next poll fetches it again, and the broker then checks its copy. If that is"
                            + " corrupt, 'tidemark cluster describe' has the remedy",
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

    private boolean deliverBatch(FetchedChunk chunk, BatchDecoder decoder, boolean inPlace, RecordHandler handler) {
        final AssignedPartition source = chunk.source();
        final RecordBatch batch = decoder.batch();
        RecordCursor cursor = decoder.resume(chunk);
        if (cursor == null) {
            if (inPlace) {
                decoder.wrap(chunk);
            } else if (!decoder.copy(chunk)) {
                return false;
            }
            chunk.requireUnmoved(batch);
            if (batch.nextOffset() <= source.position()) {
                return true;
            }
            batch.ensureValid();
            source.seen().add(batch.leaderEpoch(), batch.baseOffset(), batch.nextOffset());
            if (batch.isControl() && !batch.isLost()) {
                handler.onMarker(source.topic(), source.partition(), batch.baseOffset());
                if (chunk.isStale()) {
                    return false;
                }
            }
            cursor = batch.isControl() || chunk.isAborted() ? null : decoder.records();
        }
        final long from = source.position();
        final int deliveredBefore = deliveredCount;
        try {
            if (cursor != null && !deliverRecords(chunk, decoder, cursor, from, handler)) {
                decoder.suspend(chunk);
                return false;
            }
        } finally {
            if (deliveredCount > deliveredBefore && !chunk.isStale()) {
                source.onDelivered(from);
            }
        }
        source.advance(batch.nextOffset(), batch.leaderEpoch());
        return true;
    }

    private boolean deliverRecords(
            FetchedChunk chunk, BatchDecoder decoder, RecordCursor cursor, long from, RecordHandler handler) {
        final AssignedPartition source = chunk.source();
        final int epoch = decoder.batch().leaderEpoch();
        final RecordView record =
                decoder.view().at(source, cursor, epoch, decoder.batch().isTransactional());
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
