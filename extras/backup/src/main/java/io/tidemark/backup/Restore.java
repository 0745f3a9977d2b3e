package io.tidemark.backup;

import io.tidemark.backup.internal.restore.RestorePlan;
import io.tidemark.backup.internal.restore.RestoreRequest;
import io.tidemark.backup.internal.restore.RestoreRun;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.write.StartCheck;
import io.tidemark.client.Client;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.TopicPartition;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A checked plan to restore topics from a {@link Backup} into a running cluster, at their original offsets.
 *
 * <pre>{@code
 * Restore.builder("s3://bucket/shop").topic("orders").plan(client).run();
 * }</pre>
 *
 * <p>A restore writes only to a topic that is missing, has never had a record, or is its own unfinished work. It
 * changes no restore point, and the backup's writer may keep running. If it is interrupted, the same request continues
 * it from the same restore point. The offsets of the group {@code tidemark-restore} mark the unfinished topics.
 *
 * <p>A restore of all topics into another cluster stores at the location which cluster it continues. Once the new
 * cluster has a complete point there, later restores take its backup, and use the former one for earlier times.
 *
 * <p>Aborted records and transaction markers become offsets without a record. Restored records belong to no producer or
 * transaction. They keep their timestamps, whose type is then {@code CreateTime}.
 *
 * <p>Not thread-safe.
 */
public final class Restore {
    /**
     * A topic that is to be restored.
     *
     * @param name its name in the backup
     * @param target its name in the cluster
     * @param point the time of its restore point
     * @param partitions its number of partitions
     * @param offsets the distance from start to end offset, summed over the partitions; an upper bound of the records
     * @param sizeBytes the size of its batches in the backup, which may include records that were deleted later
     * @param isResumed whether an interrupted restore has already written a part of it
     */
    public record Topic(
            String name,
            String target,
            Instant point,
            int partitions,
            long offsets,
            long sizeBytes,
            boolean isResumed) {}

    /**
     * What a run has done.
     *
     * @param records the number of records that this run has appended
     * @param lost what it has left out because of {@link Builder#acceptLoss}; at most 1,000 ranges
     */
    public record Result(long records, List<Gap> lost) {}

    private final Client client;
    private final RestorePlan plan;
    private final RemoteLog.Progress progress;

    private Restore(Client client, RestorePlan plan, RemoteLog.Progress progress) {
        this.client = client;
        this.plan = plan;
        this.progress = progress;
    }

    /**
     * Begins to describe a restore. By default, it has all topics and groups of the last restore point.
     *
     * @param location what was passed to {@link Backup#builder}
     * @throws IllegalArgumentException if the location is malformed or holds credentials
     */
    public static Builder builder(String location) {
        return new Builder(BackupStore.normalize(location));
    }

    /**
     * Returns the id of the cluster whose backup is restored. If some topics come from a former cluster, {@link #notes}
     * names that one. The id is empty if there are no topics.
     */
    public String clusterId() {
        return plan.clusterId();
    }

    /** Returns the topics, sorted by their name in the backup. Only with {@link Builder#ifEmpty} can there be none. */
    public List<Topic> topics() {
        return plan.topics();
    }

    /** Returns the groups that get their offsets in those topics back, sorted. */
    public List<String> groups() {
        return plan.groups();
    }

    /** Returns what the restore point has of those topics and groups only in an older state. */
    public List<Behind> behind() {
        return plan.behind();
    }

    /** Returns the offsets that the cluster had lost. Consumers of the restored topic are told of them too. */
    public List<Gap> gaps() {
        return plan.gaps();
    }

    /** Returns what else the user should know, such as an earlier topic of the same name. The wording may change. */
    public List<String> notes() {
        return plan.notes();
    }

    /**
     * Restores the topics, and then their settings and the groups' offsets. Blocks until the cluster has committed all
     * of it. After any failure, plan the same restore again to continue.
     *
     * @throws BackupException if the backup cannot be read, or a producer has written to a target
     * @throws io.tidemark.client.TidemarkException if the cluster rejects a request, stores nothing of a partition for
     *     two minutes, or the thread is interrupted
     */
    public Result run() {
        if (topics().isEmpty()) {
            return new Result(0, List.of());
        }
        final Result result = new RestoreRun(client, plan, progress).run();
        // The directory with the unfinished restore may be an old one.
        if (topics().stream().anyMatch(Topic::isResumed)) {
            compareIfAtStart();
        }
        return result;
    }

    private void compareIfAtStart() {
        final RestoreRequest request = plan.request();
        if (request.isOnlyIfEmpty()) {
            final Backup.Builder backup = Backup.builder(request.location());
            // A service that takes only a part of the location may share it with others.
            final boolean takesAll =
                    request.targets().isEmpty() && request.cluster().isEmpty();
            StartCheck.run(client, (takesAll ? backup.exclusive() : backup).settings());
        }
    }

