package io.tidemark.client.internal.consumer;

import io.tidemark.client.Consumer;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import java.util.Iterator;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Reads batches as the leaders store them, without decoding their records. A failure stops only its partition. Unlike a
 * consumer, it also delivers markers, aborted batches and the batches that stand for salvaged offsets. One thread only.
 */
public final class BatchReader implements AutoCloseable {
    /**
     * Where a partition is read from.
     *
     * @param leaderEpoch the epoch of the batch before the offset, or -1
     * @param safeBelow from {@link #stop}, to continue the check for missed tombstones
     */
    public record Position(UUID topicId, long offset, int leaderEpoch, long safeBelow) {}

    /** Receives what a poll has read. Its methods must not block, because a batch may pin a broker's segment. */
    public interface Handler {
        /** The batch is valid during the call. Only a reader of committed records learns that one is aborted. */
        void onBatch(TopicPartition partition, RecordBatch batch, boolean isAborted);

        /** The handler must {@link #stop} the partition or {@link #seek}. */
        void onFailure(TopicPartition partition, TidemarkException failure);
    }

    private final Consumer consumer;
    private final ClientAgent.Context context;
    private final ChunkQueue chunks;
    private final Assignment assignment;
    private final ChunkReader reader;
    private final PrefetchShare share;
    private final RecordBatch batch = new RecordBatch();

    BatchReader(
            ClientConsumer consumer,
            ClientAgent.Context context,
            ChunkQueue chunks,
            Assignment assignment,
            ChunkReader reader) {
        this.consumer = consumer;
        this.context = context;
        this.chunks = chunks;
        this.assignment = assignment;
        this.reader = reader;
        this.share = consumer.fetcher().share();
    }

    /** Takes over a new consumer that has no group, and closes it later. */
    public static BatchReader of(Consumer opened) {
        if (opened instanceof ClientConsumer own) {
            return own.batchReader();
        }
        opened.close();
        throw new IllegalArgumentException("the client wraps its consumers: consumer="
                + opened.getClass().getName() + "; pass a client of Client.connect or Broker.client");
    }

    /** Returns the consumer, for its read barriers. */
    public Consumer consumer() {
        return consumer;
    }

    public ClientAgent.Context context() {
        return context;
    }

    /** Starts to read partitions. Call it once. */
    public void assign(Map<TopicPartition, Position> positions) {
        context.agent()
                .execute(() ->
                        positions.keySet().forEach(name -> context.metadata().borrow(name.topic())));
        assignment.replace(positions.keySet());
        positions.forEach(this::seek);
    }

    /** Continues at a position after a failure. The read fails if the topic has another id. */
    public void seek(TopicPartition name, Position position) {
        final AssignedPartition partition = assignment.get(name);
        assignment.resume(
                partition, position.topicId(), position.offset(), position.leaderEpoch(), position.safeBelow());
    }

    /** Stops reading a partition. The result is the {@link Position#safeBelow} with which to continue at an offset. */
    public CompletableFuture<Long> stop(TopicPartition name, long offset) {
        final AssignedPartition partition = assignment.get(name);
        final CompletableFuture<Long> safeBelow = new CompletableFuture<>();
        context.agent().execute(() -> {
            partition.fetch.stop();
            safeBelow.complete(partition.fetch.tombstones.toCommit(offset, false));
        });
        // The new generation discards its chunks.
        partition.seek(AssignedPartition.NO_POSITION);
        return safeBelow;
    }

    /** Delivers one reply, which has batches of one partition or a failure. Waits for it up to the timeout. */
    public void poll(long timeoutNs, Handler handler) {
        final long deadlineNs = Deadlines.after(context.clock().nanoTime(), timeoutNs);
        while (true) {
            final long seen = chunks.signals();
            chunks.checkOpen();
            final boolean hasDelivered = deliverNext(handler);
            if (share.onPolled(hasDelivered)) {
                context.agent().wakeUp();
            }
            if (hasDelivered || !chunks.await(seen, context.clock(), deadlineNs)) {
                return;
            }
        }
    }

    private boolean deliverNext(Handler handler) {
        for (final Iterator<FetchedChunk> queue = chunks.iterator(); queue.hasNext(); ) {
            final FetchedChunk chunk = queue.next();
            try {
                if (!chunk.isStale() && deliver(chunk, handler)) {
                    return true;
                }
            } finally {
                reader.remove(queue, chunk);
            }
        }
        return false;
    }

    private boolean deliver(FetchedChunk chunk, Handler handler) {
        final AssignedPartition source = chunk.source();
        final TidemarkException failure = chunk.failure();
        if (failure instanceof RecordsLostException lost && lost.isSalvaged()) {
            // Salvaged offsets lie ahead. The fetcher passes their batch on once the loss counts as reported.
            source.failure(failure);
            assignment.retry(source);
            return false;
        }
        if (failure != null) {
            handler.onFailure(source.name(), failure);
            return true;
        }
        if (!chunk.pin()) {
            // The client needed its memory.
            assignment.refetch(source, chunk.topicId());
            return false;
        }
        try {
            deliverBatches(chunk, handler);
        } catch (InvalidBatchException | InternalError e) {
            // An InternalError is how the JVM reports an I/O error on a mapped segment.
            final String text = "corrupt batch received: partition=" + source.name() + ", position=" + source.position()
                    + ", cause=" + e.getMessage() + "; 'tidemark cluster describe' has the remedy";
            handler.onFailure(source.name(), new TidemarkException(ErrorCode.CORRUPT_BATCH, text, e));
        } finally {
            chunk.unpin();
        }
        return true;
    }

    private void deliverBatches(FetchedChunk chunk, Handler handler) {
        final AssignedPartition source = chunk.source();
        final TopicPartition name = source.name();
        while (chunk.hasNextBatch() && !chunk.isStale()) {
            batch.wrap(chunk.buffer(), chunk.readIndex(), chunk.length() - chunk.readIndex());
            chunk.requireUnmoved(batch);
            if (batch.nextOffset() > source.position()) {
                batch.ensureValid();
                source.seen().add(batch.leaderEpoch(), batch.baseOffset(), batch.nextOffset());
                source.advance(batch.nextOffset(), batch.leaderEpoch());
                handler.onBatch(name, batch, chunk.isAborted());
            }
            chunk.skip(batch);
        }
    }

    @Override
    public void close() {
        batch.trim();
        consumer.close();
    }
}
