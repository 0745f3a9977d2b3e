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

/** What is true of one partition, whatever its brokers think. */
final class PartitionModel {
    final int partition;
    private final History history;
    /** Committed batches, in order; what once stands here stays. */
    private final List<SeenBatch> committed = new ArrayList<>();
    /** Ids of committed records by offset. */
    private final List<Long> ids = new ArrayList<>();

    private final Set<Long> idempotentIds = new HashSet<>();
    /** All batches that ever were in a log, by epoch and first offset, with the one before each. */
    private final Map<Place, Link> links = new HashMap<>();
    /** Who leads or led each epoch. */
    private final Map<Integer, String> writers = new TreeMap<>();

    /** Where the committed part ended when a leader of an epoch was the last to move it. */
    private final TreeMap<Integer, Long> ends = new TreeMap<>();

    @Nullable
    SeenRecord record;

    /** All records that were stored, by their partition epochs. */
    private final TreeMap<Integer, SeenRecord> records = new TreeMap<>();

    /** Where the log of its leader ended when an epoch began. */
    private final Map<Integer, Long> epochStarts = new HashMap<>();

    /** The last epoch in which each process asked its leader for records, and up to where it had them then. */
    private final Map<SeenRecord.Member, Fetch> fetches = new HashMap<>();

    /** The highest end that clients may have been told. */
    private long shownEnd;

    /** What was given up, by offset; consumers may still have it in their buffers. */
    private final Map<Long, Set<Long>> lost = new HashMap<>();

    /** The last epoch whose leader was allowed to lack something, and did its loss. */
    private int lossEpoch = -1;

    /** What a follower has told its leader. */
    private record Fetch(int epoch, long offset) {}

    /** Where a batch stands. */
    private record Place(int epoch, long base) {}

    /** A batch and the place of its predecessor. */
    private record Link(SeenBatch batch, @Nullable Place before) {}

    PartitionModel(int partition, History history) {
        this.partition = partition;
        this.history = history;
    }

    /** A record was stored; gives the one before. */
    @Nullable
    SeenRecord store(SeenRecord next) {
        SeenRecord before = record;
        record = next;
        records.put(next.partitionEpoch(), next);
        return before;
    }

    /** The records of a leader's epoch from one partition epoch to another one, the newest first. */
    List<SeenRecord> records(int leaderEpoch, int from, int to) {
        List<SeenRecord> some = new ArrayList<>(
                records.subMap(from, true, Math.max(from, to), true).values());
        some.removeIf(known -> known.leaderEpoch() != leaderEpoch);
        Collections.reverse(some);
        return some;
    }

    /** The newest record of a leader's epoch. */
    @Nullable
    SeenRecord newest(int leaderEpoch) {
        for (SeenRecord known : records.descendingMap().values()) {
            if (known.leaderEpoch() <= leaderEpoch) {
                return known.leaderEpoch() == leaderEpoch ? known : null;
            }
        }
        return null;
    }

    /** A leader heard a fetch, which tells it that the follower has everything below an offset, unless it diverges. */
    void onFetch(SeenRecord.Member follower, int epoch, long offset) {
        fetches.merge(
                follower,
                new Fetch(epoch, offset),
                (before, now) ->
                        before.epoch > epoch || (before.epoch == epoch && before.offset > offset) ? before : now);
    }

    /** A leader's epoch begins. */
    void begin(int epoch, long startOffset) {
        epochStarts.put(epoch, startOffset);
    }

    /** Who joins the ISR has told the leader of this epoch that it has all that the epoch began with, and has it. */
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
                    member + " joined the ISR without what the epoch began with: partition=" + partition
                            + ", epochStart=" + start + ", fetch=" + fetch + ", last=" + last + ", found=" + found
                            + ", record=" + joined);
        }
    }

    /** The record, if it makes this broker the leader. */
    @Nullable
    SeenRecord electing(int broker) {
        SeenRecord current = record;
        return current != null && current.leader().broker() == broker ? current : null;
    }

    /** Exclusive end of what any leader ever justly called committed. */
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
     * What an epoch's leader has to have: a leader that stood still, and enters an epoch that is over, lacks what later
     * ones committed meanwhile.
     */
    long committedUpTo(int epoch) {
        long end = ends.headMap(epoch, true).values().stream()
                .mapToLong(Long::longValue)
                .max()
                .orElse(0);
        return Math.min(end, committedEnd());
    }

    /** The high watermark of an epoch's leader passed the batches up to an offset. */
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
                if (sent.outcome == History.Outcome.REFUSED) {
                    throw new SimViolation("I-18", "refused for good, then committed at " + ids.size() + ": " + sent);
                }
                ids.add(id);
            }
        }
        ends.merge(epoch, committedEnd(), Math::max);
    }

    /** Whether a leader was elected that may lack committed records, and neither it nor a later one has begun yet. */
    boolean awaitsLoss() {
        return record != null && record.lossEpoch() > lossEpoch;
    }

    /** Whether a later epoch began with a loss. */
    boolean isBeforeLoss(int epoch) {
        return epoch < lossEpoch;
    }

    /** A leader begins that may lack committed records: what it lacks is given up. Gives from where on. */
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
        committed.subList(place, committed.size()).clear();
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

    /** Whether a record stood committed at an offset before it was given up. */
    boolean wasLost(long offset, long id) {
        return lost.getOrDefault(offset, Set.of()).contains(id);
    }

    /** The current leader would tell clients this end; gives the one that it went back from, -1 if it did not. */
    long show(long end) {
        if (end >= 0 && end < shownEnd) {
            return shownEnd;
        }
        shownEnd = Math.max(shownEnd, end);
        return -1;
    }

    /** Compares a replica with what is committed, up to an offset. */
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

    /** Whether a replica has exactly what is committed, up to an offset that is committed itself. */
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

    /** A batch was found at the end of a replica's log. */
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
                    "epochs go back in the log of broker " + mirror.broker + ": partition=" + partition + ", before="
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

    /** Somebody acts as leader of an epoch. */
    void leads(int epoch, String who) {
        String other = writers.putIfAbsent(epoch, who);
        if (other != null && !other.equals(who)) {
            throw new SimViolation(
                    "I-05",
                    "two leaders of one epoch: partition=" + partition + ", epoch=" + epoch + ", leaders=" + other
                            + " and " + who);
        }
    }

    /** Number of epochs that had a leader at work. */
    int leadersSeen() {
        return writers.size();
    }

    /** Whether a batch is committed just so. */
    boolean isCommitted(SeenBatch batch) {
        int place = placeOf(batch.base());
        return place < committed.size() && committed.get(place).isSameAs(batch);
    }
}
