package io.tidemark.log.archive.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.Advised;

/** Thrown when an object that a manifest names is missing or corrupt. */
public final class DamagedObjectException extends CorruptLogException implements Advised {
    private static final long serialVersionUID = 1L;

    private final String how;
    private final String location;
    private final transient Entry entry;
    private final long fromOffset;
    private final long nextOffset;

    /** {@code how} says whether it is missing or corrupt. */
    public DamagedObjectException(String how, ObjectStore store, Entry entry) {
        this(how, store, entry, entry.baseOffset(), entry.endOffset());
    }

    /** For damage that concerns only some offsets of the object. */
    public DamagedObjectException(String how, ObjectStore store, Entry entry, long fromOffset, long nextOffset) {
        super(problemOf(how, store.location(), entry, fromOffset, nextOffset)
                + "; put it back, read the records before fromOffset and from nextOffset on, or copy them with"
                + " 'tidemark remote restore --salvage' or RemoteLog.onCorruption");
        this.how = how;
        this.location = store.location();
        this.entry = entry;
        this.fromOffset = fromOffset;
        this.nextOffset = nextOffset;
    }

    private static String problemOf(String how, String location, Entry entry, long fromOffset, long nextOffset) {
        return "an object of the archive is " + how + ": location=" + location + ", key=" + entry.key()
                + ", fromOffset=" + fromOffset + ", nextOffset=" + nextOffset;
    }

    @Override
    public String problem() {
        return problemOf(how, location, entry, fromOffset, nextOffset);
    }

    /** Returns whether the object is missing or corrupt, in words. */
    public String how() {
        return how;
    }

    /** Returns the location of the archive. */
    public String location() {
        return location;
    }

    /** Returns the object or the page. */
    public Entry entry() {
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
