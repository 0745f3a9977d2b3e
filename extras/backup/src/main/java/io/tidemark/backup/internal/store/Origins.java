package io.tidemark.backup.internal.store;

import io.tidemark.backup.BackupException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStoreException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads and writes the {@link Origin} objects of a location. */
public final class Origins {
    /** Each drill leaves an origin that no writer ever uses, and each reader of the location lists them all. */
    public static final int UNUSED_MAX = 100;

    private final BackupStore store;
    private final ObjectStore root;

    public Origins(BackupStore store) {
        this.store = store;
        this.root = store.root();
    }

    private static String keyOf(String clusterId) {
        return BackupStore.CLUSTERS + clusterId + BackupStore.ORIGIN;
    }

    /** Returns a cluster's origin, or null if it has none. */
    public @Nullable Origin read(String clusterId) {
        try {
            final ObjectStore.Versioned stored = root.get(keyOf(clusterId), Origin.BYTES_MAX);
            return stored == null ? null : Origin.decode(stored.bytes());
        } catch (IOException e) {
            throw failed("read", clusterId, e);
        }
    }

    /** Returns what the store has, or null if that is missing, corrupt or in a storage class that cannot be read. */
    public ObjectStore.@Nullable Versioned intact(String clusterId) throws IOException {
        try {
            final ObjectStore.Versioned stored = root.get(keyOf(clusterId), Origin.BYTES_MAX);
            return stored != null && Origin.isIntact(stored.bytes()) ? stored : null;
        } catch (ObjectStoreException e) {
            if (e.isColdObject()) {
                return null;
            }
            throw e;
        }
    }

    /** Returns false if a restore has written another origin since that version was read. */
    public boolean replace(String clusterId, String version, Origin origin) throws IOException {
        return root.replace(keyOf(clusterId), version, origin.encode()) != null;
    }

    public void put(String clusterId, Origin origin) throws IOException {
        final byte[] bytes = origin.encode();
        root.put(keyOf(clusterId), bytes.length, () -> new ByteArrayInputStream(bytes));
    }

    /** Stores the origin of a restore. A repeated restore keeps the point that the writer has added meanwhile. */
    public void add(String clusterId, Origin origin) {
        final Origin former = readOrNull(clusterId);
        try {
            if (former == null || !former.endedAt(origin.restoredMs()).equals(origin)) {
                put(clusterId, origin);
            }
        } catch (IOException e) {
            throw failed("written", clusterId, e);
        }
    }

    /** Deletes the oldest origins of clusters that have never had a backup here, if there are too many. */
    public void trim() {
        final BackupStore.Listing listing = store.listing();
        final List<String> unused = listing.origins().stream()
                .filter(id -> !listing.clusters().contains(id))
                .toList();
        if (unused.size() <= UNUSED_MAX) {
            return;
        }
        final Map<String, Long> times = new HashMap<>();
        for (String id : unused) {
            final Origin origin = readOrNull(id);
            if (origin != null && origin.since() == null && !store.hasJournal(id)) {
                times.put(id, origin.restoredMs());
            }
        }
        times.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .skip(UNUSED_MAX / 2)
                .forEach(entry -> delete(entry.getKey()));
    }

    private void delete(String clusterId) {
        try {
            root.delete(keyOf(clusterId));
        } catch (IOException e) {
            throw failed("deleted", clusterId, e);
        }
    }

    public @Nullable Origin readOrNull(String clusterId) {
        try {
            return read(clusterId);
        } catch (BackupException unreadable) {
            return null;
        }
    }

    private BackupException failed(String what, String clusterId, IOException cause) {
        return new BackupException(
                "the origin of a cluster cannot be " + what + ": location=" + store.location() + ", key="
                        + keyOf(clusterId) + ", cause=" + cause,
                cause);
    }
}
