package io.tidemark.jmh.compare;

import java.time.Duration;

/** How many samples the comparison takes. In a round, each of the sources that take turns yields one sample. */
enum Effort {
    QUICK(1, 1),
    /** Starts each cluster only once, even for the rows that the README repeats. */
    SHORT(3, 3),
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
        return Duration.ofSeconds(
                switch (this) {
                    case SHORT -> 25;
                    case QUICK, BRIEF -> 45;
                    case FULL -> 90;
                });
    }

    /** Returns the number of rounds with new clusters for a row that the README repeats. */
    int readmeRounds() {
        return this == QUICK || this == SHORT ? 1 : FULL.roundsMin;
    }

    boolean needsRound(int finished, long elapsedNs) {
        return finished < (elapsedNs < ENOUGH.toNanos() ? roundsMax : roundsMin);
    }
}
