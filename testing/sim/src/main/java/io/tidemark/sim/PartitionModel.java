package io.tidemark.sim;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The oracle's model of one partition. */
final class PartitionModel {
    final int partition;
    private final History history;
    /** The committed batches, in order. */
    private final List<SeenBatch> committed = new ArrayList<>();
    /** The ids of the committed records, by offset. */
    private final List<Long> ids = new ArrayList<>();

    private final Set<Long> idempotentIds = new HashSet<>();
    /** Every batch ever seen in a log, with its predecessor. */
    private final Map<Place, Link> links = new HashMap<>();
    /** The leader of each epoch. */
    private final Map<Integer, String> writers = new TreeMap<>();

    /** The highest offset committed in each epoch. */
    private final TreeMap<Integer, Long> ends = new TreeMap<>();

    @Nullable
    SeenRecord record;

    /** All stored partition states, by partition epoch. */
    private final TreeMap<Integer, SeenRecord> records = new TreeMap<>();

    private final Map<Integer, Long> epochStarts = new HashMap<>();

    /** The latest fetch of each follower incarnation. */
    private final Map<SeenRecord.Member, Fetch> fetches = new HashMap<>();

    /** The highest end offset that clients may have seen. */
    private long shownEnd;

    /** The ids of lost records, by offset. Consumers may still have them buffered. */
    private final Map<Long, Set<Long>> lost = new HashMap<>();

    /** The batches whose records an operator has given up, by their end offsets. */
    private final Map<Long, SeenBatch> salvaged = new HashMap<>();

    /** The latest epoch that started with an unclean election. */
    private int lossEpoch = -1;

    /** The committed batches that unclean elections have discarded. */
    private final List<SeenBatch> lostBatches = new ArrayList<>();

    /** The leader epoch that the latest repair of the metadata has stored. */
    int repairEpoch = -1;

    private record Fetch(int epoch, long offset) {}

    private record Place(int epoch, long base) {}

    private record Link(SeenBatch batch, @Nullable Place before) {}

    PartitionModel(int partition, History history) {
        this.partition = partition;
        this.history = history;
    }

    /** Records a stored partition state and returns the previous one. */
    @Nullable
    SeenRecord store(SeenRecord next) {
        SeenRecord before = record;
        record = next;
        records.put(next.partitionEpoch(), next);
        return before;
    }

    /** Starts a new model with a stored state, and with the leader's log as the committed one. */
    void load(SeenRecord state, Mirror leader) {
        record = state;
        records.put(state.partitionEpoch(), state);
        lossEpoch = state.lossEpoch();
        commit(leader, leader.end(), state.leaderEpoch());
    }

    /** Returns the states of a leader epoch within a range of partition epochs, newest first. */
    List<SeenRecord> records(int leaderEpoch, int from, int to) {
        List<SeenRecord> some = new ArrayList<>(
                records.subMap(from, true, Math.max(from, to), true).values());
        some.removeIf(known -> known.leaderEpoch() != leaderEpoch);
        Collections.reverse(some);
        return some;
    }

    @Nullable
    SeenRecord newest(int leaderEpoch) {
        for (SeenRecord known : records.descendingMap().values()) {
            if (known.leaderEpoch() <= leaderEpoch) {
                return known.leaderEpoch() == leaderEpoch ? known : null;
            }
        }
        return null;
    }

    /** Records a fetch, which acknowledges everything below its offset unless the logs diverge. */
    void onFetch(SeenRecord.Member follower, int epoch, long offset) {
        fetches.merge(
                follower,
                new Fetch(epoch, offset),
                (before, now) ->
                        before.epoch > epoch || (before.epoch == epoch && before.offset > offset) ? before : now);
    }

    void begin(int epoch, long startOffset) {
        epochStarts.put(epoch, startOffset);
    }

    /** Checks that a joining replica has the records up to the epoch's start offset, and has acknowledged them. */
    void checkJoin(SeenRecord joined, Mirror joiner, Mirror leader, SeenRecord.Member member) {
        compare(joiner, committedEnd(), "I-15");
        long start = epochStarts.getOrDefault(joined.leaderEpoch(), 0L);
        Fetch fetch = fetches.get(member);
        SeenBatch last = leader.at(start - 1);
        SeenBatch found = joiner.at(start - 1);
        boolean hasAll = last == null || (found != null && found.isSameAs(last));
        if (fetch == null || fetch.epoch != joined.leaderEpoch() || fetch.offset < start || !hasAll) {
            throw new SimViolation(
                    "I-15",
                    member + " joined the ISR before reaching the epoch start offset: partition=" + partition
                            + ", epochStart=" + start + ", fetch=" + fetch + ", last=" + last + ", found=" + found
                            + ", record=" + joined);
        }
    }

