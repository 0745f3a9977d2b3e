package io.tidemark.sim;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/** The persistent keys of the simulated coordination store at one revision. */
record StoreBackup(Map<Key, Entry> entries) {
    static StoreBackup of(SimCluster cluster) {
        Map<Key, Entry> entries = new LinkedHashMap<>();
        cluster.store().entries().values().forEach(entry -> entries.put(entry.key(), entry));
        entries.keySet().removeIf(key -> key.path().matches("/controller|/brokers/ids/.*"));
        return new StoreBackup(entries);
    }

    /** Returns the highest possible value if the broker has no checkpoint yet. */
    long checkpointOf(SimBroker broker) {
        Entry entry = entries.get(Key.of("/brokers/checkpoints/" + broker.id));
        return entry == null ? Long.MAX_VALUE : Long.parseLong(entry.valueText());
    }

    /** Replaces the persistent keys in one transaction. Sessions survive, as leases do in an etcd snapshot. */
    void restore(SimCluster cluster) {
        Map<Key, Entry> current = of(cluster).entries;
        Txn.Builder txn = Txn.builder();
        entries.forEach((key, entry) -> {
            Entry present = current.remove(key);
            if (present == null) {
                txn.create(key, entry.value());
            } else if (!Arrays.equals(present.value(), entry.value())) {
                txn.update(key, entry.value(), present.version());
            }
        });
        current.forEach((key, entry) -> txn.delete(key, entry.version()));
        try (Coordination client = cluster.store().connect("backup", cluster.oracle()::failLater)) {
            client.commit(txn.build()).toCompletableFuture().join();
        }
    }
}
