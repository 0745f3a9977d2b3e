package io.tidemark.client.internal.admin;

import io.tidemark.wire.ReplicaNotice;
import java.util.List;
import java.util.Map;

/** The records that keep a partition from its preferred leader, which has deleted them for its own limits. */
public record OlderRecords(String topic, int partition, long fromOffset, long toOffset, int preferred) {
    /** Returns those that a broker reports among its counters. */
    public static List<OlderRecords> of(int broker, Map<String, Long> counters) {
        return ReplicaNotice.decode(ReplicaNotice.Kind.EVICTED, broker, counters).stream()
                .map(one -> new OlderRecords(one.topic(), one.partition(), one.fromOffset(), one.toOffset(), broker))
                .toList();
    }

    /** Returns the partition's name, as in {@code orders-0}. */
    public String name() {
        return topic + "-" + partition;
    }
}
