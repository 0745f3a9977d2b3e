package io.tidemark.client.internal.admin;

import io.tidemark.client.internal.agent.Call;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.CoordinatorRoute;
import io.tidemark.client.internal.agent.GroupCall;
import io.tidemark.client.internal.agent.OffsetsCall;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.Schema;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Bulk reads for monitoring. Their requests run concurrently, and one that fails leaves only a gap
 * in the result. The methods block.
 */
public final class ClusterReader {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(3);
    private static final int DESCRIBES_IN_FLIGHT_MAX = 8;

    private final ClientAgent.Context context;

    /** Whether all coordinators replied, and how many groups were not asked for because the caller had no room. */
    public record Groups(boolean isComplete, int unread) {}

    private record Listed(String group, boolean isEmpty, CoordinatorRoute route) {}

    /** Values under the keys of their partitions. Log start offsets of 0 are left out. */
    public record Progress<K>(Map<K, Long> logStarts, Map<K, Long> highWatermarks, Map<K, Long> replicaLags) {
        public long logStart(K partition) {
            return logStarts.getOrDefault(partition, 0L);
        }
    }

    ClusterReader(ClientAgent.Context context) {
        this.context = context;
    }

    /**
     * Describes the groups in some partitions of the groups topic, which must exist. Groups with members come first.
     *
     * @param sink takes each description on the client's thread, and returns whether it has room for more
     */
    public Groups groups(List<Integer> groupsPartitions, Predicate<GroupReply> sink) {
        final Map<CoordinatorRoute, GroupCall> lists = new HashMap<>();
        for (int partition : groupsPartitions) {
            final CoordinatorRoute route = new CoordinatorRoute(context);
            lists.put(route, new GroupCall(new GroupRequest.ListGroups(partition), route, deadlineNs()));
        }
        final Map<CoordinatorRoute, GroupReply> replies = askAll(lists);
        replies.values().removeIf(reply -> reply.code() != ErrorCode.NONE);
        final boolean isListComplete = replies.size() == lists.size();
        final List<Listed> listed = new ArrayList<>();
        replies.forEach((route, reply) -> reply.groups()
                .forEach(group ->
                        listed.add(new Listed(group.group(), group.state().equals("Empty"), route))));
        lists.clear();
        replies.clear();
        listed.sort(Comparator.comparing(Listed::isEmpty).thenComparing(Listed::group));
        final Groups described = describe(listed, sink);
        return new Groups(isListComplete && described.isComplete, described.unread);
    }

    private Groups describe(List<Listed> listed, Predicate<GroupReply> sink) {
        // Each further request to a silent coordinator would wait for its timeout.
        final Set<CoordinatorRoute> silent = ConcurrentHashMap.newKeySet();
        final AtomicBoolean hasRoom = new AtomicBoolean(true);
        final AtomicInteger unread = new AtomicInteger();
        final ArrayDeque<CompletableFuture<?>> inFlight = new ArrayDeque<>();
        for (Listed next : listed) {
            if (inFlight.size() == DESCRIBES_IN_FLIGHT_MAX) {
                context.agent().await(inFlight.remove());
            }
            if (!hasRoom.get()) {
                unread.incrementAndGet();
            } else if (!silent.contains(next.route)) {
                final GroupCall call = new GroupCall(new GroupRequest.Describe(next.group), next.route, deadlineNs());
                // Only this future is kept, so a reply is garbage as soon as the sink has seen it.
                inFlight.add(call.result().handle((reply, failure) -> {
                    if (failure != null) {
                        silent.add(next.route);
                    } else if (!hasRoom.get()) {
                        unread.incrementAndGet();
                    } else if (reply.code() == ErrorCode.NONE) {
                        hasRoom.set(sink.test(reply));
                    }
                    return true;
                }));
                context.agent().execute(() -> context.calls().add(call));
            }
        }
        inFlight.forEach(context.agent()::await);
        return new Groups(silent.isEmpty(), unread.get());
    }

    public <K> Progress<K> progress(Map<K, TopicPartition> partitions) {
        final Map<K, OffsetsCall> calls = new HashMap<>();
        partitions.forEach((key, name) ->
                calls.put(key, new OffsetsCall(name, Schema.FIND_REPLICA_LAG, context.metadata(), deadlineNs())));
        final Map<K, Long> starts = new HashMap<>();
        final Map<K, Long> ends = new HashMap<>();
        final Map<K, Long> lags = new HashMap<>();
        askAll(calls).forEach((key, offsets) -> {
            if (offsets.start() > 0) {
                starts.put(key, offsets.start());
            }
            ends.put(key, offsets.end());
            if (offsets.found() != null) {
                lags.put(key, offsets.found().offset());
            }
        });
        return new Progress<>(
                Collections.unmodifiableMap(starts),
                Collections.unmodifiableMap(ends),
                Collections.unmodifiableMap(lags));
    }

    /** Returns the counters of each of these brokers, or empty for one that does not reply. */
    public Map<Integer, Optional<Map<String, Long>>> counters(Set<Integer> brokers) {
        final Map<Integer, DescribeBrokerCall> calls = new HashMap<>();
        brokers.forEach(id -> calls.put(id, new DescribeBrokerCall(id, context.metadata(), deadlineNs())));
        final Map<Integer, DescribeBrokerCall.Reply> replies = askAll(calls);
        return brokers.stream()
                .collect(Collectors.toMap(
                        id -> id, id -> Optional.ofNullable(replies.get(id)).map(DescribeBrokerCall.Reply::counters)));
    }

    /** Asks these brokers what they store, without blocking. The supplier waits, and leaves out those that fail. */
    public Supplier<Map<Integer, StorageReport>> storage(Set<Integer> brokers) {
        final Map<Integer, StorageCall> calls = new HashMap<>();
        brokers.forEach(id -> calls.put(id, new StorageCall(id, deadlineNs())));
        start(calls);
        return () -> await(calls);
    }

    /** Looks up what is wanted of the partitions that have a name. */
    public <K> void read(RecordTimes<K> times, Function<K, @Nullable TopicPartition> names) {
        askAll(times.calls(names, context, deadlineNs())).forEach(times::onReply);
    }

    /** Returns the offset after the last record below each high watermark, where the leader finds it in time. */
    public Map<TopicPartition, Long> recordEnds(Map<TopicPartition, Long> highWatermarks) {
        final RecordTimes<TopicPartition> times = new RecordTimes<>();
        highWatermarks.forEach(times::wantLast);
        read(times, name -> name);
        return highWatermarks.keySet().stream()
                .filter(name -> times.recordEnd(name) != RecordTimes.NONE)
                .collect(Collectors.toMap(name -> name, times::recordEnd));
    }

    private <K, T> Map<K, T> askAll(Map<K, ? extends Call<T>> calls) {
        start(calls);
        return await(calls);
    }

    private void start(Map<?, ? extends Call<?>> calls) {
        final List<Call<?>> all = List.copyOf(calls.values());
        context.agent().execute(() -> all.forEach(context.calls()::add));
    }

    /** Returns the results of the calls that succeed. */
    private <K, T> Map<K, T> await(Map<K, ? extends Call<T>> calls) {
        final Map<K, T> results = new HashMap<>();
        calls.forEach((key, call) -> {
            if (context.agent().await(call.result().handle((result, failure) -> failure == null))) {
                results.put(key, call.result().join());
            }
        });
        return results;
    }

    private long deadlineNs() {
        return Deadlines.after(context.clock().nanoTime(), TIMEOUT_NS);
    }
}
