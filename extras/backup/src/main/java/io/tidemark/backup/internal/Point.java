package io.tidemark.backup.internal;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.Behind;
import io.tidemark.client.TopicDescription;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A restore point: what the cluster had, and which of the journal's earlier chunks hold it. The writer changes one
 * instance, and appends its state after each round. A time of 0 means never.
 */
final class Point {
    private static final int DELETED_MAX = 1_000;
    private static final long KEEP_DEFAULT_MS = Duration.ofDays(7).toMillis();

    /**
     * A topic that no longer exists, with the offset and the time of the last point that has it.
     *
     * @param extent see {@link TopicBackup#extent}
     */
    record Deleted(String name, UUID id, long point, long timeMs, long extent) {}

    private final long createdMs;
    private final Map<UUID, TopicBackup> topics = new LinkedHashMap<>();
    /** Newest first. */
    private final List<Deleted> deleted = new ArrayList<>();
    /** The ranges of the journal that a writer left without a point, as their first offset and their end. */
    private final TreeMap<Long, Long> abandoned = new TreeMap<>();

    private long offset = -1;
    private long timeMs;
    private long cutMs;
    private long groupsMs;
    private String groupsReason = "";
    private long keepMs = KEEP_DEFAULT_MS;
    private long damagedBelow;
    private List<String> excluded = List.of();
    /** Tests for the topics that the last point has excluded, while a new writer has none of its own. Not stored. */
    private Predicate<String> formerlyExcluded = name -> false;

    /** Creates the state of a backup that has no point yet. */
    Point(long createdMs) {
        this.createdMs = createdMs;
    }

    static @Nullable Instant instantOrNull(long ms) {
        return ms == 0 ? null : Instant.ofEpochMilli(ms);
    }

    /** Returns the offset in the journal, or -1. In the writer, this and the time are those of the last append. */
    long offset() {
        return offset;
    }

    long timeMs() {
        return timeMs;
    }

    long keepMs() {
        return keepMs;
    }

    /** Returns the offset below which the writer has found missing or corrupt objects. */
    long damagedBelow() {
        return damagedBelow;
    }

    List<String> excluded() {
        return excluded;
    }

    Collection<TopicBackup> topics() {
        return topics.values();
    }

    @Nullable
    TopicBackup topic(UUID id) {
        return topics.get(id);
    }

    @Nullable
    TopicBackup topic(String name) {
        return topics().stream()
                .filter(topic -> topic.name().equals(name))
                .findAny()
                .orElse(null);
    }

    List<PartitionBackup> partitions() {
        return topics().stream().flatMap(topic -> topic.partitions().stream()).toList();
    }

    List<Deleted> deleted() {
        return deleted;
    }

    /** Returns the first offset of the journal that a restore of this point reads. */
    long firstNeeded() {
        return topics().stream().mapToLong(TopicBackup::firstNeeded).reduce(offset, Math::min);
    }

    boolean isAbandoned(long chunkOffset) {
        final Map.Entry<Long, Long> range = abandoned.floorEntry(chunkOffset);
        return range != null && chunkOffset < range.getValue();
    }

    /** Returns the time before which everything that was committed is in this point. */
    long completeMs() {
        return partitions().stream().mapToLong(PartitionBackup::completeMs).reduce(groupsMs, Math::min);
    }

    /** Returns the time from which the backup's age counts. */
    long ageFromMs() {
        final long completeMs = completeMs();
        return completeMs == 0 ? createdMs : completeMs;
    }

    Stream<Behind> groupsBehind() {
        return Stream.ofNullable(groupsMs == cutMs ? null : new Behind(null, instantOrNull(groupsMs), groupsReason));
    }

    /** Lets a new writer continue from this point, and disregard the chunks that follow it. */
    void continueAt(long journalEnd, WriterSettings settings) {
        if (offset + 1 < journalEnd) {
            abandoned.put(offset + 1, journalEnd);
        }
        keepMs = settings.keep() == null ? keepMs : settings.keep().toMillis();
        final List<Pattern> former = excluded.stream().map(Pattern::compile).toList();
        formerlyExcluded = name ->
                former.stream().anyMatch(pattern -> pattern.matcher(name).matches());
        excluded = settings.excluded().stream().map(Object::toString).toList();
    }

    /** Follows created, changed and deleted topics. Returns the names that no topic has any longer. */
    List<String> follow(List<TopicDescription> current, Supplier<Copy> newCopy) {
        final Map<UUID, TopicBackup> gone = new HashMap<>(topics);
        for (TopicDescription description : current) {
            gone.remove(description.topicId());
            final TopicBackup.Config config = TopicBackup.Config.of(description);
            final TopicBackup topic = topics.computeIfAbsent(
                    description.topicId(), id -> new TopicBackup(description.name(), id, config));
            topic.config(config);
            while (topic.partitions().size() < description.partitions().size()) {
                // A new partition had no record at the previous cut, unless the backup had only left it out.
                final boolean wasLeftOut = formerlyExcluded.test(topic.name())
                        || deleted.stream().anyMatch(other -> other.id().equals(topic.id()));
                topic.addPartition(newCopy.get(), wasLeftOut ? 0 : cutMs);
            }
        }
        for (TopicBackup topic : gone.values()) {
            topics.remove(topic.id());
            if (topic.isInPoint()) {
                deleted.add(0, new Deleted(topic.name(), topic.id(), offset, timeMs, topic.extent()));
            }
        }
        deleted.removeIf(topic -> topics.containsKey(topic.id()));
        deleted.subList(Math.min(DELETED_MAX, deleted.size()), deleted.size()).clear();
        return gone.values().stream()
                .map(TopicBackup::name)
                .filter(name -> topic(name) == null)
                .toList();
    }

