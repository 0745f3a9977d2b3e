package io.tidemark.log.runtime;

import java.util.ArrayList;
import java.util.List;

/**
 * Grants turns at compaction in the order of asking, which bounds the key maps of a process. A disk has one turn at a
 * time and the process two, so that one stalled disk cannot hold them all. Thread-safe.
 */
public final class Turns {
    private static final int GRANTED_MAX = 2;

    /** Those that have or want a turn, oldest first. */
    private final List<Ticket> tickets = new ArrayList<>();

    /** The disks that have a turn. Sized, so that passing a turn on allocates nothing. */
    private final List<Object> disks = new ArrayList<>(GRANTED_MAX);

    /** Returns a ticket that calls back, under the lock, when its turn comes. */
    public Ticket newTicket(Object disk, Runnable onGranted) {
        return new Ticket(disk, onGranted);
    }

    private void grant() {
        for (int i = 0; i < tickets.size() && disks.size() < GRANTED_MAX; i++) {
            final Ticket ticket = tickets.get(i);
            if (!disks.contains(ticket.disk)) {
                disks.add(ticket.disk);
                ticket.isGranted = true;
                ticket.onGranted.run();
            }
        }
    }

    /** One claim to a turn at a time. Reusable. */
    public final class Ticket {
        private final Object disk;
        private final Runnable onGranted;
        private volatile boolean isGranted;
        private volatile boolean isQueued;

        private Ticket(Object disk, Runnable onGranted) {
            this.disk = disk;
            this.onGranted = onGranted;
        }

        public boolean isGranted() {
            return isGranted;
        }

        /** Asks for a turn, unless it has asked already, and returns whether it has it. */
        public boolean ask() {
            synchronized (Turns.this) {
                if (!isQueued) {
                    tickets.add(this);
                    isQueued = true;
                    grant();
                }
                return isGranted;
            }
        }

        /** Ends the turn, or the wait for it. */
        public void release() {
            if (isQueued) {
                synchronized (Turns.this) {
                    if (isGranted) {
                        disks.remove(disk);
                    }
                    tickets.remove(this);
                    isQueued = false;
                    isGranted = false;
                    grant();
                }
            }
        }
    }
}
