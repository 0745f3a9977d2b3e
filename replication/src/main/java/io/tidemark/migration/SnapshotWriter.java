package io.tidemark.migration;

import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Limits;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.StoreMarker;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Makes a store equal to a snapshot. Only differences are written, so a rerun continues an interrupted run. */
final class SnapshotWriter {
    /** The operation id of a marker that is not paired with a source store. */
    static final String IMPORT = "import";

    /** One operation of each transaction checks the fence. */
    private static final int BATCH_KEYS_MAX = Limits.PORTABLE.maxTxnOps() - 1;
    /** A batch ends at this size, which leaves room for a last value of the maximum size. */
    private static final int BATCH_BYTES = 128 * 1024;

    private static final int KEYS_PER_REPORT = 1000;

    private final MetadataStore store;
    private final StoreFence fence;
    private final MetadataSnapshot snapshot;
    private final MigrationOptions options;

    SnapshotWriter(MetadataStore store, StoreFence fence, MetadataSnapshot snapshot, MigrationOptions options) {
        this.store = store;
        this.fence = fence;
        this.snapshot = snapshot;
        this.options = options;
    }

    /** Replaces whatever was found, unless this is a dry run. The origin names the snapshot's source in messages. */
    static void replace(
            MetadataStore store,
            StoreContents found,
            MetadataSnapshot snapshot,
            String origin,
            MigrationOptions options) {
        found.requireStoppedBrokers();
        if (!options.dryRun()) {
            StoreFence fence =
                    StoreFence.install(store, found, new StoreMarker(false, snapshot.clusterId(), IMPORT, origin));
            new SnapshotWriter(store, fence, snapshot, options).write();
        }
    }

    /** Writes the snapshot, reads it back and removes the fence. */
    void write() {
        StoreContents found = store.read();
        found.requireStoppedBrokers();
        List<Key> obsolete = new ArrayList<>();
        List<Key> changed = new ArrayList<>();
        differences(found).forEach(key -> (snapshot.entries().containsKey(key) ? changed : obsolete).add(key));
        apply("deleted", obsolete, found);
        apply("wrote", changed, found);
        options.report("verifying " + store);
        differences(store.read()).findFirst().ifPresent(key -> {
            throw new MigrationException("the store differs from what was written: store=" + store + ", key=" + key
                    + "; stop other writers and run the command again");
        });
        fence.remove(snapshot);
    }

    private Stream<Key> differences(StoreContents found) {
        return Stream.concat(snapshot.entries().keySet().stream(), found.entries().keySet().stream())
                .distinct()
                .filter(key -> !StoreFence.KEYS.contains(key))
                .filter(key -> !Arrays.equals(
                        snapshot.entries().get(key),
                        found.find(key).map(Entry::value).orElse(null)));
    }

    private void apply(String verb, List<Key> keys, StoreContents found) {
        int next = 0;
        while (next < keys.size()) {
            int first = next;
            int bytes = 0;
            Txn.Builder txn = fence.guardedTxn();
            while (next < keys.size() && next - first < BATCH_KEYS_MAX && bytes < BATCH_BYTES) {
                Key key = keys.get(next++);
                byte[] value = snapshot.entries().get(key);
                bytes += key.sizeBytes();
                if (value == null) {
                    txn.delete(key, found.find(key).orElseThrow().version());
                } else {
                    found.put(txn, key, value);
                    bytes += value.length;
                }
            }
            store.commit(txn.build());
            if (next == keys.size() || next / KEYS_PER_REPORT > first / KEYS_PER_REPORT) {
                options.report(verb + " " + next + " of " + keys.size() + " keys");
            }
        }
    }
}