    /** {@code reason} applies unless the groups' offsets of this cut are taken. */
    void onCut(long newCutMs, String reason) {
        cutMs = newCutMs;
        groupsReason = reason;
    }

    void onGroups(long ofCutMs, Map<UUID, List<TopicBackup.Commit>> commits) {
        groupsMs = ofCutMs;
        topics().forEach(topic -> topic.commits(commits.getOrDefault(topic.id(), topic.commits())));
    }

    void onDamage(long belowOffset) {
        damagedBelow = Math.max(damagedBelow, belowOffset);
    }

    void onExpired(long journalStart, long oldestPoint) {
        abandoned.values().removeIf(end -> end <= journalStart);
        deleted.removeIf(topic -> topic.point() < oldestPoint);
    }

    void onAppended(long newOffset, long newTimeMs) {
        formerlyExcluded = name -> false;
        offset = newOffset;
        timeMs = newTimeMs;
        topics().forEach(TopicBackup::onInPoint);
    }

    BackupDescription describe(String clusterId, String location, long sizeBytes, long firstPointMs) {
        final List<PartitionBackup> partitions = topics().stream()
                .sorted(Comparator.comparing(TopicBackup::name))
                .flatMap(topic -> topic.partitions().stream())
                .toList();
        final Stream<Behind> behind =
                partitions.stream().filter(PartitionBackup::isBehind).map(PartitionBackup::behind);
        return new BackupDescription(
                clusterId,
                location,
                sizeBytes,
                Duration.ofMillis(keepMs),
                Instant.ofEpochMilli(firstPointMs),
                Instant.ofEpochMilli(timeMs),
                instantOrNull(completeMs()),
                topics().stream().map(TopicBackup::name).sorted().toList(),
                topics().stream()
                        .flatMap(topic -> topic.groupCommits().stream().map(TopicBackup.Commit::group))
                        .distinct()
                        .sorted()
                        .toList(),
                excluded,
                deleted.stream()
                        .filter(topic -> topic.timeMs() >= firstPointMs)
                        .map(topic ->
                                new BackupDescription.DeletedTopic(topic.name(), Instant.ofEpochMilli(topic.timeMs())))
                        .toList(),
                Stream.concat(behind, groupsBehind()).toList(),
                partitions.stream().flatMap(each -> each.gaps().stream()).toList(),
                damagedBelow > firstNeeded());
    }

    byte[] encode() {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(new GZIPOutputStream(bytes)))) {
            out.writeLong(createdMs);
            out.writeLong(cutMs);
            out.writeLong(groupsMs);
            out.writeUTF(groupsReason);
            out.writeLong(keepMs);
            out.writeLong(damagedBelow);
            out.writeInt(excluded.size());
            for (String pattern : excluded) {
                out.writeUTF(pattern);
            }
            out.writeInt(topics.size());
            for (TopicBackup topic : topics()) {
                topic.write(out);
            }
            out.writeInt(deleted.size());
            for (Deleted topic : deleted) {
                out.writeUTF(topic.name());
                out.writeLong(topic.id().getMostSignificantBits());
                out.writeLong(topic.id().getLeastSignificantBits());
                out.writeLong(topic.point());
                out.writeLong(topic.timeMs());
                out.writeLong(topic.extent());
            }
            out.writeInt(abandoned.size());
            for (Map.Entry<Long, Long> range : abandoned.entrySet()) {
                out.writeLong(range.getKey());
                out.writeLong(range.getValue());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    static Point decode(byte[] bytes, long offset, long timeMs) throws IOException {
        try (DataInputStream in =
                new DataInputStream(new BufferedInputStream(new GZIPInputStream(new ByteArrayInputStream(bytes))))) {
            final Point point = new Point(in.readLong());
            point.cutMs = in.readLong();
            point.groupsMs = in.readLong();
            point.groupsReason = in.readUTF();
            point.keepMs = in.readLong();
            point.damagedBelow = in.readLong();
            point.excluded = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                point.excluded.add(in.readUTF());
            }
            for (int left = in.readInt(); left > 0; left--) {
                final TopicBackup topic = TopicBackup.read(in);
                point.topics.put(topic.id(), topic);
            }
            for (int left = in.readInt(); left > 0; left--) {
                point.deleted.add(new Deleted(
                        in.readUTF(),
                        new UUID(in.readLong(), in.readLong()),
                        in.readLong(),
                        in.readLong(),
                        in.readLong()));
            }
            for (int left = in.readInt(); left > 0; left--) {
                point.abandoned.put(in.readLong(), in.readLong());
            }
            point.onAppended(offset, timeMs);
            return point;
        }
    }
}
