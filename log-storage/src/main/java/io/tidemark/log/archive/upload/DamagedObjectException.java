package io.tidemark.log.archive.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.ObjectStore;

/** Thrown when an object that a manifest names is missing or corrupt. */
public final class DamagedObjectException extends CorruptLogException {
    private static final long serialVersionUID = 1L;

    private final transient Entry entry;
    private final long fromOffset;
    private final long nextOffset;

    /** {@code how} says whether it is missing or corrupt. */
    public DamagedObjectException(String how, ObjectStore store, Entry entry) {
        this(how, store, entry, entry.baseOffset(), entry.endOffset());
    }

    /** For damage that concerns only some offsets of the object. */
    public DamagedObjectException(String how, ObjectStore store, Entry entry, long fromOffset, long nextOffset) {
        super("an object of the archive is " + how + ": location=" + store.location() + ", key=" + entry.key()
                + ", fromOffset=" + fromOffset + ", nextOffset=" + nextOffset
                + "; put it back, read the records before fromOffset and from nextOffset on, or copy them with"
                + " 'tidemark remote restore --salvage' or RemoteLog.onCorruption");
        this.entry = entry;
        this.fromOffset = fromOffset;
        this.nextOffset = nextOffset;
    }

    Entry entry() {
        return entry;
    }

    /** Returns the first offset that cannot be read. */
    public long fromOffset() {
        return fromOffset;
    }

    /** Returns the offset after the damage. */
    public long nextOffset() {
        return nextOffset;
    }
}
