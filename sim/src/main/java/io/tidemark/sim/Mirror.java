package io.tidemark.sim;

import io.tidemark.log.Log;
import io.tidemark.pipeline.LaneView.ReplicaView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the oracle knows of one replica's log: all its batches, read after each step of its lane, and kept while the
 * process is dead.
 */
final class Mirror {
    final int broker;
    final int partition;
    /** Where its batches are read from. */
    final StoredLog stored;

    final List<SeenBatch> batches = new ArrayList<>();
    long start;
    /** Everything below was compared with what is committed. */
    long verifiedEnd;
    /** Whether the machine lost power since, so that nobody knows what is left. */
    boolean lost;
    /** Whether its log failed, or was used when its process died, so that what was not forced may be missing. */
    boolean damaged;

    /** Whether a fault of its disk may come, or came, so that no other copy is put at risk. */
    boolean threatened;

    /** What a disk has changed, as it was before; null if it has not, or the replica was given good bytes since. */
    @Nullable
    SeenBatch rotten;

    /** Whether a disk has ever changed bytes of it. */
    boolean hasRotted;

    /** Whether a move took the replica away, so that its log may be deleted. */
    boolean released;

    /** Whether records were given up that it may still hold, so that its high watermark says nothing yet. */
    boolean outdated;

    /** Exclusive end of what was forced: no failure of power takes it away. */
    long flushed;
    /** How often its log had been truncated when it was looked at last. */
    long truncations;

    @Nullable
    Log log;

    String role = "NONE";
    int epoch = -1;
    /** Number of the record by which it went. */
    int partitionEpoch = -1;

    long incarnation = -1;
    long highWatermark;

    Mirror(SimBroker broker, int partition) {
        this.broker = broker.id;
        this.partition = partition;
        this.stored = new StoredLog(broker, partition, null);
    }

    /** Its log failed; gives up what a truncation had begun to take. */
    void corruption(Log failed) {
        damaged = true;
        flushed = Math.min(flushed, failed.flushedOffset());
    }

    long end() {
        return batches.isEmpty() ? start : batches.get(batches.size() - 1).next();
    }

    int lastEpoch() {
        return batches.isEmpty() ? -1 : batches.get(batches.size() - 1).epoch();
    }

    /** A stored batch changes by itself: all of the log may be fetched again. */
    void rot(long offset) {
        rotten = at(offset);
        hasRotted = true;
        threatened = true;
    }

    /** What was found in a log that is opened, with a batch that is known to have changed as it was before. */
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

    /** The batch that holds an offset, null if none does. */
    @Nullable
    SeenBatch at(long offset) {
        int place = placeOf(offset);
        return place < batches.size() && batches.get(place).base() <= offset ? batches.get(place) : null;
    }

    /** Place of the first batch that ends above an offset. */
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

    /** Takes away the last batch. */
    SeenBatch removeLast() {
        SeenBatch last = batches.remove(batches.size() - 1);
        rotten = last.equals(rotten) ? null : rotten;
        verifiedEnd = Math.min(verifiedEnd, last.base());
        return last;
    }

    /** Retention took the beginning away. */
    void deleteBelow(long offset) {
        batches.subList(0, placeOf(offset)).clear();
        rotten = rotten != null && rotten.next() <= offset ? null : rotten;
        start = offset;
    }

    /** Whether the last batch known is still what the log holds there. */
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

    /** Which process shows a replica. */
    String process(ReplicaView view) {
        return broker + "@" + view.incarnation();
    }

    /** A replica as people want to read it. */
    String text(ReplicaView view) {
        return "broker=" + broker + ", partition=" + view.partition() + ", role=" + view.role() + ", epoch="
                + view.leaderEpoch() + ", logStart=" + view.logStartOffset() + ", logEnd=" + view.logEndOffset()
                + ", highWatermark=" + view.highWatermark();
    }
}
