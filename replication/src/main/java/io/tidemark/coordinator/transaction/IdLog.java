package io.tidemark.coordinator.transaction;

import io.tidemark.coordinator.group.GroupLog;
import java.util.function.ObjLongConsumer;

/** A {@link GroupLog} from which the records of idle transactional ids are read back. Compaction keeps offsets. */
public interface IdLog extends GroupLog {
    /** Returns the offset that the next appended entry gets. */
    long endOffset();

    /** Returns whether a read from the offset would not wait for the disk. Otherwise has it loaded; ask again later. */
    boolean prepareRead(long offset);

    /**
     * Passes on the records from the offset, in at least one batch and about {@code maxBytes}, with their offsets.
     * Leaves out those of transactions. Returns the next offset to read.
     */
    long read(long offset, int maxBytes, ObjLongConsumer<Entry> handler);
}
