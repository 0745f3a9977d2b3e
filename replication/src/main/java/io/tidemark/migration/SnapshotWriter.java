package io.tidemark.migration;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Limits;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.StoreMarker;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes a store equal to a snapshot. Only differences are written, so a rerun continues an interrupted run.
 *
 * <p>Whether a transaction fits cannot be known in advance. The servers may have lower limits than the defaults, and
 * the number of etcd conditions depends on the neighbouring keys. A rejected transaction is therefore halved.
 */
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
    private final MigrationOptions options;
    private int batchKeys = BATCH_KEYS_MAX;

    SnapshotWriter(MetadataStore store, StoreFence fence, MigrationOptions options) {
        this.store = store;
        this.fence = fence;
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
            new SnapshotWriter(store, fence, options).write(snapshot);
        }
    }

    /** Writes the snapshot, reads it back and removes the fence. */
    void write(MetadataSnapshot snapshot) {
        copy(snapshot);
        options.report("verifying " + store);
        differences(snapshot, store.read()).findFirst().ifPresent(key -> {
            throw new MigrationException("the store differs from what was written: store=" + store + ", key=" + key
                    + "; stop other writers and run the command again");
        });
        fence.remove(snapshot);
    }

    /** Writes the snapshot and keeps the fence. */
    void copy(MetadataSnapshot snapshot) {
        boolean isComplete = false;
        while (!isComplete) {
            StoreContents found = store.read();
            found.requireStoppedBrokers();
            List<Key> obsolete = new ArrayList<>();
            List<Key> changed = new ArrayList<>();
            differences(snapshot, found)
                    .forEach(key -> (snapshot.entries().containsKey(key) ? changed : obsolete).add(key));
            isComplete = apply("deleted", obsolete, snapshot, found) && apply("wrote", changed, snapshot, found);
        }
    }

    private static Stream<Key> differences(MetadataSnapshot snapshot, StoreContents found) {
        return Stream.concat(snapshot.entries().keySet().stream(), found.entries().keySet().stream())
                .distinct()
                .filter(key -> !StoreFence.KEYS.contains(key))
                .filter(key -> !Arrays.equals(
                        snapshot.entries().get(key),
                        found.find(key).map(Entry::value).orElse(null)));
    }

    /** Returns false if the batch size was reduced. The failed batch may have been applied, so read the store again. */
    private boolean apply(String verb, List<Key> keys, MetadataSnapshot snapshot, StoreContents found) {
        int next = 0;
        while (next < keys.size()) {
            int first = next;
            int bytes = 0;
            Txn.Builder txn = fence.guardedTxn();
            while (next < keys.size() && next - first < batchKeys && bytes < BATCH_BYTES) {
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
            if (!commit(txn.build(), next - first)) {
                return false;
            }
            if (next == keys.size() || next / KEYS_PER_REPORT > first / KEYS_PER_REPORT) {
                options.report(verb + " " + next + " of " + keys.size() + " keys");
            }
        }
        return true;
    }

    private boolean commit(Txn txn, int keys) {
        try {
            store.commit(txn);
            return true;
        } catch (MigrationException failed) {
            if (!mayBeTooLarge(failed.getCause())) {
                throw failed;
            }
            if (keys == 1) {
                throw new MigrationException(
                        failed.getMessage() + "; if it fails again, check the store's free space and its size limit"
                                + " (jute.maxbuffer or max-request-bytes): key="
                                + txn.ops().get(1).key()
                                + ", valueBytes=" + txn.ops().get(1).valueSizeBytes(),
                        failed);
            }
            batchKeys = keys / 2;
            options.report("a transaction of " + keys + " keys failed; continuing with " + batchKeys + " at a time");
            return false;
        }
    }

    /** ZooKeeper closes the connection without a reply, and the etcd client may run out of attempts. */
    private static boolean mayBeTooLarge(@Nullable Throwable cause) {
        return cause instanceof CoordinationException
                && !(cause instanceof ConnectionLostException || cause instanceof AccessDeniedException);
    }
}