    /** Returns the partition state if it names this broker as leader. */
    @Nullable
    SeenRecord electing(int broker) {
        SeenRecord current = record;
        return current != null && current.leader().broker() == broker ? current : null;
    }

    long committedEnd() {
        return committed.isEmpty() ? 0 : committed.get(committed.size() - 1).next();
    }

    long idAt(long offset) {
        return offset >= 0 && offset < ids.size() ? ids.get((int) offset) : -1;
    }

    boolean isCommitted(long id) {
        return ids.contains(id);
    }

    /**
     * Returns the end offset that an epoch's leader must have. A stalled leader may enter an epoch late, and lacks what
     * later epochs committed.
     */
    long committedUpTo(int epoch) {
        long end = ends.headMap(epoch, true).values().stream()
                .mapToLong(Long::longValue)
                .max()
                .orElse(0);
        return Math.min(end, committedEnd());
    }

    void commit(Mirror mirror, long highWatermark, int epoch) {
        while (committedEnd() < highWatermark) {
            long at = committedEnd();
            SeenBatch batch = mirror.at(at);
            if (batch == null || batch.base() != at || batch.next() > highWatermark) {
                throw new SimViolation(
                        "I-20",
                        "the high watermark " + highWatermark + " of broker " + mirror.broker
                                + " does not end a batch: partition=" + partition + ", batch=" + batch);
            }
            committed.add(batch);
            for (long id : batch.ids()) {
                History.Sent sent = history.record(id);
                if (sent.idempotent && !idempotentIds.add(id)) {
                    throw new SimViolation("I-19", "committed a second time, at offset " + ids.size() + ": " + sent);
                }
                if (sent.outcome == History.Outcome.REJECTED) {
                    throw new SimViolation(
                            "I-18", "definitely rejected, then committed at " + ids.size() + ": " + sent);
                }
                ConditionalWriters.checkCommit(sent, ids.size(), batch.epoch());
                ids.add(id);
            }
        }
        ends.merge(epoch, committedEnd(), Math::max);
    }

    /** Returns whether an unclean election is stored, but no leader has started since. */
    boolean awaitsLoss() {
        return record != null && record.lossEpoch() > lossEpoch;
    }

    /** Returns whether a later epoch started with data loss. */
    boolean isBeforeLoss(int epoch) {
        return epoch < lossEpoch;
    }

    /** Discards the committed records that an unclean leader lacks, and returns the first lost offset. */
    long lose(Mirror leader, int epoch) {
        lossEpoch = Math.max(lossEpoch, epoch);
        int place = 0;
        for (int i = leader.placeOf(0);
                place < committed.size()
                        && i < leader.batches.size()
                        && leader.batches.get(i).isSameAs(committed.get(place));
                i++) {
            place++;
        }
        List<SeenBatch> discarded = committed.subList(place, committed.size());
        lostBatches.addAll(discarded);
        discarded.clear();
        long end = committedEnd();
        List<Long> gone = ids.subList((int) end, ids.size());
        for (int i = 0; i < gone.size(); i++) {
            lost.computeIfAbsent(end + i, key -> new HashSet<>()).add(gone.get(i));
            idempotentIds.remove(gone.get(i));
        }
        history.lose(partition, end, gone);
        gone.clear();
        shownEnd = Math.min(shownEnd, end);
        return end;
    }

    /**
     * A stalled leader that has missed an unclean election commits by a fetch from before it. Those records are lost
     * too, and a repair can bring them back.
     */
    void onLateCommit(Mirror leader, long toOffset) {
        leader.batches.stream()
                .filter(batch -> batch.next() > leader.highWatermark && batch.base() < toOffset)
                .forEach(lostBatches::add);
    }

    /**
     * Returns whether a repair has brought back every record from the committed end up to an offset. A repair chooses
     * the log that loses the fewest records (R39), so it can undo an unclean election whose leader committed nothing.
     */
    boolean isRegained(Mirror mirror, long toOffset) {
        return isRepairedSinceLoss()
                && mirror.batches.stream()
                        .filter(batch -> batch.next() > committedEnd() && batch.base() < toOffset)
                        .allMatch(batch -> lostBatches.stream().anyMatch(batch::isSameAs));
    }

    private boolean isRepairedSinceLoss() {
        return repairEpoch > lossEpoch;
    }

    /** The model keeps the batch, but no consumer has to read its records. */
    void onSalvaged(SeenBatch corrupt) {
        salvaged.put(corrupt.next(), corrupt);
        corrupt.ids().forEach(id -> history.record(id).isLost = true);
    }

