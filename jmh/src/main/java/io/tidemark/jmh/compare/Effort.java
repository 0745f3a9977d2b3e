package io.tidemark.jmh.compare;

/** How long the comparison runs. */
enum Effort {
    QUICK(1),
    FULL(5);

    /** The samples of each source. */
    final int rounds;

    Effort(int rounds) {
        this.rounds = rounds;
    }
}
