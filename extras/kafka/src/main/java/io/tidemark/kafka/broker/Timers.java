package io.tidemark.kafka.broker;

import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.NanoClock;

/** The listener's scheduled tasks. */
public final class Timers {
    private final NanoClock clock;
    private final TreeSet<Timer> pending = new TreeSet<>();
    private long count;

    public Timers(NanoClock clock) {
        this.clock = clock;
    }

    /** The timer is in {@code owned} until it runs or is cancelled. */
    public Timer schedule(long delayMs, Set<Timer> owned, Runnable task) {
        long delayNs = TimeUnit.MILLISECONDS.toNanos(Math.max(0, Math.min(delayMs, Integer.MAX_VALUE)));
        Timer timer = new Timer(clock.nanoTime() + delayNs, count++, owned, task);
        pending.add(timer);
        owned.add(timer);
        return timer;
    }

    public long nanosUntilNext() {
        return pending.isEmpty() ? Long.MAX_VALUE : pending.first().dueNs - clock.nanoTime();
    }

    public int runDue() {
        int ran = 0;
        long nowNs = clock.nanoTime();
        for (; !pending.isEmpty() && pending.first().dueNs - nowNs < 0; ran++) {
            Timer timer = pending.first();
            timer.cancel();
            timer.task.run();
        }
        return ran;
    }

    /** A task that runs once. */
    public final class Timer implements Comparable<Timer> {
        private final long dueNs;
        private final long number;
        private final Set<Timer> owned;
        private final Runnable task;

        private Timer(long dueNs, long number, Set<Timer> owned, Runnable task) {
            this.dueNs = dueNs;
            this.number = number;
            this.owned = owned;
            this.task = task;
        }

        public void cancel() {
            pending.remove(this);
            owned.remove(this);
        }

        @Override
        public int compareTo(Timer other) {
            return Long.signum(dueNs == other.dueNs ? number - other.number : dueNs - other.dueNs);
        }
    }
}
