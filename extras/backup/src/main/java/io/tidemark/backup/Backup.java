package io.tidemark.backup;

import io.tidemark.backup.internal.restore.Survey;
import io.tidemark.backup.internal.restore.Verifier;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.History;
import io.tidemark.backup.internal.store.WriterClock;
import io.tidemark.backup.internal.store.WriterSettings;
import io.tidemark.backup.internal.write.Writer;
import io.tidemark.backup.internal.write.WriterThread;
import io.tidemark.client.Client;
import io.tidemark.log.RemoteLog;
import io.tidemark.metrics.Metric;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Continuously copies the topics and the groups' offsets of a running cluster to a directory or an object store.
 *
 * <pre>{@code
 * Backup backup = Backup.builder("s3://bucket/shop").start(client);
 * }</pre>
 *
 * <p>The backup is an ordinary reader of the cluster, so no failure of it delays a producer or keeps records on a
 * broker's disk. It logs a warning and tries again, and its {@link #age()} rises meanwhile.
 *
 * <p><b>Several instances.</b> Every instance of an application may start a backup with the same location. One of them
 * writes. Another takes over within an interval after that one was closed. If the writer is killed, or cannot reach the
 * store or the cluster, another takes over after about three intervals and a minute.
 *
 * <p><b>Several clusters.</b> Each cluster id has its own backup below the location, and a writer changes only that of
 * its own cluster. A cluster that runs on copies of another's data directories has the same id, and needs another
 * location. A client stays bound to its cluster. If that is lost and replaced, the backup warns and gives up its lease,
 * and the new cluster needs a new client and a new backup.
 *
 * <p>Thread-safe.
 */
public final class Backup implements AutoCloseable {
    private final WriterThread thread;

    private Backup(WriterThread thread) {
        this.thread = thread;
    }

    /**
     * Begins to configure a backup.
     *
     * @param location a directory that exists, or a URI such as {@code s3://bucket/prefix}, which needs {@code
     *     tidemark-remote-s3}
     * @throws IllegalArgumentException if the location is malformed or holds credentials
     */
    public static Builder builder(String location) {
        return new Builder(BackupStore.normalize(location));
    }

    /**
     * Describes the backup of each cluster that has a restore point at a location. Downloads no records, and does not
     * disturb a writer. If only some can be read, it logs a warning for each of the others.
     *
     * @return at least one, with the latest restore point first. Those that another cluster has succeeded by a restore
     *     come last
     * @throws BackupException if the store cannot be read, or has no restore point
     * @see BackupStatus
     */
    public static List<BackupDescription> describe(String location) {
        try (BackupStore store = BackupStore.open(location)) {
            return new Survey(store, "").descriptions();
        }
    }

    /**
     * Downloads and checks every backup at a location. Does not disturb a writer.
     *
     * @param progress receives the progress of each cluster's backup in turn
     * @throws BackupException if the store cannot be reached, or has no backup
     */
    public static List<BackupVerification> verify(String location, RemoteLog.Progress progress) {
        try (BackupStore store = BackupStore.open(location)) {
            return store.requireClusters().stream()
                    .map(cluster -> Verifier.verify(store, cluster, progress))
                    .toList();
        }
    }

    /**
     * Chooses a cluster as it is now, and gives up the records that only the location has. That ends its {@link
     * #refusal}, and a restore then prefers its backup to those of the other clusters. Deletes nothing, and gives up no
     * later point. The cluster may be running or stopped.
     *
     * @param clusterId the whole id, which the refusal names
     * @throws BackupException if the store cannot be read or written, or has no backup
     */
    public static void choose(String location, String clusterId) {
        try (BackupStore store = BackupStore.open(location)) {
            new History(store, store.requireClusters()).choose(clusterId);
        }
    }

    /**
     * Returns a message with the remedy while the backup makes no points, because the cluster lacks records that the
     * location has, as on an old volume or a snapshot of its disk. The backup compares the two again once an interval.
     * Never blocks.
     */
    public Optional<String> refusal() {
        return thread.refusal();
    }

    /**
     * Returns how far the backup is behind the cluster: it has everything that was committed longer ago. Until the
     * first copy is complete, this is the time since that copy or this instance began. An instance that does not write
     * learns of new restore points once an interval. Never blocks.
     */
    public Duration age() {
        return thread.age();
    }

    /** Returns whether this instance writes the backup at the moment. */
    public boolean isWriter() {
        return thread.isWriter();
    }

    /** Returns {@link #age()} and {@link #isWriter()} as metrics. Never blocks. */
    public List<Metric> metrics() {
        return List.of(
                gauge("backup.age.seconds", "How far the backup is behind the cluster", age().toSeconds()),
                gauge("backup.writer", "1 while this instance writes the backup", isWriter() ? 1 : 0));
    }

    private static Metric gauge(String name, String help, long value) {
        return new Metric(name, help, Metric.Type.GAUGE, Map.of(), value, null);
    }

    /**
     * Makes a restore point now, and waits until the store has one with all records and offsets that were committed
     * before this call. Concurrent calls share their points. Each point costs several requests to the store, so call
     * this after a batch of work, and not after each record.
     *
     * <p>If another instance writes the backup, this one takes over. That is slower, and the other instance loses what
     * it has copied since its last point.
     *
     * @return the backup with that point
     * @throws BackupException if the backup is closed or has stopped, or after the timeout, as when the store fails, a
     *     partition is offline or a transaction stays open. The message has the cause, and the backup keeps trying
     * @throws IllegalStateException if a listener of this backup calls it
     */
    public BackupDescription flush(Duration timeout) throws InterruptedException {
        return thread.flush(Objects.requireNonNull(timeout, "timeout"));
    }

