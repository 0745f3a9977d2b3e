package io.tidemark.coordination;

/** An optional guarantee that a back end provides beyond the common contract. */
public enum Capability {
    /** A version never matches again after its key is deleted and recreated. */
    STRICT_CAS,
    /** {@link Coordination#list} returns a consistent snapshot. */
    ATOMIC_LIST,
    /** A watch delivers all changes of one transaction in one call of {@link WatchListener#onChanges}. */
    ATOMIC_WATCH,
    /** A watch delivers every revision of a key, unless a gap requires a new snapshot. */
    ALL_REVISIONS
}
