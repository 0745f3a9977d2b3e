package io.tidemark.backup.internal;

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
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongUnaryOperator;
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

    /** The version of the fields after the last list, which release 0.8 neither reads nor writes. */
    private static final int ADDITION_VERSION = 1;

    /** The clocks of two writers may differ by this much. */
    private static final long SKEW_MS = Duration.ofMinutes(1).toMillis();

    /**
     * A topic that no longer exists, with the offset and the time of the last point that has it.
     *
     * @param extent see {@link TopicBackup#extent}
     */
    record Deleted(String name, UUID id, long point, long timeMs, long extent) {}

    private final Map<UUID, TopicBackup> topics = new LinkedHashMap<>();
    /** Newest first. */
    private final List<Deleted> deleted = new ArrayList<>();
    /** The ranges of the journal that a writer left without a point, as their first offset and their end. */
    private final TreeMap<Long, Long> abandoned = new TreeMap<>();

    private ClockRecord clock;
    private boolean hasAddition = true;
    private long createdMs;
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
        this.clock = new ClockRecord(createdMs, 0);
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

    ClockRecord clock() {
        return clock;
    }

    /** Returns false if this state was read from a point of release 0.8. */
    boolean hasAddition() {
        return hasAddition;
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

    @Nullable
    PartitionBackup partition(UUID topicId, int number) {
        final TopicBackup topic = topics.get(topicId);
        return topic == null || number >= topic.partitions().size()
                ? null
                : topic.partitions().get(number);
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

    /** Returns the time from which the backup's age counts. No point is known to be whole while objects are lost. */
    long ageFromMs() {
        final long completeMs = completeMs();
        return completeMs == 0 || damagedBelow > firstNeeded() ? createdMs : completeMs;
    }

    boolean isBehind() {
        return groupsMs != cutMs || partitions().stream().anyMatch(PartitionBackup::isBehind);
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

    /**
     * Reads the writer's clock. A partition that is complete up to next month would look recent for a month, so each
     * time in the future becomes one that is known to be early enough, or else never.
     */
    void readClock(WriterClock source) {
        final long untrustedMs = clock.nowMs() - clock.trustedMs();
        clock.advance(source, keepMs);
        final long nowMs = clock.nowMs();
        final LongUnaryOperator correction = ms -> {
            if (ms <= nowMs) {
                return ms;
            }
            if (ms - untrustedMs <= nowMs) {
                return Math.max(0, ms - untrustedMs);
            }
            return ms - nowMs <= SKEW_MS ? Math.max(0, nowMs - SKEW_MS) : 0;
        };
        createdMs = Math.min(createdMs, nowMs);
        cutMs = correction.applyAsLong(cutMs);
        groupsMs = correction.applyAsLong(groupsMs);
        partitions().forEach(partition -> partition.correctTimes(nowMs, correction));
    }

    /** Returns the time for the next point, which gets an offset. */
    long nextTimeMs(WriterClock source, long nextOffset) {
        readClock(source);
        // No two points have the same time, so that each can be chosen.
        final long nextMs = clock.nowMs() == timeMs ? timeMs + 1 : clock.nowMs();
        clock.beforePoint(offset, timeMs, nextOffset, nextMs, keepMs);
        return nextMs;
    }

    /**
     * Follows created, changed and deleted topics. Returns the names that no topic has any longer.
     *
     * @param hidden the topics that stay although they are not listed
     */
    List<String> follow(
            List<TopicDescription> current, Collection<TopicBackup> hidden, Supplier<PartitionCopy> newCopy) {
        final Map<UUID, TopicBackup> gone = new HashMap<>(topics);
        hidden.forEach(topic -> gone.remove(topic.id()));
        for (TopicDescription description : current) {
            gone.remove(description.topicId());
            final TopicBackup.Config config = TopicBackup.Config.of(description);
            final TopicBackup topic = topics.computeIfAbsent(
                    description.topicId(), id -> new TopicBackup(description.name(), id, config));
            topic.follow(description);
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
        clock.onExpired(journalStart);
        abandoned.values().removeIf(end -> end <= journalStart);
        deleted.removeIf(topic -> topic.point() < oldestPoint);
    }

    void onAppended(long newOffset, long newTimeMs) {
        formerlyExcluded = name -> false;
        offset = newOffset;
        timeMs = newTimeMs;
        topics().forEach(TopicBackup::onInPoint);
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
            out.writeByte(ADDITION_VERSION);
            clock.write(out);
            for (TopicBackup topic : topics()) {
                topic.writeAddition(out);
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
            // The point is whole without the addition, so one of another version is ignored.
            point.hasAddition = in.read() == ADDITION_VERSION;
            point.clock = point.hasAddition ? ClockRecord.read(in) : new ClockRecord(timeMs, offset + 1);
            if (point.hasAddition) {
                for (TopicBackup topic : point.topics()) {
                    topic.readAddition(in);
                }
            }
            point.onAppended(offset, timeMs);
            return point;
        }
    }
}
