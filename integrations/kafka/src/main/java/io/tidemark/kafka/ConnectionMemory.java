package io.tidemark.kafka;

import io.tidemark.transport.RequestMemory;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Charges the listener's connections to the broker's memory budget.
 *
 * <p>The lanes free queued requests by themselves, so back pressure is enough for those. A client decides how long its
 * long polls and unread replies are retained, so above a limit the connection that retains the most is closed.
 */
final class ConnectionMemory {
    private final RequestMemory budget;
    private final long retainedBytesMax;
    private final Set<Account> accounts = new HashSet<>();
    private long totalRetainedBytes;

    ConnectionMemory(RequestMemory budget, long retainedBytesMax) {
        this.budget = budget;
        this.retainedBytesMax = retainedBytesMax;
    }

    Account open(Runnable evict) {
        Account account = new Account(evict);
        accounts.add(account);
        return account;
    }

    /** The largest account is not counted, so that one reply of any size can be sent. */
    private void evictIfFull() {
        while (totalRetainedBytes > retainedBytesMax) {
            Account largest = Collections.max(accounts, Comparator.comparingLong(account -> account.retainedBytes));
            if (totalRetainedBytes - largest.retainedBytes <= retainedBytesMax) {
                return;
            }
            largest.close();
            largest.evict.run();
        }
    }

    /** The share of one connection. */
    final class Account {
        private final Runnable evict;
        private RequestMemory.@Nullable Reservation reservation;
        private long retainedBytes;
        private long queuedBytes;
        private boolean isClosed;

        private Account(Runnable evict) {
            this.evict = evict;
        }

        /** Keeps a request's reservation until nothing is queued, which makes other large requests wait. */
        void keep(RequestMemory.@Nullable Reservation taken) {
            if (taken != null) {
                releaseReservation();
                reservation = taken;
            }
        }

        void update(long retained, long queued) {
            if (isClosed || queued == 0) {
                releaseReservation();
            }
            if (isClosed) {
                return;
            }
            long growth = retained - retainedBytes;
            budget.addShared(growth + queued - queuedBytes);
            totalRetainedBytes += growth;
            retainedBytes = retained;
            queuedBytes = queued;
            if (growth > 0) {
                evictIfFull();
            }
        }

        /** Returns whether the connection must finish its requests before it reads more. */
        boolean isShort() {
            return reservation != null || budget.isSharedFull();
        }

        private void releaseReservation() {
            if (reservation != null) {
                budget.release(reservation);
                reservation = null;
            }
        }

        void close() {
            update(0, 0);
            isClosed = true;
            accounts.remove(this);
        }
    }
}
