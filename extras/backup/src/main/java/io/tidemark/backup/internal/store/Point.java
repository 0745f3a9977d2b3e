package io.tidemark.backup.internal.store;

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
import java.nio.charset.StandardCharsets;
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
import java.util.zip.CRC32C;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A restore point: the topics, settings and groups' offsets that the cluster had, and where their records are.
 *
 * <p>The <i>journal</i> is the one log that holds the backup. Its records are points and <i>chunks</i>, each of which
 * has consecutive batches of one partition. A <i>copy</i> is the series of chunks that covers a partition from its
 * start to its end. A point has no batches itself, and names one copy of each partition. In each <i>round</i>, the
 * writer takes a <i>cut</i>, which is an end offset for each partition at one time, extends the copies up to it, and
 * appends a point. A partition is <i>behind</i> if its copy may lack something below the last cut.
 *
 * <p>The writer changes one instance for as long as it runs, and appends its whole state after each round. A new writer
 * decodes the last point and continues with it, after {@link #continueAt}. A restore only reads the instances that it
 * decodes. Not thread-safe.
 *
 * <table>
 * <caption>The times of a point, in which 0 means never</caption>
 * <tr><th>time</th><th>meaning</th></tr>
 * <tr><td>{@code createdMs}</td><td>when the backup began</td></tr>
 * <tr><td>{@code timeMs}</td><td>when the point was appended; a restore chooses a point by this time</td></tr>
 * <tr><td>{@code cutMs}</td><td>the time of the last cut</td></tr>
 * <tr><td>{@code groupsMs}</td>
 *     <td>the time of the cut whose offsets of groups the point has; the groups are behind if it differs from
 *     {@code cutMs}</td></tr>
 * <tr><td>{@link #completeMs}</td>
 *     <td>the oldest of {@code groupsMs} and the times up to which the partitions are complete</td></tr>
 * </table>
 *
 * <p><b>The stored format</b> has no class of its own. {@link #encode} and {@link #decode} handle this class's fields,
 * and {@link TopicBackup}, {@link PartitionBackup}, {@link PartitionCopy}, {@link ClockRecord} and {@link LastBatch}
 * each write and read their own. The fields have no tags, so their order is the format. The first part is what release
 * 0.8 reads. The <i>addition</i> follows it, with a version of its own. For a change, these rules apply:
 *
 * <ul>
 *   <li>Every stored point must stay readable, and an earlier release reads new points after a rollback. A field that
 *       is inserted, removed or moved makes a reader misread all later ones.
 *   <li>A new field belongs at the very end, where earlier readers do not look, and a point must be usable without it.
 *       A reader ignores the whole addition if that has another version.
 *   <li>A change of the first part needs a new version in {@link RecordKey}, which earlier releases reject.
 *   <li>The constants of {@code Gap.Cause} and {@code NewTopic.Durability} are stored by name, and a reader fails on a
 *       name that it does not know.
 *   <li>Update the tables in {@code docs/internals/backup.md}. {@code StoredFormatTest} and
 *       {@code ReleasedClusterBackupTest} read backups that earlier code has written. Never write their files again.
 * </ul>
 */
public final class Point {
    /** Differs from the {@link #ends} of every point. */
    static final long NO_ENDS = -1;

    private static final int DELETED_MAX = 1_000;
    private static final long KEEP_DEFAULT_MS = Duration.ofDays(7).toMillis();

    /** The version of the addition, which release 0.8 neither reads nor writes. */
    private static final int ADDITION_VERSION = 1;

    /** The clocks of two writers may differ by this much. */
    private static final long SKEW_MS = Duration.ofMinutes(1).toMillis();

    /**
     * A topic that was deleted, or that the backup now excludes. A restore that asks for it by name finds its last
     * point through this entry.
     *
     * @param point the journal's offset of the last point that has the topic
     * @param timeMs the time of that point
     * @param extent see {@link TopicBackup#extent}
     */
    public record Deleted(String name, UUID id, long point, long timeMs, long extent) {}

    /** By id. The order must be stable, because the addition is matched to the topics only by its position. */
    private final Map<UUID, TopicBackup> topics = new LinkedHashMap<>();
    /** Newest first. */
    private final List<Deleted> deleted = new ArrayList<>();
    /**
     * The ranges of the journal that a writer left without a point, as their first offset and their end. A restore
     * skips their chunks; see {@link #continueAt}.
     */
    private final TreeMap<Long, Long> abandoned = new TreeMap<>();

    private ClockRecord clock;
    private long createdMs;
    private long offset = -1;
    private long timeMs;
    private long cutMs;
    private long groupsMs;
    private String groupsReason = "";
    private long keepMs = KEEP_DEFAULT_MS;
    private long damagedBelow;
    private List<String> excluded = List.of();
    /**
     * Tests for the topics that the previous writer has excluded, until this writer has appended its first point.
     * {@link #follow} must not take them for new topics. Not stored.
     */
    private Predicate<String> formerlyExcluded = name -> false;

    /** Creates the state of a backup that has no point yet. */
    public Point(long createdMs) {
        this.createdMs = createdMs;
        this.clock = new ClockRecord(createdMs, 0);
    }

    static @Nullable Instant instantOrNull(long ms) {
        return ms == 0 ? null : Instant.ofEpochMilli(ms);
    }

    /** Returns the offset in the journal, or -1. In the writer, this and the time are those of the last append. */
    public long offset() {
        return offset;
    }

    public long timeMs() {
        return timeMs;
    }

    public ClockRecord clock() {
        return clock;
    }

    /** Returns for how long points are kept. It is stored, so that a writer without that setting uses the same time. */
    public long keepMs() {
        return keepMs;
    }

    /**
     * Returns the journal's offset below which the writer has found missing or corrupt objects, or 0. The writer
     * replaces each copy that began below it.
     */
    public long damagedBelow() {
        return damagedBelow;
    }

    public List<String> excluded() {
        return excluded;
    }

    public Collection<TopicBackup> topics() {
        return topics.values();
    }

    public @Nullable TopicBackup topic(UUID id) {
        return topics.get(id);
    }

    public @Nullable TopicBackup topic(String name) {
        return topics().stream()
                .filter(topic -> topic.name().equals(name))
                .findAny()
                .orElse(null);
    }

    public @Nullable PartitionBackup partition(UUID topicId, int number) {
        final TopicBackup topic = topics.get(topicId);
        return topic == null || number >= topic.partitions().size()
                ? null
                : topic.partitions().get(number);
    }

    public List<PartitionBackup> partitions() {
        return topics().stream().flatMap(topic -> topic.partitions().stream()).toList();
    }

    public List<Deleted> deleted() {
        return deleted;
    }

    /** Returns a checksum of the partitions' names and end offsets, both of which a restore keeps. */
    public long ends() {
        final CRC32C crc = new CRC32C();
        partitions().stream()
                .filter(each -> each.copy().endOffset() > 0)
                .map(each -> each.name() + " " + each.copy().endOffset() + "\n")
                .sorted()
                .forEach(line -> crc.update(line.getBytes(StandardCharsets.UTF_8)));
        return crc.getValue();
    }

    /** Returns whether this point has those {@link #ends}, and no topic with records was deleted after an offset. */
    boolean isUnchanged(long ends, long sinceOffset) {
        return ends() == ends && deleted.stream().noneMatch(each -> each.point() >= sinceOffset && each.extent() > 0);
    }

    /** Returns the first offset of the journal that a restore of this point reads. */
    public long firstNeeded() {
        return topics().stream().mapToLong(TopicBackup::firstNeeded).reduce(offset, Math::min);
    }

    public boolean isAbandoned(long chunkOffset) {
        final Map.Entry<Long, Long> range = abandoned.floorEntry(chunkOffset);
        return range != null && chunkOffset < range.getValue();
    }

    /** Returns the time before which everything that was committed is in this point. */
    public long completeMs() {
        return partitions().stream().mapToLong(PartitionBackup::completeMs).reduce(groupsMs, Math::min);
    }

    /**
     * Returns the time from which the backup's age counts, which is normally {@link #completeMs}.
     *
     * <p>If objects are lost below offset 500 and a copy began at 200, a restore may lack records, however recent the
     * last cut is. The age then counts from the backup's creation, as it does before the first complete point, so that
     * an alert on the age shows the damage until new copies have replaced the damaged ones.
     */
    public long ageFromMs() {
        final long completeMs = completeMs();
        return completeMs == 0 || damagedBelow > firstNeeded() ? createdMs : completeMs;
    }

    public boolean isBehind() {
        return groupsMs != cutMs || partitions().stream().anyMatch(PartitionBackup::isBehind);
    }

    public Stream<Behind> groupsBehind() {
        return Stream.ofNullable(groupsMs == cutMs ? null : new Behind(null, instantOrNull(groupsMs), groupsReason));
    }

    /**
     * Lets a new writer continue from this point with its own settings, and abandons the chunks that follow the point.
     *
     * <p>This point is at offset 50 of the journal, and a copy ends at 100 in it. The former writer appended that
     * partition's offsets 100 to 149 at 51, and was killed. The new writer copies from 100 again, under the same copy
     * id. If 51 were not abandoned, a restore of a later point would meet those offsets twice and take the former
     * writer's records, although the log may have had others by the time of that point.
     */
    public void continueAt(long journalEnd, WriterSettings settings) {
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
     * Reads the writer's clock, and corrects the point's times that are in the future. After a run whose clock was a
     * month ahead, a partition would otherwise count as complete up to next month, and look recent for a month even if
     * nothing is copied. Each such time becomes one that is known to be early enough, or else 0.
     */
    public void readClock(WriterClock source) {
        // How far the previous reading was ahead of the trusted time, which a ClockRecord counts from the run before.
        // It must be taken before the clock advances.
        final long untrustedMs = clock.nowMs() - clock.trustedMs();
        clock.advance(source, keepMs);
        final long nowMs = clock.nowMs();
        final LongUnaryOperator correction = ms -> {
            if (ms <= nowMs) {
                return ms;
            }
            // A run on day 1 is followed by one whose clock shows day 33, of which 32 days are not trusted. On day 3,
            // that run's times become day 1, because it certainly ran after that.
            if (ms - untrustedMs <= nowMs) {
                return Math.max(0, ms - untrustedMs);
            }
            // A time that is a few seconds ahead can come from another host's clock. Of one that is further ahead, as
            // when the very first run had the wrong clock, nothing is known.
            return ms - nowMs <= SKEW_MS ? Math.max(0, nowMs - SKEW_MS) : 0;
        };
        createdMs = Math.min(createdMs, nowMs);
        cutMs = correction.applyAsLong(cutMs);
        groupsMs = correction.applyAsLong(groupsMs);
        partitions().forEach(partition -> partition.correctTimes(nowMs, correction));
    }

    /** Returns the time for the point that is about to be appended at an offset, and notes any jump of the clock. */
    public long nextTimeMs(WriterClock source, long nextOffset) {
        readClock(source);
        // A restore chooses a point by its time, so it could not choose both of two points in one millisecond.
        final long nextMs = clock.nowMs() == timeMs ? timeMs + 1 : clock.nowMs();
        clock.beforePoint(offset, timeMs, nextOffset, nextMs, keepMs);
        return nextMs;
    }

    /**
     * Updates the topics from the cluster's list. They are matched by id, so a topic that was deleted and created again
     * under its name is a new one.
     *
     * @param current the topics that the cluster lists and the backup includes
     * @param hidden the topics that stay although they are not listed, because the writer may only have lost the right
     *     to describe them
     * @param hasAuthorizer whether a new topic may instead be an old one that the writer may now describe
     * @return the names that no topic has any longer, which the caller releases from the client's metadata
     */
    public List<String> follow(
            List<TopicDescription> current,
            Collection<TopicBackup> hidden,
            boolean hasAuthorizer,
            Supplier<PartitionCopy> newCopy) {
        final Map<UUID, TopicBackup> gone = new HashMap<>(topics);
        hidden.forEach(topic -> gone.remove(topic.id()));
        for (TopicDescription description : current) {
            gone.remove(description.topicId());
            final TopicBackup.Config config = TopicBackup.Config.of(description);
            final TopicBackup topic = topics.computeIfAbsent(
                    description.topicId(), id -> new TopicBackup(description.name(), id, config));
            topic.follow(description);
            while (topic.partitions().size() < description.partitions().size()) {
                // A partition that was created after the cut of 12:00 had no record then, so even its empty copy is
                // complete up to 12:00. With 0, each new partition would make the whole point count as never complete
                // until it is copied. But a topic that the backup may only have left out can have older records, so it
                // does begin with 0.
                final boolean wasLeftOut = (hasAuthorizer && !topic.isInPoint())
                        || formerlyExcluded.test(topic.name())
                        || deleted.stream().anyMatch(other -> other.id().equals(topic.id()));
                topic.addPartition(newCopy.get(), wasLeftOut ? 0 : cutMs);
            }
        }
        for (TopicBackup topic : gone.values()) {
            topics.remove(topic.id());
            // A topic that came and went between two points has no point from which it could be restored.
            if (topic.isInPoint()) {
                deleted.add(0, new Deleted(topic.name(), topic.id(), offset, timeMs, topic.extent()));
            }
        }
        // A topic returns with the same id if, for example, it is no longer excluded.
        deleted.removeIf(topic -> topics.containsKey(topic.id()));
        deleted.subList(Math.min(DELETED_MAX, deleted.size()), deleted.size()).clear();
        return gone.values().stream()
                .map(TopicBackup::name)
                .filter(name -> topic(name) == null)
                .toList();
    }

    /**
     * Notes the time of the last cut.
     *
     * @param reason why the groups are behind, which is shown only if {@link #onGroups} does not get this cut's offsets
     */
    public void onCut(long newCutMs, String reason) {
        cutMs = newCutMs;
        groupsReason = reason;
    }

    /**
     * Takes the groups' offsets of a cut, by topic id. A topic without an entry keeps its former offsets, because the
     * cut could not read them, as when the writer may not describe the topic.
     */
    public void onGroups(long ofCutMs, Map<UUID, List<TopicBackup.Commit>> commits) {
        groupsMs = ofCutMs;
        topics().forEach(topic -> topic.commits(commits.getOrDefault(topic.id(), topic.commits())));
    }

    public void onDamage(long belowOffset) {
        damagedBelow = Math.max(damagedBelow, belowOffset);
    }

    /** Forgets what refers to the expired part of the journal, such as a deleted topic whose last point is gone. */
    public void onExpired(long journalStart, long oldestPoint) {
        clock.onExpired(journalStart);
        abandoned.values().removeIf(end -> end <= journalStart);
        deleted.removeIf(topic -> topic.point() < oldestPoint);
    }

    /** Notes that the journal has this state at an offset, because it was just appended or read from there. */
    void onAppended(long newOffset, long newTimeMs) {
        formerlyExcluded = name -> false;
        offset = newOffset;
        timeMs = newTimeMs;
        topics().forEach(TopicBackup::onInPoint);
    }

    /** Returns the value of the point's record, which does not include its offset and time. */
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

    /** Reads what {@link #encode} has written. The offset and the time are those of the journal's record. */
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
            // A point of release 0.8 ends here, so read() returns -1. The point is whole without the addition, so one
            // of another version is ignored too. The clock's jumps up to this point are then unknown.
            final boolean hasAddition = in.read() == ADDITION_VERSION;
            point.clock = hasAddition ? ClockRecord.read(in) : new ClockRecord(timeMs, offset + 1);
            if (hasAddition) {
                for (TopicBackup topic : point.topics()) {
                    topic.readAddition(in);
                }
            }
            point.onAppended(offset, timeMs);
            return point;
        }
    }
}