    /** Returns the corrupt batch that an empty one replaces exactly, and otherwise the empty one. */
    SeenBatch beforeSalvage(SeenBatch empty) {
        SeenBatch corrupt = salvaged.getOrDefault(empty.next(), empty);
        return corrupt.base() == empty.base() && corrupt.epoch() == empty.epoch() ? corrupt : empty;
    }

    /** Returns whether the range is a salvaged batch, or the rest of one. */
    boolean isSalvaged(long fromOffset, long toOffset) {
        SeenBatch corrupt = salvaged.get(toOffset);
        return corrupt != null && corrupt.base() <= fromOffset;
    }

    boolean wasLost(long offset, long id) {
        return lost.getOrDefault(offset, Set.of()).contains(id);
    }

    /** Records the end offset visible to clients. Returns the previous one if it decreased, otherwise -1. */
    long show(long end) {
        if (end >= 0 && end < shownEnd) {
            return shownEnd;
        }
        shownEnd = Math.max(shownEnd, end);
        return -1;
    }

    void compare(Mirror mirror, long toOffset, String invariant) {
        long end = Math.min(toOffset, committedEnd());
        long from = Math.max(mirror.verifiedEnd, mirror.start);
        if (from >= end) {
            return;
        }
        int place = placeOf(from);
        for (int i = mirror.placeOf(from);
                place < committed.size() && committed.get(place).base() < end;
                i++) {
            SeenBatch wanted = committed.get(place++);
            SeenBatch found = i < mirror.batches.size() ? mirror.batches.get(i) : null;
            if (found == null || !found.isSameAs(wanted)) {
                throw new SimViolation(
                        invariant,
                        "broker " + mirror.broker + " lacks a committed batch: partition="
                                + partition + ", committed=" + wanted + ", found=" + found + ", logEnd=" + mirror.end()
                                + ", committedEnd=" + committedEnd());
            }
            mirror.verifiedEnd = wanted.next();
        }
    }

    /** Returns whether the replica matches the committed log up to a committed offset. */
    boolean agrees(Mirror mirror, long toOffset) {
        for (int i = 0; i < mirror.batches.size() && mirror.batches.get(i).base() < toOffset; i++) {
            if (!isCommitted(mirror.batches.get(i))) {
                return false;
            }
        }
        return toOffset <= committedEnd();
    }

    private int placeOf(long offset) {
        int low = 0;
        int high = committed.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (committed.get(middle).next() > offset) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /** Checks a newly appended batch against its predecessor and the other replicas. */
    void link(Mirror mirror, SeenBatch batch) {
        if (batch.base() != mirror.end()) {
            throw new SimViolation(
                    "D-08",
                    "a gap in the log of broker " + mirror.broker + ": partition=" + partition + ", end=" + mirror.end()
                            + ", batch=" + batch);
        }
        if (batch.epoch() < mirror.lastEpoch()) {
            throw new SimViolation(
                    "I-06",
                    "epochs decrease in the log of broker " + mirror.broker + ": partition=" + partition + ", before="
                            + mirror.lastEpoch() + ", batch=" + batch);
        }
        SeenBatch before = mirror.batches.isEmpty() ? null : mirror.batches.get(mirror.batches.size() - 1);
        Place beforeAt = before == null ? null : new Place(before.epoch(), before.base());
        Link known = links.putIfAbsent(new Place(batch.epoch(), batch.base()), new Link(batch, beforeAt));
        if (known != null && !known.batch.isSameAs(batch)) {
            throw new SimViolation(
                    "I-04",
                    "two batches at one offset and epoch: partition=" + partition + ", broker=" + mirror.broker
                            + ", batch=" + batch + ", other=" + known.batch);
        }
        if (known != null && beforeAt != null && known.before != null && !known.before.equals(beforeAt)) {
            throw new SimViolation(
                    "I-04",
                    "the logs before one batch differ: partition=" + partition + ", broker=" + mirror.broker
                            + ", batch=" + batch + ", before=" + beforeAt + ", other=" + known.before);
        }
        mirror.batches.add(batch);
    }

    void leads(int epoch, String who) {
        String other = writers.putIfAbsent(epoch, who);
        if (other != null && !other.equals(who)) {
            throw new SimViolation(
                    "I-05",
                    "two leaders of one epoch: partition=" + partition + ", epoch=" + epoch + ", leaders=" + other
                            + " and " + who);
        }
    }

    int leadersSeen() {
        return writers.size();
    }

    boolean isCommitted(SeenBatch batch) {
        int place = placeOf(batch.base());
        return place < committed.size() && committed.get(place).isSameAs(batch);
    }
}
