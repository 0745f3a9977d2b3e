package io.tidemark.backup.internal;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.BarrierCall;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.CoordinatorRoute;
import io.tidemark.client.internal.agent.GroupCall;
import io.tidemark.client.internal.agent.OffsetsCall;
import io.tidemark.client.internal.consumer.BatchReader;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;

/** Asks the leaders of many partitions at once. A partition that fails or does not reply is left out of the result. */
public final class Leaders implements AutoCloseable {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);

    /** Each reply becomes one chunk, so this keeps the chunks below the size at which a small heap fragments. */
    private static final int FETCH_BYTES = 384 << 10;

    private static final int FETCH_BYTES_MIN = 4 << 10;

    private final BatchReader reader;
    private final ClientAgent.Context context;

    public Leaders(Client client) {
        reader = openReader(client, IsolationLevel.READ_UNCOMMITTED);
        context = reader.context();
    }

    public static BatchReader openReader(Client client, IsolationLevel level) {
        return openReader(client, level, FETCH_BYTES);
    }

    /** A leader replies with one batch even if that is above the limit. */
    public static BatchReader openReaderOfOneBatch(Client client) {
        return openReader(client, IsolationLevel.READ_UNCOMMITTED, FETCH_BYTES_MIN);
    }

    private static BatchReader openReader(Client client, IsolationLevel level, int fetchBytes) {
        final ConsumerConfig config = ConsumerConfig.builder()
                .isolationLevel(level)
                .fetchMaxBytes(fetchBytes)
                .build();
        return BatchReader.of(client.consumer(config));
    }

    public ClientAgent.Context context() {
        return context;
    }

    public long lostConnections() {
        return context.agent().cluster().lostConnections();
    }

    /**
     * Returns the bounds of logs.
     *
     * @param epochs for each partition, the leader epoch whose end is wanted too, or -1
     */
    public Map<TopicPartition, OffsetsCall.Offsets> bounds(
            Map<TopicPartition, Integer> epochs, BiConsumer<TopicPartition, TidemarkException> onFailure)
            throws InterruptedException {
        final long deadlineNs = context.clock().nanoTime() + TIMEOUT_NS;
        final Map<TopicPartition, OffsetsCall> calls = new HashMap<>();
        final Map<TopicPartition, CompletableFuture<OffsetsCall.Offsets>> results = new HashMap<>();
        epochs.forEach((name, epoch) -> {
            final OffsetsCall call =
                    new OffsetsCall(name, OffsetsCall.NO_TIMESTAMP, epoch, context.metadata(), deadlineNs);
            calls.put(name, call);
            results.put(name, call.result());
        });
        context.agent()
                .execute(() -> calls.forEach((name, call) -> {
                    context.metadata().borrow(name.topic());
                    context.calls().add(call);
                }));
        // The calls time out first, and then say why.
        return await(results, 2 * TIMEOUT_NS, onFailure);
    }

    /**
     * Returns end offsets above every record that was committed before the call. A partition that is below min ISR
     * commits nothing, and confirms no barrier. Its high watermark is used.
     */
    public Map<TopicPartition, Long> ends(
            Collection<TopicPartition> names,
            Collection<TopicPartition> belowMinIsr,
            BiConsumer<TopicPartition, TidemarkException> onFailure)
            throws InterruptedException {
        final Map<TopicPartition, Integer> unconfirmed = new HashMap<>();
        final Map<TopicPartition, CompletableFuture<Long>> barriers = context.agent()
                .inspect(() -> {
                    final Map<TopicPartition, CompletableFuture<Long>> started = new HashMap<>();
                    for (TopicPartition name : names) {
                        context.metadata().borrow(name.topic());
                        if (belowMinIsr.contains(name)) {
                            unconfirmed.put(name, -1);
                        } else {
                            final BarrierCall call = new BarrierCall(
                                    name, context, context.clock().nanoTime(), () -> {});
                            started.put(name, context.calls().add(call).result());
                        }
                    }
                    return started;
                });
        final Map<TopicPartition, Long> ends = await(barriers, TIMEOUT_NS, onFailure);
        bounds(unconfirmed, onFailure).forEach((name, offsets) -> ends.put(name, offsets.end()));
        return ends;
    }

    private static <T> Map<TopicPartition, T> await(
            Map<TopicPartition, CompletableFuture<T>> results,
            long timeoutNs,
            BiConsumer<TopicPartition, TidemarkException> onFailure)
            throws InterruptedException {
        final long deadlineNs = System.nanoTime() + timeoutNs;
        final Map<TopicPartition, T> found = new HashMap<>();
        try {
            for (Map.Entry<TopicPartition, CompletableFuture<T>> entry : results.entrySet()) {
                final TopicPartition name = entry.getKey();
                try {
                    found.put(name, entry.getValue().get(deadlineNs - System.nanoTime(), TimeUnit.NANOSECONDS));
                } catch (TimeoutException e) {
                    final String text = "the leader or an in-sync replica does not reply";
                    onFailure.accept(name, new TidemarkException(ErrorCode.REQUEST_TIMED_OUT, text, null));
                } catch (ExecutionException e) {
                    onFailure.accept(
                            name,
                            e.getCause() instanceof TidemarkException failure
                                    ? failure
                                    : new TidemarkException(ErrorCode.INTERNAL, String.valueOf(e.getCause()), e));
                }
            }
        } finally {
            // A barrier has no deadline of its own.
            results.values().forEach(result -> result.cancel(false));
        }
        return found;
    }

    /**
     * Returns the offsets of the groups that the principal may describe. Unlike the admin's call, it does not list all
     * topics for each.
     */
    public Map<String, List<GroupOffset>> offsetsOf(List<String> groups) {
        final long deadlineNs = context.clock().nanoTime() + context.requestTimeoutNs();
        final List<GroupCall> calls = groups.stream()
                .map(group ->
                        new GroupCall(new GroupRequest.FetchOffsets(group), new CoordinatorRoute(context), deadlineNs))
                .toList();
        context.agent().execute(() -> calls.forEach(context.calls()::add));
        final Map<String, List<GroupOffset>> offsets = new HashMap<>();
        for (int i = 0; i < groups.size(); i++) {
            final GroupReply reply = context.agent().await(calls.get(i).result());
            if (reply.code() == ErrorCode.NONE) {
                offsets.put(groups.get(i), reply.offsets());
            } else if (reply.code() != ErrorCode.AUTHORIZATION_FAILED) {
                throw new TidemarkException(reply.code(), reply.code().text() + ": " + reply.message(), null);
            }
        }
        return offsets;
    }

    /** Lets the client forget a deleted topic, unless the application uses it too. */
    public void release(String topic) {
        context.agent().execute(() -> context.metadata().release(topic));
    }

    /**
     * Lets the client forget the topics of which it knows a later state than the cluster has. It never goes back to a
     * lower leader epoch by itself, so after a return to copied data directories the leaders would reject its requests.
     */
    public void releaseUndone(List<TopicDescription> listed) {
        context.agent().execute(() -> {
            for (TopicDescription topic : listed) {
                final TopicDescription known = context.agent().view().topic(topic.name());
                if (known != null && isLater(known, topic)) {
                    context.metadata().borrow(topic.name());
                    context.metadata().release(topic.name());
                }
            }
        });
    }

    private static boolean isLater(TopicDescription known, TopicDescription listed) {
        if (!known.topicId().equals(listed.topicId())) {
            return true;
        }
        for (PartitionDescription state : listed.partitions()) {
            if (state.partition() < known.partitions().size()
                    && known.partitions().get(state.partition()).leaderEpoch() > state.leaderEpoch()) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void close() {
        reader.close();
    }
}
