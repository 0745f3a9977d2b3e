package io.tidemark.client.internal;

import io.tidemark.client.Client;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.Schema;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Bulk reads for monitoring. Unlike the admin's, their requests run concurrently, and one that fails leaves only a gap
 * in the result. The methods block.
 */
public final class ClusterReader {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(3);

    private final ClientAgent.Context context;

    /** Successful replies to Describe, and whether all coordinators replied. */
    public record Groups(List<GroupReply> descriptions, boolean isComplete) {}

    /** Values under the keys of their partitions. Brokers of the first release report no replica lag. */
    public record Progress<K>(Map<K, Long> highWatermarks, Map<K, Long> replicaLags) {}

    private ClusterReader(ClientAgent.Context context) {
        this.context = context;
    }

    public static ClusterReader of(Client client) {
        return new ClusterReader(((TidemarkClient) client).context());
    }

    /** Describes the groups in some partitions of the groups topic, which must exist. */
    public Groups groups(List<Integer> groupsPartitions) {
        final Map<CoordinatorRoute, GroupCall> lists = new HashMap<>();
        for (int partition : groupsPartitions) {
            final CoordinatorRoute route = new CoordinatorRoute(context);
            lists.put(route, new GroupCall(new GroupRequest.ListGroups(partition), route, deadlineNs()));
        }
        final Map<CoordinatorRoute, GroupReply> listed = askAll(lists);
        listed.values().removeIf(reply -> reply.code() != ErrorCode.NONE);

        final Map<String, GroupCall> describes = new HashMap<>();
        listed.forEach((route, reply) -> {
            for (GroupReply.Summary summary : reply.groups()) {
                describes.put(
                        summary.group(),
                        new GroupCall(new GroupRequest.Describe(summary.group()), route, deadlineNs()));
            }
        });
        final Collection<GroupReply> described = askAll(describes).values();
        return new Groups(
                described.stream()
                        .filter(reply -> reply.code() == ErrorCode.NONE)
                        .toList(),
                listed.size() == lists.size() && described.size() == describes.size());
    }

    public <K> Progress<K> progress(Map<K, TopicPartition> partitions) {
        final Map<K, OffsetsCall> calls = new HashMap<>();
        partitions.forEach((key, name) ->
                calls.put(key, new OffsetsCall(name, Schema.FIND_REPLICA_LAG, context.metadata(), deadlineNs())));
        final Map<K, Long> ends = new HashMap<>();
        final Map<K, Long> lags = new HashMap<>();
        askAll(calls).forEach((key, offsets) -> {
            ends.put(key, offsets.end());
            if (offsets.found() != null) {
                lags.put(key, offsets.found().offset());
            }
        });
        return new Progress<>(Collections.unmodifiableMap(ends), Collections.unmodifiableMap(lags));
    }

    /** Returns the results of the calls that succeed. */
    private <K, T> Map<K, T> askAll(Map<K, ? extends Call<T>> calls) {
        final List<Call<T>> all = List.copyOf(calls.values());
        context.agent().execute(() -> all.forEach(context.calls()::add));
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
