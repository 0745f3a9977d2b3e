package io.tidemark.client.internal.consumer;

import io.tidemark.client.internal.agent.BrokerConnection;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.SafeDeque;
import java.util.ArrayDeque;

/**
 * The memory that one consumer has set aside for reads in flight. A reservation expires, and its connection gets no
 * other until the read has ended, so that a silent broker cannot hold the memory that reads from others need. Client
 * thread only.
 */
final class ReadReservations {
    private static final long EXPIRY_NS = 500_000_000L;

    private final PrefetchShare share;
    private final ArrayDeque<Reservation> expiring = new SafeDeque<>();

    ReadReservations(PrefetchShare share) {
        this.share = share;
    }

    Reservation add(long bytes, BrokerConnection connection, boolean expires, long nowNs) {
        final Reservation reservation = new Reservation(bytes, connection, Deadlines.after(nowNs, EXPIRY_NS));
        if (expires) {
            expiring.addLast(reservation);
        }
        share.add(bytes);
        return reservation;
    }

    void expire(long nowNs) {
        while (!expiring.isEmpty()
                && (expiring.getFirst().bytes == 0 || Deadlines.passed(nowNs, expiring.getFirst().expiresAtNs))) {
            expiring.removeFirst().expire();
        }
    }

    void releaseAll() {
        while (!expiring.isEmpty()) {
            expiring.removeFirst().end();
        }
    }

    /** The memory for one reply. */
    final class Reservation {
        private final BrokerConnection connection;
        private final long expiresAtNs;
        private long bytes;
        private boolean isLate;

        private Reservation(long bytes, BrokerConnection connection, long expiresAtNs) {
            this.bytes = bytes;
            this.connection = connection;
            this.expiresAtNs = expiresAtNs;
        }

        private void expire() {
            if (end() > 0) {
                isLate = true;
                connection.addLateReads(1);
            }
        }

        /** Releases the memory and returns its size, which is 0 after the expiry. */
        long end() {
            if (isLate) {
                isLate = false;
                connection.addLateReads(-1);
            }
            final long released = bytes;
            bytes = 0;
            share.add(-released);
            return released;
        }
    }
}
