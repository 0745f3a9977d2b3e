package io.tidemark.fetch;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/** The last valid fetch offset of each follower in one leader epoch. The lane writes, and any thread reads. */
public final class FollowerOffsets {
    private record Follower(int broker, AtomicLong offset) {}

    private final long epochStartOffset;
    private volatile Follower[] followers = {};

    public FollowerOffsets(long epochStartOffset) {
        this.epochStartOffset = epochStartOffset;
    }

    /** Allocates only for a follower's first fetch. */
    public void onFetch(int broker, long offset) {
        Follower[] known = followers;
        for (Follower follower : known) {
            if (follower.broker == broker) {
                follower.offset.setRelease(offset);
                return;
            }
        }
        Follower[] grown = Arrays.copyOf(known, known.length + 1);
        grown[known.length] = new Follower(broker, new AtomicLong(offset));
        followers = grown;
    }

    /** Returns the epoch's start for a follower that has not fetched, because it cannot have more. */
    public long offsetOf(int broker) {
        for (Follower follower : followers) {
            if (follower.broker == broker) {
                return follower.offset.get();
            }
        }
        return epochStartOffset;
    }
}
