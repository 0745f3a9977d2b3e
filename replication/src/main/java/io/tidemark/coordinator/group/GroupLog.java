package io.tidemark.coordinator.group;

import io.tidemark.wire.GroupReply;
import io.tidemark.wire.TransactionRef;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The partition in which a coordinator stores its groups. */
public interface GroupLog {
    /** A record; a null value is a tombstone. */
    @SuppressWarnings("ArrayRecordComponent")
    record Entry(byte[] key, byte @Nullable [] value) {}

    /** The number of leading entries that were appended, and the reply for the client. */
    record Result(int appended, GroupReply reply) {}

    /** Appends to the leader's log, without waiting for replication. */
    default Result append(List<Entry> entries) {
        return append(entries, TransactionRef.NONE);
    }

    /** Appends as part of a transaction, unless that is {@link TransactionRef#NONE}. Fails if it has ended. */
    Result append(List<Entry> entries, TransactionRef transaction);
}
