package io.tidemark.sim;

import io.tidemark.log.Log;
import io.tidemark.pipeline.LaneView.ReplicaView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The oracle's copy of one replica's log. It is updated after each lane step and kept while the process is dead. */
final class Mirror {
    final int broker;
    final int partition;
    final StoredLog stored;

    final List<SeenBatch> batches = new ArrayList<>();
    long start;
    /** Everything below this offset has been compared with the committed log. */
    long verifiedEnd;
    /** Whether the contents are unknown because of a power failure. */
    boolean lost;
    /** Whether unflushed data may be missing, because the log failed or its process crashed. */
    boolean mayLackUnflushed;

    /** Whether a disk fault is pending or has occurred. No other copy is put at risk meanwhile. */
    boolean threatened;

    /** The original of a batch with bit rot; null if there is none or the replica has been repaired. */
    @Nullable
    SeenBatch rotten;

    boolean hasRotted;

    /** Whether an operator may give up the batch with bit rot, because no other replica had to have it. */
    boolean mayBeSalvaged;

    /** Whether the running process has opened the log. */
    boolean isOpen;

    /** Whether the replica was reassigned, so that its log may be deleted. */
    boolean released;

    /** Whether it may still hold records lost in an unclean election, which invalidates its high watermark. */
    boolean outdated;

    /** The exclusive end of the flushed records. */
    long flushed;
    /** The log's truncation count at the last check. */
    long truncations;

    @Nullable
    Log log;

    String role = "NONE";
    int epoch = -1;
    int partitionEpoch = -1;

    long incarnation = -1;
    long highWatermark;
    /** The highest high watermark of any process of this broker, which bounds the stored one. */
    long highWatermarkMax;

    Mirror(SimBroker broker, int partition) {
        this.broker = broker.id;
        this.partition = partition;
        this.stored = new StoredLog(broker, partition, null);
    }

    /** Marks the log as failed, and drops the batches that a truncation had started to remove. */
    void corrupt(Log failed) {
        mayLackUnflushed = true;
        flushed = Math.min(flushed, failed.flushedOffset());
    }

    long end() {
        return batches.isEmpty() ? start : batches.get(batches.size() - 1).next();
    }

    int lastEpoch() {
        return batches.isEmpty() ? -1 : batches.get(batches.size() - 1).epoch();
    }

    /** Records bit rot, after which the whole log may be fetched again. */
    void rot(long offset) {
        rotten = at(offset);
        hasRotted = true;
        threatened = true;
    }

    /** Substitutes the original for the batch with bit rot. */
    List<SeenBatch> withoutRot(List<SeenBatch> found) {
        SeenBatch good = rotten;
        boolean isThere = false;
        List<SeenBatch> all = new ArrayList<>(found);
        for (int i = 0; good != null && i < all.size(); i++) {
            if (all.get(i).base() == good.base() && !all.get(i).isSameAs(good)) {
                isThere = true;
                all.set(i, good);
            }
        }
        rotten = isThere ? good : null;
        return all;
    }

    @Nullable
    SeenBatch at(long offset) {
        int place = placeOf(offset);
        return place < batches.size() && batches.get(place).base() <= offset ? batches.get(place) : null;
    }

    /** Returns the index of the first batch that ends above the offset. */
    int placeOf(long offset) {
        int low = 0;
        int high = batches.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (batches.get(middle).next() > offset) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    SeenBatch removeLast() {
        SeenBatch last = batches.remove(batches.size() - 1);
        rotten = last.equals(rotten) ? null : rotten;
        verifiedEnd = Math.min(verifiedEnd, last.base());
        return last;
    }

    void deleteBelow(long offset) {
        batches.subList(0, placeOf(offset)).clear();
        rotten = rotten != null && rotten.next() <= offset ? null : rotten;
        start = offset;
    }

    /** Returns whether the log still holds the last known batch. */
    boolean isTailOf(ReplicaView view) {
        if (batches.isEmpty()) {
            return view.logStartOffset() == start;
        }
        SeenBatch last = batches.get(batches.size() - 1);
        if (last.next() > view.logEndOffset() || last.base() < view.logStartOffset()) {
            return false;
        }
        List<SeenBatch> there = stored.find(last.base(), last.next());
        return there.size() == 1 && there.get(0).isSameAs(last);
    }

    String process(ReplicaView view) {
        return broker + "@" + view.incarnation();
    }

    String text(ReplicaView view) {
        return "broker=" + broker + ", partition=" + view.partition() + ", role=" + view.role() + ", epoch="
                + view.leaderEpoch() + ", logStart=" + view.logStartOffset() + ", logEnd=" + view.logEndOffset()
                + ", highWatermark=" + view.highWatermark();
    }
}
