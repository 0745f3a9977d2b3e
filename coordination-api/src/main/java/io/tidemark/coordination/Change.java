package io.tidemark.coordination;

/** A change to one key, delivered by a {@link Watch}. */
public sealed interface Change {
    /** Returns the key that changed. */
    Key key();

    /** Returns the revision of the change. Revisions never decrease for a given key. */
    long revision();

    /**
     * A key was created or updated. Intermediate values may have been skipped.
     *
     * @param entry the latest known state
     */
    record Put(Entry entry) implements Change {
        @Override
        public Key key() {
            return entry.key();
        }

        @Override
        public long revision() {
            return entry.version().modRevision();
        }
    }

    /**
     * A key was deleted.
     *
     * @param key the key
     * @param revision a revision at which the key was absent, higher than that of any state delivered earlier
     */
    record Deleted(Key key, long revision) implements Change {}
}