    /** Describes a restore. Not thread-safe. */
    public static final class Builder {
        private final String location;
        private final Map<String, String> targets = new LinkedHashMap<>();
        private @Nullable Instant until;
        private String cluster = "";
        private boolean skipsGroups;
        private boolean acceptsLoss;
        private boolean isOnlyIfEmpty;
        private boolean isListOnly;
        private RemoteLog.Progress progress = (doneBytes, totalBytes) -> {};

        private Builder(String location) {
            this.location = location;
        }

        /**
         * Restores this topic instead of all. Each call adds one. Without {@link #until}, the topic comes from the last
         * point that has it. If several topics had the name, that is the newest one that ever had a record. If an
         * earlier one was larger, the plan fails with the times of both.
         */
        public Builder topic(String name) {
            return topic(name, name);
        }

        /** Like {@link #topic(String)}, under another name. The groups get no offsets in a renamed topic. */
        public Builder topic(String name, String target) {
            // The constructor validates a name.
            final String source = new TopicPartition(name, 0).topic();
            if (targets.containsKey(source) || targets.containsValue(new TopicPartition(target, 0).topic())) {
                throw new IllegalArgumentException(
                        "a topic is named twice: topic=" + name + ", target=" + target + "; name each once");
            }
            targets.put(source, target);
            return this;
        }

        /** Restores the last point at or before a time. That is the writer's time, and not a timestamp of records. */
        public Builder until(Instant time) {
            until = Objects.requireNonNull(time, "time");
            return this;
        }

        /**
         * Chooses the backup of one cluster. That is needed only if several have records of the topics, and none of
         * them has replaced the others by a restore.
         *
         * @param id the cluster id, or a prefix that only it has
         */
        public Builder cluster(String id) {
            cluster = Objects.requireNonNull(id, "id");
            return this;
        }

        /** Leaves the groups' offsets alone. A running group may then read the restored topics from their start. */
        public Builder skipGroups() {
            skipsGroups = true;
            return this;
        }

        /**
         * Continues past missing or corrupt objects. The offsets of their records are marked as lost, so that a native
         * consumer gets a {@code RecordsLostException} there. If a point itself is unreadable, an earlier one is used.
         */
        public Builder acceptLoss() {
            acceptsLoss = true;
            return this;
        }

        /**
         * Restores only a cluster that is empty, so that a service can run this at each start, before it uses the
         * cluster. Empty means that no topic has ever had a record, or that this restore is unfinished.
         *
         * <ul>
         *   <li>If a topic has had a record, the plan has no topics. It fails if the location has records that the
         *       cluster lacks, until {@link Backup#choose} gives those up. If the store fails, or is silent for 5
         *       seconds, the plan only warns, and the cluster's {@link Backup} makes that comparison later.
         *   <li>If the location has no backup, or one without records, the plan has no topics, and a warning is logged.
         *       A cluster that has deleted all its topics is not restored either.
         *   <li>If the cluster is empty and the store cannot be read, or the backup is damaged or ambiguous, the
         *       plan fails.
         *   <li>If the former cluster's writer was not closed, the plan waits until that has been silent for one and a
         *       half intervals and 10 seconds. It fails if the writer still runs after two intervals and a minute. If
         *       the silence is still too short after 5 minutes, it fails with the time from which it succeeds.
         *   <li>A run that has restored the cluster logs a warning with the time of the point.
         * </ul>
         *
         * <p>Start the broker with {@code Broker.startEmbeddedOnly}, and call {@code admitClients} after the run.
         * Otherwise another process can write first, and the cluster then counts as used and is never restored.
         */
        public Builder ifEmpty() {
            isOnlyIfEmpty = true;
            return this;
        }

        /**
         * Keeps {@link #plan} from downloading records, as a dry run should. If a listing shows that an object is
         * missing, the plan then fails, although the topics may not need that object.
         */
        public Builder listOnly() {
            isListOnly = true;
            return this;
        }

        /** Sets what receives the progress of {@link Restore#run}, on the calling thread. */
        public Builder onProgress(RemoteLog.Progress listener) {
            progress = Objects.requireNonNull(listener, "listener");
            return this;
        }

        /**
         * Finds the restore point, and checks the cluster. Changes nothing. It lists the objects that the restore will
         * read. Only if one is unavailable does it download the others, to see whether the topics need that one.
         *
         * @param client needs all rights on the topics and on the group {@code tidemark-restore}, and the right to read
         *     as each restored group
         * @throws BackupException if the backup lacks the topics or has lost some of their records, a target has
         *     records, or a group has members
         * @throws io.tidemark.client.TidemarkException if the cluster cannot be reached
         */
        public Restore plan(Client client) {
            final RestoreRequest request = new RestoreRequest(
                    location, Map.copyOf(targets), until, cluster, skipsGroups, acceptsLoss, isOnlyIfEmpty, isListOnly);
            final Restore restore =
                    new Restore(client, RestorePlan.of(Objects.requireNonNull(client, "client"), request), progress);
            if (restore.topics().isEmpty()) {
                restore.compareIfAtStart();
            }
            return restore;
        }
    }
}
