package io.tidemark.sim;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.move.Store;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The persistent keys of the simulated coordination store at one revision. */
record StoreBackup(Map<Key, Entry> entries) {
    static StoreBackup of(SimCluster cluster) {
        Map<Key, Entry> entries = new LinkedHashMap<>();
        cluster.store().entries().values().stream()
                .filter(entry -> entry.ownerSessionId().isEmpty())
                .forEach(entry -> entries.put(entry.key(), entry));
        return new StoreBackup(entries);
    }

    /** Returns whether the process has a checkpoint that this backup lacks. */
    boolean isOlderThan(SimBroker broker) {
        SimBroker.BrokerProcess process = broker.process();
        Entry entry = entries.get(Key.of("/brokers/checkpoints/" + broker.id));
        return process != null
                && (entry == null
                        ? Objects.requireNonNull(entries.get(Key.of(SimStore.CLUSTER_ID)))
                                .valueText()
                                .startsWith("importing")
                        : process.broker.maintenance().metadataCheckpoint().sequence()
                                > Long.parseLong(entry.valueText()));
    }

    /** Returns the broker's incarnation counter, or 0. */
    long incarnationOf(int broker) {
        Entry entry = entries.get(Key.of("/brokers/incarnations/" + broker));
        return entry == null ? 0 : Long.parseLong(entry.valueText());
    }

    /** Replaces the persistent keys. Sessions survive, as leases do in an etcd snapshot. */
    void restore(SimCluster cluster) {
        Map<Key, Entry> current = of(cluster).entries;
        List<Txn.Builder> writes = new ArrayList<>();
        entries.forEach((key, entry) -> {
            Entry present = current.remove(key);
            if (present == null || !Arrays.equals(present.value(), entry.value())) {
                writes.add(Store.put(Txn.builder(), key, entry.value(), present));
            }
        });
        current.forEach((key, entry) -> writes.add(Txn.builder().delete(key, entry.version())));
        try (Coordination client = cluster.store().connect("backup", cluster.oracle()::failLater)) {
            writes.forEach(
                    txn -> client.commit(txn.build()).toCompletableFuture().join());
        }
    }
}
