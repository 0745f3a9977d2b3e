package io.tidemark.coordination;

/** The consistency level of a read. */
public enum ReadMode {
    /** Sees every write that was acknowledged to any client before the read began; fails without a quorum. */
    LINEARIZABLE,
    /** May be stale, but is monotonic within one client. Cheaper; do not base decisions on it. */
    LOCAL
}
