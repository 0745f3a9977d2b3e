package io.tidemark.backup.internal.restore;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.Leaders;
import io.tidemark.backup.internal.NameLists;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.ClusterBackup;
import io.tidemark.backup.internal.store.History;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.Origins;
import io.tidemark.backup.internal.store.RestoreMark;
import io.tidemark.client.Client;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.admin.TopicDeletion;
import io.tidemark.log.RemoteSummary;
import io.tidemark.text.LogText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The rules of {@code Restore.Builder.ifEmpty}, which runs at each start of a service, without an operator. */
final class IfEmpty {
    private static final Logger LOG = LoggerFactory.getLogger(IfEmpty.class);

    private IfEmpty() {}

    /**
     * Returns whether the cluster has records of its own. Deleted records count, because offsets never go back.
     *
     * @param marks of all unfinished restores, none of which is this one
     */
    static boolean isUsed(Client client, RestoreRequest request, Map<String, RestoreMark> marks) {
        final List<TopicDescription> topics = client.admin().describeTopics().stream()
                .filter(topic -> !marks.containsKey(topic.name()))
                .toList();
        try (RestoreTargets targets = new RestoreTargets(client)) {
            if (targets.haveHadRecords(topics)) {
                return true;
            }
        }
        if (!marks.isEmpty()) {
            final RestoreMark other = marks.values().iterator().next();
            throw explained(
                    request,
                    new BackupException(
                            "another restore is unfinished: topics=" + NameLists.shorten(List.copyOf(marks.keySet()))
                                    + ", cluster=" + LogText.escape(other.clusterId()) + ", restoring="
                                    + LogText.escape(other.options()) + "; run that again, or delete its topics",
                            null));
        }
        return false;
    }

    /** Returns the location's history once no former writer runs, or null if nothing is to be restored. */
    static @Nullable History historyToRestore(
            Client client, BackupStore store, RestoreRequest request, String targetId, boolean isUnfinished) {
        final History before = new History(store, store.clusters(request.cluster()));
        if (!isUnfinished && wasUsed(client, store, before.find(targetId), targetId)) {
            return null;
        }
        before.matching(request.cluster()).stream()
                .filter(cluster -> !cluster.id().equals(targetId) && cluster.isLeased())
                .forEach(IfEmpty::awaitWriter);
        final History history = new History(store, before.ids());
        if (isUnfinished || mayHaveRecords(history, request, targetId)) {
            return history;
        }
        LOG.warn(
                "the cluster starts empty, because {}: location={}; that is right for a first start. Otherwise stop"
                        + " the service, check that the location is right, and start with an empty data"
                        + " directory",
                history.ids().isEmpty() ? "the location has no backup" : "its backup has no records",
                store.location());
        return null;
    }

    /**
     * Returns whether the location knows that this cluster has had records. The comparison then finds out whether their
     * topics were deleted. A restored cluster without a point has nothing to compare, so its deletions decide.
     */
    private static boolean wasUsed(Client client, BackupStore store, @Nullable ClusterBackup own, String targetId) {
        if (own != null && (own.hadRecords() || own.hasRestore())) {
            return true;
        }
        try (Leaders leaders = new Leaders(client)) {
            return new Origins(store).readOrNull(targetId) != null
                    && TopicDeletion.mayHaveDeletedAny(leaders.context());
        }
    }

    private static void awaitWriter(ClusterBackup cluster) {
        try {
            FormerWriter.awaitEnd(cluster.id(), () -> manifestOf(cluster), new FormerWriter.Timer() {});
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new BackupException("the wait for the former writer was interrupted: cluster=" + cluster.id(), e);
        }
    }

    private static RemoteSummary manifestOf(ClusterBackup cluster) {
        try (JournalReader reader = cluster.open()) {
            return reader.summary();
        }
    }

    static boolean mayHaveRecords(History history, RestoreRequest request, String targetId) {
        // If the user has chosen a cluster or a time that the location lacks, the plan says so.
        if (!request.cluster().isEmpty()
                || request.until() != null
                || !request.targets().isEmpty()) {
            return history.all().stream().anyMatch(cluster -> cluster.damage() != null || cluster.hadRecords());
        }
        return history.candidatesFor(targetId).stream()
                .anyMatch(cluster -> cluster.damage() != null || cluster.hasRecords());
    }

    /** Adds the commands with which an operator decides. */
    static BackupException explained(RestoreRequest request, BackupException failure) {
        return new BackupException(
                "the empty cluster cannot be restored: " + failure.getMessage() + ". 'tidemark backup describe"
                        + " LOCATION' shows the backup. To decide what the cluster gets, run 'tidemark backup restore"
                        + " LOCATION' against a broker on its data directory: location=" + request.location(),
                failure);
    }

    static void warnOfRestore(RestorePlan plan) {
        final List<String> notes = new ArrayList<>(plan.notes());
        plan.behind().stream()
                .findFirst()
                .ifPresent(first -> notes.add("the point has parts only in an older state, such as " + first));
        LOG.warn(
                "the cluster was empty, and was restored from its backup; records after the restore point are lost:"
                        + " location={}, cluster={}, point={}, topics={}{}",
                plan.request().location(),
                plan.clusterId(),
                plan.topics().get(0).point(),
                plan.topics().size(),
                notes.stream().map(note -> "; " + LogText.escapeWhole(note)).collect(Collectors.joining()));
    }
}
