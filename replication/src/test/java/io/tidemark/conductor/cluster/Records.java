package io.tidemark.conductor.cluster;

import io.tidemark.conductor.controller.VirtualCluster;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.wire.Schema;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** Topics, records and registrations for tests, in memory and in a store. */
public final class Records {
    public static final TopicState TOPIC =
            new TopicState("orders", new UUID(0x4000, 7), 1, 3, 2, Durability.REPLICATED);
    public static final PartitionId P0 = new PartitionId(TOPIC.topicId(), 0);

    private Records() {}

    /** A record with brokers 1, 2 and 3 as replicas, of which some are in sync and the first one leads. */
    public static PartitionState state(Replica... isr) {
        return PartitionState.initial(List.of(1, 2, 3), List.of(isr), 2, Durability.REPLICATED, 1);
    }

    public static BrokerRegistration broker(int id, long incarnation) {
        return new BrokerRegistration(
                id,
                incarnation,
                incarnation,
                incarnation,
                "10.0.0." + id,
                7000 + id,
                1,
                "",
                "storage-" + id,
                BrokerRegistration.Status.RUNNING,
                Schema.VERSION,
                null,
                0,
                0,
                FileNames.CASE_SENSITIVE,
                /* knowsLostEntries= */ false,
                "",
                null);
    }

    /** Stores a topic and the record of its one partition. */
    public static StoredPartition store(VirtualCluster cluster, PartitionState state) {
        TopicState topic = new TopicState(
                TOPIC.name(), TOPIC.topicId(), 1, state.assignment().size(), state.minIsr(), state.durability());
        TxnResult result = cluster.commit(Txn.builder()
                .create(MetadataKeys.topic(TOPIC.name()), MetadataJson.encode(topic))
                .create(MetadataKeys.partitionState(TOPIC.name(), P0), MetadataJson.encode(state))
                .build());
        Version version = ((TxnResult.Committed) result).versions().get(1);
        return new StoredPartition(topic, P0, state, StoredPartition.stateVersion(version));
    }

    /** Replaces the stored record, as another writer. */
    public static void overwrite(VirtualCluster cluster, PartitionState state) {
        Entry entry = entry(cluster);
        TxnResult result = cluster.commit(Txn.builder()
                .update(entry.key(), MetadataJson.encode(state), entry.version())
                .build());
        if (!result.isCommitted()) {
            throw new AssertionError("the test's own write was rejected: " + result);
        }
    }

    /** The stored record. */
    public static PartitionState stored(VirtualCluster cluster) {
        return MetadataJson.decodePartition(P0.toString(), entry(cluster).value());
    }

    private static Entry entry(VirtualCluster cluster) {
        return cluster.entry(MetadataKeys.partitionState(TOPIC.name(), P0)).orElseThrow();
    }

    /** Registers a broker and its counter permanently, and returns what a watch would see. */
    public static KnownBroker register(VirtualCluster cluster, BrokerRegistration broker) {
        TxnResult result = cluster.commit(Txn.builder()
                .create(
                        MetadataKeys.brokerIncarnation(broker.broker()),
                        MetadataJson.encodeNumber(broker.incarnation()))
                .create(MetadataKeys.brokerId(broker.broker()), MetadataJson.encode(broker))
                .build());
        return new KnownBroker(broker, ((TxnResult.Committed) result).versions().get(1));
    }

    public static Map<Integer, KnownBroker> known(KnownBroker... brokers) {
        Map<Integer, KnownBroker> all = new TreeMap<>();
        for (KnownBroker broker : List.of(brokers)) {
            all.put(broker.registration().broker(), broker);
        }
        return all;
    }

    static <T> List<T> append(List<T> list, T element) {
        List<T> longer = new ArrayList<>(list);
        longer.add(element);
        return longer;
    }
}
