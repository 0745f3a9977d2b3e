package io.tidemark.fetch;

import io.tidemark.log.retention.RetentionRules;
import io.tidemark.transport.Connection;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** The leader's state for one follower connection: its partitions and parked request. Owned by the progress stage. */
public final class FetchSession {
    /** The largest batch that a broker may accept; leaves room in a frame for the reply header. */
    private static final int REPLY_BYTES_MAX = 15 << 20;

    /** How far a further partition's first batch may exceed the requested size. The follower's buffer allows for it. */
    private static final int EXCESS_BYTES_MAX = 128 * 1024;

    /** Half of a producer's default batch, so that a partition with full batches is not light. */
    static final int LIGHT_BYTES_MAX = 32 * 1024;

    /** Light partitions enlarge a reply by at most this part, because a slow link may be the reason for its size. */
    private static final int SPARE_PART = 8;

    final Connection connection;
    final int broker;
    final long incarnation;
    final PartitionMap<FetchEntry> entries = new PartitionMap<>();
    /** Entries with data or an error, oldest first. */
    final EntryQueue ready = new EntryQueue(0);
    /** Entries with a new high watermark or log start. */
    final EntryQueue offsetUpdates = new EntryQueue(1);
    /** Entries whose data waits for the {@link ReplicationThrottle}, oldest first. */
    final EntryQueue throttled = new EntryQueue(2);

    /** Entries with a barrier round that the follower has not been sent. */
    final EntryQueue unsentRounds = new EntryQueue(3);

    final ProducerWindow window = new ProducerWindow(this);

    /** The schedule in which {@link #throttledUntilNs} was reserved. */
    ReplicationThrottle.@Nullable Schedule schedule;

    long throttledUntilNs;
    /** Whether the last reply had no room for throttled entries. */
    boolean throttledFirst;

    /** The default retention with which the follower's broker has registered, or null if it is unknown. */
    @Nullable
    RetentionRules defaults;

    int nextSequence;
    /** Whether a request is parked. */
    boolean waiting;

    /** Whether {@link #offsetUpdates} has a high watermark that completes the parked request. */
    boolean hasNewsForReaders;

    boolean closed;
    long correlationId;
    int maxBytes;
    long parkedUntilNs;

    FetchSession(Connection connection, int broker, long incarnation) {
        this.connection = connection;
        this.broker = broker;
        this.incarnation = incarnation;
    }

    void queueOffsetUpdate(FetchEntry entry) {
        hasNewsForReaders |= entry.hasNewsForReaders();
        offsetUpdates.addLast(entry);
    }

    /** Returns the size up to which light partitions may fill a reply of so many bytes. */
    int withSpareRoom(int bytes) {
        return bytes + (int) Math.max(0, Math.min(payloadMax() - bytes, maxBytes / SPARE_PART));
    }

    long payloadMax() {
        return Math.min(REPLY_BYTES_MAX, (long) maxBytes + EXCESS_BYTES_MAX);
    }

    /** Returns when the parked request expires or throttled data may be sent. */
    long replyDueNs() {
        return throttled.isEmpty() ? parkedUntilNs : Math.min(parkedUntilNs, throttledUntilNs);
    }

    /** A queue that contains each entry at most once. */
    static final class EntryQueue {
        private final ArrayDeque<FetchEntry> entries = new ArrayDeque<>();
        private final int bit;

        /** Each queue of a session needs another index. */
        private EntryQueue(int index) {
            bit = 1 << index;
        }

        boolean contains(FetchEntry entry) {
            return (entry.queues & bit) != 0;
        }

        /** An entry that is queued already keeps its place. */
        void addLast(FetchEntry entry) {
            if (!contains(entry)) {
                entries.addLast(entry);
                entry.queues |= bit;
            }
        }

        FetchEntry removeFirst() {
            FetchEntry entry = entries.removeFirst();
            entry.queues &= ~bit;
            return entry;
        }

        /** Undoes {@link #removeFirst}. */
        void putBack(FetchEntry entry) {
            entries.addFirst(entry);
            entry.queues |= bit;
        }

        boolean isEmpty() {
            return entries.isEmpty();
        }

        int size() {
            return entries.size();
        }

        /** The entries must not be used again. */
        void clear() {
            entries.clear();
        }
    }
}
