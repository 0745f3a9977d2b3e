package io.tidemark.jmh.compare;

import java.time.Duration;

/** How long the comparison runs. */
enum Effort {
    QUICK(1, 1, 3, Duration.ofMillis(1200)),
    FULL(3, 3, 9, Duration.ofSeconds(3));

    final int forks;
    /** Multiplies JMH iterations and the warm-up of clusters. */
    final int scale;

    final int rounds;
    final Duration sampleTime;

    Effort(int forks, int scale, int rounds, Duration sampleTime) {
        this.forks = forks;
        this.scale = scale;
        this.rounds = rounds;
        this.sampleTime = sampleTime;
    }
}
