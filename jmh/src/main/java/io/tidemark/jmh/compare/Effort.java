package io.tidemark.jmh.compare;

import java.time.Duration;

/** How many samples the comparison takes. In a round, each of the sources that take turns yields one sample. */
enum Effort {
    QUICK(1, 1),
    BRIEF(2, 3),
    FULL(3, 5);

    /** Once the rounds have taken this long, their minimum is enough. */
    private static final Duration ENOUGH = Duration.ofSeconds(50);

    private final int roundsMin;
    private final int roundsMax;

    Effort(int roundsMin, int roundsMax) {
        this.roundsMin = roundsMin;
        this.roundsMax = roundsMax;
    }

    /** Returns how long a cluster may take to become steady under one load. */
    Duration warmupMax() {
        return Duration.ofSeconds(this == FULL ? 90 : 45);
    }

    /** Returns the number of rounds for a row that the README repeats. */
    int readmeRounds() {
        return Math.min(roundsMax, FULL.roundsMin);
    }

    boolean needsRound(int finished, long elapsedNs) {
        return finished < (elapsedNs < ENOUGH.toNanos() ? roundsMax : roundsMin);
    }
}
