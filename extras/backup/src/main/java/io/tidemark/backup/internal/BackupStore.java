package io.tidemark.backup.internal;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.RetryingObjectStore;
import io.tidemark.log.io.internal.StoreLocation;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The location of a backup. It has a journal for each cluster, and an object for each that lets a reader find it. */
public final class BackupStore implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupStore.class);
    private static final String CLUSTERS = "clusters/";
    private static final Pattern CLUSTER_ID = Pattern.compile("[a-z0-9][a-z0-9-]*");
    private static final int CLUSTERS_MAX = 1_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final String location;
    private final ObjectStore root;

    private BackupStore(String location) {
        this.location = location;
        this.root = new RetryingObjectStore(StoreLocation.open(location), () -> TIMEOUT);
    }

    public static String normalize(String location) {
        return StoreLocation.normalize(location);
    }

    /** Does not contact the store. */
    public static BackupStore open(String location) {
        return new BackupStore(normalize(location));
    }

    String location() {
        return location;
    }

    String journalOf(String clusterId) {
        return StoreLocation.isDirectory(location)
                ? normalize(location + "/" + clusterId)
                : location.replaceFirst("/*(\\?|$)", "/" + clusterId + "$1");
    }

    /**
     * Adds a cluster to the list.
     *
     * @param createsLocation whether to create a missing directory, which may instead be one that is not mounted
     */
    void register(String clusterId, boolean createsLocation) {
        final String key = CLUSTERS + clusterId;
        final byte[] content = (clusterId + "\n").getBytes(StandardCharsets.UTF_8);
        try {
            if (exists(key)) {
                return;
            }
            if (createsLocation) {
                root.replace(key, null, content);
            } else {
                root.put(key, content.length, () -> new ByteArrayInputStream(content));
            }
        } catch (IOException e) {
            throw failed("written", e);
        }
    }

    boolean hasJournal(String clusterId) {
        try {
            return exists(clusterId + "/" + Manifest.KEY);
        } catch (IOException e) {
            throw failed("read", e);
        }
    }

    private boolean exists(String key) throws IOException {
        try (InputStream in = root.read(key, 0, 1)) {
            return in != null;
        }
    }

    /** Returns the ids of the clusters that have a journal, of which there is at least one. */
    public List<String> requireClusters() {
        final List<String> ids = new ArrayList<>();
        try {
            for (List<String> keys = root.list(CLUSTERS, "", CLUSTERS_MAX);
                    !keys.isEmpty();
                    keys = root.list(CLUSTERS, keys.get(keys.size() - 1), CLUSTERS_MAX)) {
                keys.forEach(key -> ids.add(key.substring(CLUSTERS.length())));
                if (ids.size() > CLUSTERS_MAX) {
                    throw new BackupException(
                            "the location has the backups of too many clusters: location=" + location + ", max="
                                    + CLUSTERS_MAX + "; delete old ones, with their objects below " + CLUSTERS,
                            null);
                }
            }
            if (ids.isEmpty() && exists(Manifest.KEY)) {
                throw new BackupException(
                        "the location is one cluster's part of a backup, or the archive of a log: location=" + location
                                + "; for a backup, give the location above it, which has the directory 'clusters'",
                        null);
            }
        } catch (IOException e) {
            throw failed("read", e);
        }
        // The user deletes the journals of old clusters.
        ids.removeIf(id -> !CLUSTER_ID.matcher(id).matches() || !hasJournal(id));
        if (ids.isEmpty()) {
            throw new BackupException(
                    "the location has no backup: location=" + location
                            + "; give the location that the backup was started with, and check that it is mounted",
                    null);
        }
        return ids;
    }

    /** Describes the journals that have a point. One that cannot be read is an error only if it is the only one. */
    public List<BackupDescription> describe() {
        final List<BackupDescription> found = new ArrayList<>();
        final List<BackupException> failures = new ArrayList<>();
        for (String clusterId : requireClusters()) {
            try (JournalReader reader = new JournalReader(this, clusterId)) {
                final Point last = reader.last(false);
                if (last != null) {
                    found.add(reader.describe(last));
                }
            } catch (BackupException e) {
                failures.add(e);
            }
        }
        if (found.isEmpty() && !failures.isEmpty()) {
            throw failures.get(0);
        }
        failures.forEach(failure -> LOG.warn("a cluster's backup is left out: {}", failure.getMessage()));
        if (found.isEmpty()) {
            throw new BackupException(
                    "the backup has no restore point yet: location=" + location + "; check that its writer runs", null);
        }
        found.sort(Comparator.comparing(BackupDescription::lastPoint).reversed());
        return found;
    }

    private BackupException failed(String what, IOException cause) {
        return new BackupException(
                "the backup cannot be " + what + ": location=" + location + ", cause=" + cause
                        + "; check the location, the permissions and the free space",
                cause);
    }

    @Override
    public void close() {
        try {
            root.close();
        } catch (IOException e) {
            LOG.warn("the store of the backup cannot be closed: location={}, cause={}", location, e.toString());
        }
    }
}
