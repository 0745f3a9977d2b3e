package io.tidemark.log.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.ObjectStore;

/** Thrown when an object that a manifest names is missing or corrupt. */
public final class DamagedObjectException extends CorruptLogException {
    private static final long serialVersionUID = 1L;

    private final long nextOffset;

    /** {@code how} is "missing" or "corrupt". */
    public DamagedObjectException(String how, ObjectStore store, Entry entry) {
        super("an object of the archive is " + how + ": location=" + store.location() + ", key=" + entry.key()
                + ", fromOffset=" + entry.baseOffset() + ", nextOffset=" + entry.endOffset()
                + "; put it back from a backup of the store, or continue at the next offset");
        nextOffset = entry.endOffset();
    }

    /** Returns the offset after the object. */
    public long nextOffset() {
        return nextOffset;
    }
}
