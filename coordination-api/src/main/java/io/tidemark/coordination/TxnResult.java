package io.tidemark.coordination;

import java.util.List;

/** The result of a transaction: committed, or rejected because of a conflict. */
public sealed interface TxnResult {
    /** The reason for a conflict. */
    enum Kind {
        /** The key to create holds a value already. */
        EXISTS,
        /** The key to update, delete or check holds no value. */
        ABSENT,
        /** The key's version differs from the expected one. */
        VERSION,
        /** The key to create has keys below it, or a key above it holds a value. */
        NOT_A_LEAF
    }

    /** Returns whether the transaction was applied. */
    default boolean isCommitted() {
        return this instanceof Committed;
    }

    /**
     * All operations were applied.
     *
     * @param revision the revision of the store that this transaction made; for one that only checks, a revision at
     *     which all checks held
     * @param versions one version for each operation, in order: the new one of a create or update, the expected one
     *     of a delete or check; copied
     */
    record Committed(long revision, List<Version> versions) implements TxnResult {
        /** Copies the versions. */
        public Committed {
            versions = List.copyOf(versions);
        }
    }

    /**
     * A condition failed and nothing was applied. Conflicts are expected, so they are not exceptions.
     *
     * @param opIndex index of the first operation whose condition did not hold
     * @param kind why it did not
     */
    record Conflict(int opIndex, Kind kind) implements TxnResult {}
}
