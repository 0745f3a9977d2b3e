package io.tidemark.backup.internal.restore;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.BackupStatus;
import io.tidemark.backup.internal.NameLists;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.ClusterBackup;
import io.tidemark.backup.internal.store.History;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.Origin;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.text.LogText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Describes the clusters of a location, the current one first. */
public final class Survey {
    private static final Logger LOG = LoggerFactory.getLogger(Survey.class);

    /** The clocks of a writer and of a monitoring host may differ by this much. */
    private static final long SKEW_MS = TimeUnit.MINUTES.toMillis(5);

    private final History history;
    private final long nowMs;
    /** Those that have a point or are damaged. At least one has a point. */
    private final List<ClusterBackup> clusters;

    /** {@code named} is what the user gave as a cluster's id, or nothing. */
    public Survey(BackupStore store, String named) {
        history = new History(store, store.requireClusters(named));
        final List<ClusterBackup> all = history.all();
        nowMs = System.currentTimeMillis();
        clusters = all.stream()
                .filter(cluster -> cluster.last() != null || cluster.damage() != null)
                .sorted(Comparator.comparing(this::hasSuccessor)
                        .thenComparing(this::isInFuture)
                        .thenComparing(Survey::latestMs, Comparator.reverseOrder()))
                .toList();
        if (clusters.stream().allMatch(cluster -> cluster.last() == null)) {
            throw clusters.stream()
                    .flatMap(cluster -> Stream.ofNullable(cluster.damage()))
                    .findFirst()
                    .orElseGet(() -> new BackupException(
                            "the backup has no restore point yet: location=" + store.location()
                                    + "; check that its writer runs",
                            null));
        }
    }

    private boolean hasSuccessor(ClusterBackup cluster) {
        return history.successorOf(cluster) != null;
    }

    /** A backup of which nothing can be read may be the latest. */
    private static long latestMs(ClusterBackup cluster) {
        final Point last = cluster.last();
        if (last == null) {
            return cluster.hasManifest() ? cluster.updatedMs() : Long.MAX_VALUE;
        }
        return cluster.damage() == null ? last.timeMs() : Math.max(last.timeMs(), cluster.updatedMs());
    }

    private boolean isInFuture(ClusterBackup cluster) {
        final Point last = cluster.last();
        return last != null && Math.max(last.timeMs(), last.completeMs()) > nowMs + SKEW_MS;
    }

    /**
     * Describes the backups whose last point can be read. Damage is an error only if that leaves none. Their order does
     * not depend on this host's clock, because callers expect the latest first.
     */
    public List<BackupDescription> descriptions() {
        final List<BackupDescription> found = clusters.stream()
                .filter(cluster -> cluster.damage() == null)
                .sorted(Comparator.comparing(this::hasSuccessor)
                        .thenComparing(Survey::latestMs, Comparator.reverseOrder()))
                .flatMap(cluster -> Stream.ofNullable(cluster.description()))
                .toList();
        for (ClusterBackup cluster : clusters) {
            final BackupException damage = cluster.damage();
            if (damage != null) {
                if (found.isEmpty()) {
                    throw damage;
                }
                LOG.warn("a cluster's backup is left out: {}", damage.getMessage());
            }
        }
        return found;
    }

    public List<BackupStatus> statuses() {
        return clusters.stream()
                .map(cluster -> status(cluster, !hasSuccessor(cluster), cluster.equals(clusters.get(0))))
                .toList();
    }

    /** Plans a restore into an empty cluster, so that a check fails whenever that would fail or ask. */
    private List<String> problemsOfRestore() {
        final RestoreRequest request =
                new RestoreRequest(history.location(), Map.of(), null, "", false, false, false, true);
        try {
            final ClusterBackup chosen = IfEmpty.mayHaveRecords(history, request, "")
                    ? new Choice(history, request, Map.of(), "").make().cluster()
                    : clusters.get(0);
            return chosen.equals(clusters.get(0))
                    ? List.of()
                    : status(chosen, true, false).problems();
        } catch (BackupException e) {
            return List.of("a restore would fail, because " + e.getMessage() + ". To give up the backups of all other"
                    + " clusters, run 'tidemark backup choose LOCATION --cluster ID'");
        }
    }

    public BackupStatus statusOf(String prefix) {
        final List<ClusterBackup> found = clusters.stream()
                .filter(cluster -> cluster.id().startsWith(prefix))
                .toList();
        if (found.size() != 1) {
            throw new BackupException(
                    (found.isEmpty()
                                    ? "the location has no restore point of that cluster"
                                    : "the ids of several clusters begin with that")
                            + ": cluster=" + LogText.escape(prefix) + ", clusters="
                            + NameLists.shorten(
                                    clusters.stream().map(ClusterBackup::id).toList()) + "; choose one of them",
                    null);
        }
        return status(found.get(0), true, false);
    }

    private BackupStatus status(ClusterBackup cluster, boolean listsObjects, boolean isFirst) {
        final ClusterBackup successor = history.successorOf(cluster);
        final Origin origin = cluster.origin();
        final BackupException damage = cluster.damage();
        final Point last = cluster.last();
        final List<String> notes = new ArrayList<>(history.originNotes(cluster));
        final List<String> problems = new ArrayList<>();
        if (successor != null) {
            notes.add("cluster " + successor.id() + " has succeeded this one, whose backup "
                    + (history.passedOverBy(successor).contains(cluster.id())
                            ? "a restore takes only with --cluster"
                            : "still serves earlier times"));
        }
        final List<String> unfinished = Stream.ofNullable(last)
                .flatMap(point -> point.topics().stream())
                .filter(TopicBackup::wasBeingRestored)
                .map(TopicBackup::name)
                .toList();
        if (!unfinished.isEmpty()) {
            notes.add("at the last point, a restore of " + NameLists.shorten(unfinished) + " was unfinished");
        }
        if (damage != null) {
            problems.add(damage.getMessage() + history.adviceOn(cluster));
        } else if (last != null && listsObjects) {
            try (JournalReader reader = cluster.open()) {
                reader.unavailable(last.firstNeeded(), last.offset() + 1)
                        .forEach(problem -> problems.add(problem + "; the last restore point may need it. The next run"
                                + " of the backup copies the topics again, and 'tidemark backup verify' shows what is"
                                + " lost"));
            } catch (BackupException e) {
                notes.add(NeededChunks.uncheckedBecause(e));
            }
        }
        if (last != null && isInFuture(cluster)) {
            problems.add("the last restore point is in the future, so its age is unknown: point="
                    + Instant.ofEpochMilli(last.timeMs()) + ", now=" + Instant.ofEpochMilli(nowMs)
                    + "; correct the clock of the writer or of this host, and run the backup again");
        }
        if (isFirst && problems.isEmpty()) {
            problems.addAll(problemsOfRestore());
        }
        if (last != null && !cluster.equals(clusters.get(0)) && nowMs - last.timeMs() > last.keepMs()) {
            notes.add("the last point is older than the time to keep points, and nothing deletes a former cluster's"
                    + " backup; " + adviceOnFormer(cluster));
        }
        return new BackupStatus(
                cluster.id(),
                cluster.description(),
                damage == null,
                origin == null ? null : origin.parent(),
                successor == null ? null : successor.id(),
                List.copyOf(notes),
                List.copyOf(problems));
    }

    private String adviceOnFormer(ClusterBackup former) {
        final ClusterBackup current = clusters.get(0);
        return current.damage() == null && current.hasRecords() && !history.isCatchingUp(current)
                ? "if you no longer need it, delete the directory " + former.location()
                : "while the current one is damaged or incomplete, keep the directory " + former.location();
    }
}
