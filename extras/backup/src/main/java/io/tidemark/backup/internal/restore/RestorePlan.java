package io.tidemark.backup.internal.restore;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.Behind;
import io.tidemark.backup.Gap;
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.NameLists;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.Baseline;
import io.tidemark.backup.internal.store.History;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.Origin;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.RestoreMark;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.TopicDescription;
import io.tidemark.text.LogText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The topics and offsets that a request restores, after a check that this overwrites nothing. */
public final class RestorePlan {
    private final RestoreRequest request;
    private final String targetId;
    /** Sorted by name. Empty if there is nothing to do. */
    private final List<Selection.Pick> picks = new ArrayList<>();
    /** The marks of this request, by target. */
    private final Map<String, RestoreMark> marks;

    private final RestoredOffsets offsets = new RestoredOffsets();
    private final List<String> notes = new ArrayList<>();
    private @Nullable Origin origin;
    private String clusterId = "";

    private RestorePlan(RestoreRequest request, String targetId, Map<String, RestoreMark> marks) {
        this.request = request;
        this.targetId = targetId;
        this.marks = marks;
    }

    public static RestorePlan of(Client client, RestoreRequest request) {
        final Map<String, RestoreMark> all = RestoreMark.readAll(client.admin());
        final Map<String, String> sources = new HashMap<>();
        request.targets().forEach((source, target) -> sources.put(target, source));
        final Map<String, RestoreMark> own = new TreeMap<>(all);
        own.entrySet()
                .removeIf(entry -> !entry.getValue().clusterId().startsWith(request.cluster())
                        || !entry.getValue()
                                .options()
                                .equals(request.optionsFor(sources.getOrDefault(entry.getKey(), ""))));
        final RestorePlan plan =
                new RestorePlan(request, client.admin().describeCluster().clusterId(), own);
        if (request.isOnlyIfEmpty() && own.isEmpty() && IfEmpty.isUsed(client, request, all)) {
            return plan;
        }
        try (BackupStore store = BackupStore.open(request.location())) {
            final History history = request.isOnlyIfEmpty()
                    ? IfEmpty.historyToRestore(client, store, request, plan.targetId, !own.isEmpty())
                    : new History(store, store.requireClusters(request.cluster()));
            if (history != null) {
                plan.choose(history);
                plan.checkTopics(client, all);
                plan.checkGroups(client.admin());
                plan.checkObjects(store);
            }
            return plan;
        } catch (BackupException e) {
            throw request.isOnlyIfEmpty() ? IfEmpty.explained(request, e) : e;
        }
    }

    private void choose(History history) {
        final Choice choice = new Choice(history, request, marks, targetId);
        final Choice.Offer offer = choice.make();
        clusterId = offer.parts().get(0).clusterId();
        picks.addAll(offer.picks());
        notes.addAll(offer.notes());
        picks.stream()
                .filter(this::keepsConsumed)
                .forEach(pick -> notes.add("topic " + pick.target() + " is restored without retention.consumed.ms,"
                        + " because it lacks its groups; set that key again when they have all started"));
        origin = choice.originAfter(offer);
        picks.stream().filter(this::hasGroups).forEach(pick -> {
            addFormerOffsets(pick, pick.baselineIn(history));
            offsets.add(pick.topic(), pick.topic());
        });
    }

    /** One open transaction keeps all groups out of a cluster's first points. Their restored offsets still hold. */
    private void addFormerOffsets(Selection.Pick pick, @Nullable Baseline baseline) {
        final TopicBackup former =
                baseline == null ? null : baseline.topic(pick.topic().name());
        if (former != null
                && pick.point().groupsBehind().findAny().isPresent()
                && pick.point().deleted().stream()
                        .noneMatch(topic -> topic.name().equals(former.name()))) {
            offsets.add(former, pick.topic());
        }
    }

    /** Without the topic's groups, its first reader would release what the others have not consumed. */
    boolean keepsConsumed(Selection.Pick pick) {
        final boolean mayLackGroups = pick.topic().groupCommits().isEmpty()
                && pick.point().groupsBehind().findAny().isPresent();
        return TopicBackup.deletesConsumed(pick.topic().config().settings()) && (!hasGroups(pick) || mayLackGroups);
    }

    private boolean hasGroups(Selection.Pick pick) {
        return !request.skipsGroups() && pick.target().equals(pick.topic().name());
    }

