package io.tidemark.partition;

import java.util.ArrayDeque;

/**
 * Decides how far a leader may delete, from successive samples of the groups' offsets (R43). A sample is outdated when
 * it ends, and the coordinators answer it at different times, so no single one may delete anything.
 *
 * <p>One instance serves one leader epoch. Owned by the lane.
 */
public final class ConsumedDeletion {
    /** A client that asks for the log start all the time must not keep the records for ever. */
    private static final int POSTPONEMENTS_MAX = 2;

    /** The records' ages are known to this fraction of the minimum age. */
    private static final int MARKS_PER_AGE = 16;

    /** The records below the offset were committed by this time. */
    private record Mark(long timeNs, long endOffset) {}

    private final ArrayDeque<Mark> marks = new ArrayDeque<>();

    /** What the previous sample has allowed. */
    private long proposedBelow;

    /** The lowest offset that a client has read, or got as the log start, since the previous sample. */
    private long lowestRead = Long.MAX_VALUE;

    private long closedBelow;
    private int postponements;

    /**
     * Notes the end of the committed records, and returns the offset below which this leader has had them for an age.
     * The ages of segments would not do, because a slow topic keeps appending to one segment for a week.
     */
    public long agedBelow(long endOffset, long ageNs, long nowNs) {
        if (marks.isEmpty() || nowNs - marks.getLast().timeNs >= ageNs / MARKS_PER_AGE) {
            marks.addLast(new Mark(nowNs, endOffset));
        }
        Mark aged = null;
        while (!marks.isEmpty() && nowNs - marks.getFirst().timeNs >= ageNs) {
            aged = marks.removeFirst();
        }
        if (aged == null) {
            return 0;
        }
        marks.addFirst(aged);
        return aged.endOffset;
    }

    public void beginSample() {
        if (postponements >= POSTPONEMENTS_MAX) {
            // This sample finds the groups of the earlier readers, and later readers wait for its outcome.
            closedBelow = proposedBelow;
            lowestRead = Long.MAX_VALUE;
        }
    }

    /**
     * Takes a client's read from an offset, or its request for the log start. The client may belong to a group that was
     * created or reset after its coordinator had answered.
     *
     * @return false if the client must retry, because the running sample may delete that offset
     */
    public boolean admitRead(long offset) {
        if (offset < closedBelow) {
            return false;
        }
        lowestRead = Math.min(lowestRead, offset);
        return true;
    }

    /**
     * Returns the offset below which the leader must delete now.
     *
     * <p>Group B subscribes after its coordinator has answered. Then group A commits offset 100, before its own
     * coordinator answers. That sample allows 100, although B has held the records ever since A released them. The next
     * sample begins after A's commit, so it has B.
     *
     * @param consumedBelow what this sample allows; 0 if it has failed
     */
    public long endSample(long consumedBelow) {
        long confirmedBelow = Math.min(proposedBelow, consumedBelow);
        long deletableBelow = Math.min(confirmedBelow, lowestRead);
        postponements = deletableBelow < confirmedBelow ? postponements + 1 : 0;
        proposedBelow = consumedBelow;
        lowestRead = Long.MAX_VALUE;
        closedBelow = 0;
        return deletableBelow;
    }
}