    /**
     * Makes a last restore point, stops, and lets another instance take over. If that point is not complete within 5
     * seconds, it logs a warning. It returns after 7 seconds at most, also if the store hangs. To wait longer, call
     * {@link #flush} first. While another instance writes, this one makes no point, and does not warn.
     *
     * <p>Does not close the client, which must still be open for the last point. Keeps the interrupt flag. Idempotent.
     */
    @Override
    public void close() {
        thread.close();
    }

    /** Configures a backup. Not thread-safe. */
    public static final class Builder {
        private static final Duration INTERVAL_MIN = Duration.ofMillis(100);
        private static final Duration INTERVAL_MAX = Duration.ofDays(1);
        private static final Duration KEEP_MAX = Duration.ofDays(36_500);

        private final String location;
        private final List<Pattern> excluded = new ArrayList<>();
        private Duration interval = Duration.ofMinutes(1);
        private @Nullable Duration keep;
        private Path workDirectory = Path.of(System.getProperty("java.io.tmpdir"));
        private boolean copiesAgain;
        private boolean takesOver;
        private boolean isExclusive;
        private RemoteLog.Progress progress = (doneBytes, totalBytes) -> {};
        private Consumer<BackupDescription> onPoint = description -> {};

        private Builder(String location) {
            this.location = location;
        }

        /** Sets the time between restore points, from 100 ms to a day. The default is a minute. */
        public Builder interval(Duration time) {
            if (time.compareTo(INTERVAL_MIN) < 0 || time.compareTo(INTERVAL_MAX) > 0) {
                throw new IllegalArgumentException(
                        "the backup's interval is out of range: interval=" + time + "; choose 100 ms to a day");
            }
            interval = time;
            return this;
        }

        /**
         * Sets how long restore points are kept, up to 100 years. The last point always stays. The backup stores this
         * value, and a writer without one uses the stored value. A new backup keeps its points for 7 days.
         */
        public Builder keep(Duration time) {
            if (time.toSeconds() < 1 || time.compareTo(KEEP_MAX) > 0) {
                throw new IllegalArgumentException(
                        "the time to keep restore points is out of range: keep=" + time + "; choose 1 s to 100 years");
            }
            keep = time;
            return this;
        }

        /**
         * Leaves out the topics whose whole name matches a regular expression. Each call adds one.
         *
         * @throws IllegalArgumentException if the expression is malformed
         */
        public Builder exclude(String regex) {
            excluded.add(WriterSettings.pattern(regex));
            return this;
        }

        /**
         * Sets the directory in which the writer keeps up to 256 MiB of records until they are uploaded. Nothing in it
         * is needed after a restart, and several writers may share it. The default is {@code java.io.tmpdir}.
         */
        public Builder workDirectory(Path directory) {
            workDirectory = Objects.requireNonNull(directory, "directory");
            return this;
        }

        /**
         * Makes the writer begin with a new copy of every partition, so that later restore points need none of the
         * present objects. Use it after {@link Backup#verify} has found a problem.
         */
        public Builder copyAgain() {
            copiesAgain = true;
            return this;
        }

        /**
         * Makes the instance take over when it starts, even if another seems to be writing. Use it in a service with
         * one instance. After that was killed, its backup otherwise pauses for about three intervals and a minute.
         */
        public Builder takeOver() {
            takesOver = true;
            return this;
        }

        /**
         * Says that the location belongs to one service, as one from which it restores itself does. The records of an
         * unrelated cluster then cause a {@link Backup#refusal} too.
         */
        public Builder exclusive() {
            isExclusive = true;
            return this;
        }

        /** Sets what receives the progress of copying, on the writer's thread. The total is an estimate. */
        public Builder onProgress(RemoteLog.Progress listener) {
            progress = Objects.requireNonNull(listener, "listener");
            return this;
        }

        /** Sets what is told of each restore point that this instance has uploaded, on the writer's thread. */
        public Builder onPoint(Consumer<BackupDescription> listener) {
            onPoint = Objects.requireNonNull(listener, "listener");
            return this;
        }

        /**
         * Starts the backup on a thread of its own. Returns without contacting the store or the cluster.
         *
         * @param client needs the rights to read all topics and to describe all groups. The backup has only those that
         *     the client may describe. One whose right is withdrawn is behind, and keeps what was copied. The backup
         *     stops if the client is closed
         * @throws IllegalArgumentException if no store on the class path supports the location, or the client wraps
         *     its consumers
         */
        public Backup start(Client client) {
            Objects.requireNonNull(client, "client");
            return new Backup(
                    takesOver
                            ? WriterThread.startAsWriter(client, settings())
                            : WriterThread.start(client, settings()));
        }

        /**
         * Brings the backup up to date on the calling thread. If another instance is writing, this call takes over, and
         * that instance continues afterwards. The call then excludes the same topics as that instance, unless it has
         * patterns of its own. A partition that makes no progress for an interval is left behind.
         *
         * @return the backup with its new restore point. It lacks something that was committed before the call if its
         *     {@link BackupDescription#completeUpTo} is null or earlier than the call
         * @throws BackupException if the store or the work directory fails, another writer takes over, or the cluster
         *     lacks records that the location has
         * @throws io.tidemark.client.TidemarkException if the cluster cannot be reached
         */
        public BackupDescription runOnce(Client client) throws InterruptedException {
            return Writer.runOnce(Objects.requireNonNull(client, "client"), settings());
        }

        WriterSettings settings() {
            return new WriterSettings(
                    location,
                    interval,
                    keep,
                    List.copyOf(excluded),
                    workDirectory,
                    copiesAgain,
                    isExclusive,
                    progress,
                    onPoint,
                    WriterClock.SYSTEM);
        }
    }
}
