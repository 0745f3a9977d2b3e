package io.tidemark.client.internal.producer;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.OffsetCallback;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.support.SafeDeque;
import io.tidemark.text.LogText;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends from callbacks that need a metadata refresh, for which the client thread cannot block. They are appended later,
 * in order per topic. Only the client thread adds them; any thread may wait for them.
 */
final class DeferredSends {
    private static final Logger LOG = LoggerFactory.getLogger(DeferredSends.class);

    /** An estimate of the heap that a deferred send needs besides its content. */
    private static final int OVERHEAD_BYTES = 512;

    private final ClientAgent agent;
    private final long bytesMax;
    private final long timeoutNs;
    private final Map<String, Topic> topics = new ConcurrentHashMap<>();
    private long bytes;

    private record Send(
            int partition,
            int bytes,
            OffsetCallback callback,
            Runnable append,
            CompletableFuture<?> lookup,
            CompletableFuture<Boolean> done) {}

    private static final class Topic {
        private final SafeDeque<Send> sends = new SafeDeque<>();
        private volatile @Nullable Send last;
    }

    DeferredSends(ClientAgent agent, long bytesMax, long timeoutNs) {
        this.agent = agent;
        this.bytesMax = bytesMax;
        this.timeoutNs = timeoutNs;
    }

    boolean isEmpty() {
        return topics.isEmpty();
    }

    boolean has(String topic) {
        return topics.containsKey(topic);
    }

    /** Waits until the topic's deferred sends are appended or failed. */
    void await(String topic) {
        final Topic waiting = topics.get(topic);
        final Send last = waiting == null ? null : waiting.last;
        if (last != null) {
            agent.await(last.done);
        }
    }

    void awaitAll() {
        try {
            List.copyOf(topics.keySet()).forEach(this::await);
        } catch (TidemarkException e) {
            throw e.withUnknownOutcome();
        }
    }

    /** Runs {@code append} once the partition is known, or fails the callback. */
    void add(String topic, int partition, int contentBytes, OffsetCallback callback, Runnable append) {
        if (bytes >= bytesMax) {
            agent.metrics().onSendFailed(1);
            throw new BackPressureException("too many records are waiting for metadata: topic=" + topic + ", maxBytes="
                    + bytesMax + "; the record was not sent");
        }
        final CompletableFuture<?> lookup = agent.lookUp(topic, partition, timeoutNs);
        final Send send =
                new Send(partition, contentBytes + OVERHEAD_BYTES, callback, append, lookup, new CompletableFuture<>());
        final Topic waiting = topics.computeIfAbsent(topic, name -> new Topic());
        waiting.sends.addLast(send);
        waiting.last = send;
        bytes += send.bytes;
    }

    /** Appends or fails the sends whose lookup has ended, and returns their number. */
    int tick() {
        return topics.isEmpty() ? 0 : settle(null);
    }

    void failAll(TidemarkException failure) {
        settle(failure);
    }

    private int settle(@Nullable TidemarkException ended) {
        int count = 0;
        for (Map.Entry<String, Topic> topic : topics.entrySet()) {
            final SafeDeque<Send> sends = topic.getValue().sends;
            // A callback may add more, which wait for the next cycle.
            for (int left = sends.size();
                    left > 0 && (ended != null || sends.getFirst().lookup.isDone());
                    left--) {
                final Send send = sends.getFirst();
                final TidemarkException failure = ended == null ? append(topic.getKey(), send) : ended;
                sends.removeFirst();
                bytes -= send.bytes;
                try {
                    if (failure != null) {
                        fail(topic.getKey(), send.callback, failure);
                    }
                } finally {
                    send.done.complete(true);
                }
                count++;
            }
        }
        topics.values().removeIf(topic -> topic.sends.isEmpty());
        return count;
    }

    /** Returns why the record was not appended, or null. */
    private @Nullable TidemarkException append(String topic, Send send) {
        try {
            send.lookup.join();
            final int count = agent.view().partitionCount(topic);
            if (send.partition >= count) {
                return new UnknownTopicException(TopicQueues.noSuchPartition(topic, send.partition, count));
            }
            send.append.run();
            return null;
        } catch (Throwable e) {
            final Throwable cause = e instanceof CompletionException ? e.getCause() : e;
            return cause instanceof TidemarkException known
                    ? known
                    : new TidemarkException(ErrorCode.INTERNAL, "the record was not sent: topic=" + topic, cause);
        }
    }

    private void fail(String topic, OffsetCallback callback, TidemarkException failure) {
        // Back pressure is counted where it is thrown.
        agent.metrics().onSendFailed(failure instanceof BackPressureException ? 0 : 1);
        try {
            callback.onOffset(topic, -1, RecordPosition.NO_OFFSET, failure);
        } catch (Throwable e) {
            LOG.warn("a send callback threw; the client continues: topic={}", LogText.escape(topic), e);
        }
    }
}
