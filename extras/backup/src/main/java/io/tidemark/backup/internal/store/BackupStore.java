package io.tidemark.backup.internal.store;

import io.tidemark.backup.BackupException;
import io.tidemark.log.archive.upload.Entry;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStoreException;
import io.tidemark.log.io.internal.StoreLocation;
import io.tidemark.log.io.retry.RetryingObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The location of a backup. It has a journal for each cluster, and an object for each that lets a reader find it. */
public final class BackupStore implements AutoCloseable {
    static final String CLUSTERS = "clusters/";
    static final String ORIGIN = ".origin";
    static final Pattern GENERATED_ID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

    private static final Logger LOG = LoggerFactory.getLogger(BackupStore.class);
    private static final Pattern CLUSTER_ID = Pattern.compile("[a-z0-9][a-z0-9-]*");
    private static final int CLUSTERS_MAX = 1_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The ids below {@link #CLUSTERS} that have an entry, and those that have an origin. */
    public record Listing(Set<String> clusters, Set<String> origins) {}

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

    public String location() {
        return location;
    }

    ObjectStore root() {
        return root;
    }

    String journalOf(String clusterId) {
        return StoreLocation.isDirectory(location)
                ? normalize(location + "/" + clusterId)
                : location.replaceFirst("/*(\\?|$)", "/" + clusterId + "$1");
    }

    /** Adds a cluster to the list. */
    public void register(String clusterId) {
        requireDirectory();
        try {
            if (!exists(CLUSTERS + clusterId)) {
                refresh(clusterId);
            }
        } catch (IOException e) {
            throw failed("written", e);
        }
    }

    /** Nothing creates the location's own directory, because a share that is not mounted would look like a new one. */
    private void requireDirectory() {
        if (StoreLocation.isDirectory(location) && Files.notExists(Path.of(location))) {
            throw new BackupException(
                    "the backup's directory does not exist: location=" + location + "; mount its share, or correct the"
                            + " location. For a new backup, create the directory first",
                    null);
        }
    }

    /** Writes a cluster's entry again, so that it is younger than a bucket's age rule. */
    public void refresh(String clusterId) {
        final byte[] content = (clusterId + "\n").getBytes(StandardCharsets.UTF_8);
        try {
            root.put(CLUSTERS + clusterId, content.length, () -> new ByteArrayInputStream(content));
        } catch (IOException e) {
            throw failed("written", e);
        }
    }

    /** Returns whether a cluster's journal has objects, which it may although its manifest is missing. */
    boolean hasObjects(String clusterId) {
        try {
            return !root.list(clusterId + "/" + Entry.PREFIX, "", 1).isEmpty();
        } catch (IOException e) {
            throw failed("read", e);
        }
    }

    /** Returns whether a cluster's journal has a manifest. */
    public boolean hasJournal(String clusterId) {
        try {
            return exists(clusterId + "/" + Manifest.KEY);
        } catch (IOException e) {
            throw failed("read", e);
        }
    }

    private boolean exists(String key) throws IOException {
        try (InputStream in = root.read(key, 0, 1)) {
            return in != null;
        } catch (ObjectStoreException e) {
            // A lifecycle rule has moved it. That matters only to those who need its content.
            if (e.isColdObject()) {
                return true;
            }
            throw e;
        }
    }

    public Listing listing() {
        requireDirectory();
        final Listing found = new Listing(new TreeSet<>(), new TreeSet<>());
        int count = 0;
        try {
            for (List<String> keys = root.list(CLUSTERS, "", CLUSTERS_MAX);
                    !keys.isEmpty();
                    keys = root.list(CLUSTERS, keys.get(keys.size() - 1), CLUSTERS_MAX)) {
                for (String key : keys) {
                    final boolean isOrigin = key.endsWith(ORIGIN);
                    final String id = key.substring(CLUSTERS.length(), key.length() - (isOrigin ? ORIGIN.length() : 0));
                    if (CLUSTER_ID.matcher(id).matches()) {
                        (isOrigin ? found.origins() : found.clusters()).add(id);
                    }
                }
                count += keys.size();
                if (found.clusters().size() > CLUSTERS_MAX || count > 3 * CLUSTERS_MAX) {
                    throw new BackupException(
                            "the location has the backups of too many clusters: location=" + location + ", max="
                                    + CLUSTERS_MAX + "; delete old ones, with their objects below " + CLUSTERS,
                            null);
                }
            }
        } catch (IOException e) {
            throw failed("read", e);
        }
        return found;
    }

    /**
     * Returns the ids of the clusters that have a journal, also if it is damaged.
     *
     * @param named what the user gave as a cluster's id, or nothing. A whole id needs no list
     */
    public List<String> clusters(String named) {
        final boolean isNamed = GENERATED_ID.matcher(named).matches() && isPresent(named);
        final Set<String> ids = new TreeSet<>();
        try {
            final Listing listing = listing();
            ids.addAll(listing.clusters());
            // These two find a journal whose entry has gone while no writer runs.
            ids.addAll(listing.origins());
            ids.addAll(subdirectories());
            // The user deletes the journals of old clusters.
            ids.removeIf(id -> !isPresent(id));
        } catch (BackupException e) {
            if (!isNamed) {
                throw e;
            }
            ids.clear();
        }
        if (isNamed) {
            ids.add(named);
        }
        try {
            if (ids.isEmpty() && exists(Manifest.KEY)) {
                throw new BackupException(
                        "the location is one cluster's part of a backup, or the archive of a log: location=" + location
                                + "; for a backup, give the location above it, which has the directory 'clusters'",
                        null);
            }
        } catch (IOException e) {
            throw failed("read", e);
        }
        return List.copyOf(ids);
    }

    private boolean isPresent(String clusterId) {
        return hasJournal(clusterId) || hasObjects(clusterId);
    }

    /** Returns the names that look like a cluster's id. An {@link ObjectStore} cannot list directories. */
    private List<String> subdirectories() {
        if (!StoreLocation.isDirectory(location)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.list(Path.of(location))) {
            return paths.filter(Files::isDirectory)
                    .map(path -> String.valueOf(path.getFileName()))
                    .filter(name -> GENERATED_ID.matcher(name).matches())
                    .limit(CLUSTERS_MAX)
                    .toList();
        } catch (IOException | UncheckedIOException missingOrUnlistable) {
            return List.of();
        }
    }

    /** Returns the ids of the clusters that have a journal, of which there is at least one. */
    public List<String> requireClusters() {
        return requireClusters("");
    }

    /** Like {@link #clusters}, but fails if there is none. */
    public List<String> requireClusters(String named) {
        final List<String> ids = clusters(named);
        if (ids.isEmpty()) {
            throw new BackupException(
                    "the location has no backup: location=" + location
                            + "; give the location that the backup was started with, and check that it is mounted."
                            + " If it has a directory that is named by a cluster's id, give that id with --cluster",
                    null);
        }
        return ids;
    }

    private BackupException failed(String what, IOException cause) {
        return StoreErrors.failed(what, location, cause);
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