    private void checkTopics(Client client, Map<String, RestoreMark> allMarks) {
        final Map<String, TopicDescription> existing = new HashMap<>();
        client.admin().describeTopics().forEach(topic -> existing.put(topic.name(), topic));
        final int brokers = client.admin().describeCluster().brokers().size();
        final List<String> growing = new ArrayList<>();
        final List<String> used = new ArrayList<>();
        try (RestoreTargets targets = new RestoreTargets(client)) {
            for (Selection.Pick pick : picks()) {
                final TopicDescription topic = existing.get(pick.target());
                if (topic == null) {
                    if (pick.topic().config().replicas() > brokers) {
                        growing.add(pick.target());
                    }
                } else if (!marks.containsKey(pick.target())
                        && targets.ends(topic).values().stream().anyMatch(end -> end > 0)) {
                    requireUnmarked(pick.target(), allMarks);
                    used.add(pick.target());
                } else {
                    RestoreTargets.requireFits(topic, pick.topic());
                }
            }
        }
        if (!used.isEmpty()) {
            throw new BackupException(
                    "a restore does not overwrite topics that have had records: topics=" + NameLists.shorten(used)
                            + "; restore one under another name with --topic and --as, or stop their producers and"
                            + " delete them first",
                    null);
        }
        if (!growing.isEmpty()) {
            notes.add("the cluster has too few brokers for the replicas of " + NameLists.shorten(growing)
                    + "; they start on the running brokers, and grow to three replicas as brokers join");
        }
    }

    private static void requireUnmarked(String topic, Map<String, RestoreMark> allMarks) {
        final RestoreMark other = allMarks.get(topic);
        if (other != null) {
            throw new BackupException(
                    "the topic is the unfinished work of another restore: topic=" + topic + ", cluster="
                            + LogText.escape(other.clusterId()) + ", restoring=" + LogText.escape(other.options())
                            + "; run that restore again, or delete the topic",
                    null);
        }
    }

    private void checkGroups(Admin admin) {
        final List<String> running = admin.listConsumerGroups().stream()
                .filter(group -> offsets.groups().contains(group)
                        && !admin.describeConsumerGroup(group).members().isEmpty())
                .map(LogText::escape)
                .toList();
        if (!running.isEmpty()) {
            throw runningGroups(running);
        }
    }

    /** Finds a loss before the restore changes the cluster. One that continues may have the records already. */
    private void checkObjects(BackupStore store) {
        if (request.acceptsLoss() || (!marks.isEmpty() && !request.isListOnly())) {
            return;
        }
        picksByCluster().forEach((source, ofSource) -> {
            try (JournalReader reader = new JournalReader(store, source)) {
                notes.addAll(new NeededChunks(reader, ofSource).check(!request.isListOnly()));
            }
        });
    }

    static BackupException runningGroups(List<String> groups) {
        return new BackupException(
                "a restore does not overwrite the offsets of running groups: groups=" + NameLists.shorten(groups)
                        + "; stop their consumers, or add --skip-groups, after which they may read every restored"
                        + " record again",
                null);
    }

    public RestoreRequest request() {
        return request;
    }

    List<Selection.Pick> picks() {
        return picks;
    }

    /** Returns the topics by the cluster whose journal has them. */
    Map<String, List<Selection.Pick>> picksByCluster() {
        return picks.stream().collect(Collectors.groupingBy(Selection.Pick::clusterId));
    }

    /** Returns the id of the cluster that is restored into. */
    String targetId() {
        return targetId;
    }

    /** Returns that cluster's origin without its time, or null if it continues no other cluster. */
    @Nullable
    Origin origin() {
        return origin;
    }

    RestoredOffsets offsets() {
        return offsets;
    }

    RestoreMark markOf(Selection.Pick pick) {
        return new RestoreMark(
                pick.clusterId(),
                pick.point().offset(),
                request.optionsFor(pick.topic().name()));
    }

    public String clusterId() {
        return clusterId;
    }

    public List<Restore.Topic> topics() {
        return picks().stream()
                .map(pick -> new Restore.Topic(
                        pick.topic().name(),
                        pick.target(),
                        Instant.ofEpochMilli(pick.point().timeMs()),
                        pick.topic().partitions().size(),
                        pick.topic().partitions().stream()
                                .mapToLong(each ->
                                        each.copy().endOffset() - each.copy().startOffset())
                                .sum(),
                        pick.topic().sizeBytes(),
                        marks.containsKey(pick.target())))
                .toList();
    }

    public List<String> groups() {
        return List.copyOf(offsets.groups());
    }

    private Stream<PartitionBackup> partitions() {
        return picks().stream().flatMap(pick -> pick.topic().partitions().stream());
    }

    public List<Behind> behind() {
        return Stream.concat(
                        partitions().filter(PartitionBackup::isBehind).map(PartitionBackup::behind),
                        picks().stream()
                                .filter(this::hasGroups)
                                .flatMap(pick -> pick.point().groupsBehind())
                                .distinct())
                .toList();
    }

    public List<Gap> gaps() {
        return partitions()
                .flatMap(partition -> partition.gaps().stream()
                        .filter(gap -> gap.toOffset() > partition.copy().startOffset()))
                .toList();
    }

    public List<String> notes() {
        return List.copyOf(notes);
    }
}
