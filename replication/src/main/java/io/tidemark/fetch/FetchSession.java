package io.tidemark.fetch;

import io.tidemark.transport.Connection;
import java.util.ArrayDeque;

/** The leader's state for one follower connection: its partitions and parked request. Owned by the progress stage. */
public final class FetchSession {
    final Connection connection;
    final int broker;
    final long incarnation;
    final PartitionMap<FetchEntry> entries = new PartitionMap<>();
    /** Entries with data or an error, oldest first. */
    final ArrayDeque<FetchEntry> ready = new ArrayDeque<>();
    /** Entries with a new high watermark or log start. */
    final ArrayDeque<FetchEntry> offsetUpdates = new ArrayDeque<>();

    int nextSequence;
    /** Whether a request is parked. */
    boolean waiting;

    boolean closed;
    long correlationId;
    int maxBytes;
    long parkedUntilNs;

    FetchSession(Connection connection, int broker, long incarnation) {
        this.connection = connection;
        this.broker = broker;
        this.incarnation = incarnation;
    }

    public int broker() {
        return broker;
    }

    public long incarnation() {
        return incarnation;
    }

    void makeReady(FetchEntry entry) {
        if (!entry.ready) {
            entry.ready = true;
            ready.addLast(entry);
        }
    }

    void queueOffsetUpdate(FetchEntry entry) {
        if (!entry.offsetUpdateQueued) {
            entry.offsetUpdateQueued = true;
            offsetUpdates.addLast(entry);
        }
    }
}
