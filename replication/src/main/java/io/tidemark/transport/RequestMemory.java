package io.tidemark.transport;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A broker-wide memory budget for partly received requests. Thread-safe.
 *
 * <p>Half is shared: connections buffer first and report it afterwards. The other half is reserved for whole requests,
 * in order of arrival. A request with a reservation needs nothing more to complete, so waiting cannot deadlock. One
 * that is larger than this half is admitted alone.
 */
public final class RequestMemory {
    private final long halfBytes;
    private final AtomicLong sharedBytes = new AtomicLong();
    private final Set<Reservation> waiting = new LinkedHashSet<>();
    private long reservedBytes;
    private long delays;

    public RequestMemory(long bytesMax) {
        halfBytes = bytesMax / 2;
    }

    /** Records a change in the bytes buffered without a reservation. */
    public void addShared(long bytes) {
        sharedBytes.addAndGet(bytes);
    }

    /** Returns whether all but small requests need a reservation. */
    public boolean isSharedFull() {
        return sharedBytes.get() >= halfBytes;
    }

    /** Returns whether connections may keep unused buffer space for later requests. */
    boolean allowsSpareBuffers() {
        return sharedBytes.get() < halfBytes / 2;
    }

    /**
     * Reserves memory, now or later.
     *
     * @param onGranted called on any thread if the reservation had to wait; must not block
     */
    public synchronized Reservation reserve(int bytes, Runnable onGranted) {
        final Reservation reservation = new Reservation(bytes, onGranted);
        if (!waiting.isEmpty() || !tryGrant(reservation)) {
            waiting.add(reservation);
            delays++;
        }
        return reservation;
    }

    /** Releases a granted reservation or cancels a waiting one. */
    public synchronized void release(Reservation reservation) {
        if (reservation.granted) {
            reservation.granted = false;
            reservedBytes -= reservation.bytes;
        }
        waiting.remove(reservation);
        while (!waiting.isEmpty()) {
            final Reservation first = waiting.iterator().next();
            if (!tryGrant(first)) {
                return;
            }
            waiting.remove(first);
            first.onGranted.run();
        }
    }

    private boolean tryGrant(Reservation reservation) {
        if (reservedBytes > 0 && reservedBytes + reservation.bytes > halfBytes) {
            return false;
        }
        reservedBytes += reservation.bytes;
        reservation.granted = true;
        return true;
    }

    synchronized int waitingCount() {
        return waiting.size();
    }

    public long limitBytes() {
        return 2 * halfBytes;
    }

    /** Returns the number of requests that had to wait. */
    public synchronized long delays() {
        return delays;
    }

    public synchronized long usedBytes() {
        return reservedBytes + sharedBytes.get();
    }

    /** The memory for one request. */
    public static final class Reservation {
        private final int bytes;
        private final Runnable onGranted;
        private volatile boolean granted;

        private Reservation(int bytes, Runnable onGranted) {
            this.bytes = bytes;
            this.onGranted = onGranted;
        }

        public boolean isGranted() {
            return granted;
        }
    }
}
