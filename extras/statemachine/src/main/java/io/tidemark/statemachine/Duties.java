package io.tidemark.statemachine;

import io.tidemark.log.thread.Runner;
import io.tidemark.statemachine.core.Election;
import io.tidemark.statemachine.core.Lease;
import io.tidemark.statemachine.core.Records;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes part in the election, and calls the machine's leadership methods on a thread of their own. */
final class Duties<C, R> {
    private static final Logger LOG = LoggerFactory.getLogger(Duties.class);

    final Runner runner;
    final Thread thread;
    private final HostContext host;
    private final Runnable begin = this::begin;
    private final Runnable resign = this::resign;
    /** Duties thread only. */
    private @Nullable ActiveTerm current;

    private long currentTerm;
    private final StateMachine<C, R> machine;
    private final BooleanSupplier isInMachine;
    private final BiFunction<Long, C, CompletableFuture<R>> submitInTerm;

    // Guarded by the monitor.
    private final Election election;
    private boolean running;
    private boolean closed;

    Duties(
            HostContext host,
            StateMachine<C, R> machine,
            BooleanSupplier isInMachine,
            BiFunction<Long, C, CompletableFuture<R>> submitInTerm,
            Runnable onEnded) {
        this.host = host;
        this.machine = machine;
        this.isInMachine = isInMachine;
        this.submitInTerm = submitInTerm;
        this.election = new Election(host.id, host.settings.leaderTimeout().toNanos(), System.nanoTime());
        election.mayLead(host.settings.mayLead());
        this.runner = host.settings.runner("duties");
        this.thread = runner.newThread(this::run, onEnded);
    }

    synchronized void onLease(Lease lease) {
        election.observe(lease, System.nanoTime());
        notifyAll();
    }

    /** Claims or renews the lease when that is due, and wakes the thread if its term has run out. */
    void tick() {
        final byte[] record;
        synchronized (this) {
            record = closed ? null : election.poll(System.nanoTime(), host.ready && !running);
            if (running && !isLeader()) {
                notifyAll();
            }
        }
        if (record != null) {
            host.tryAppend(record, (position, failure) -> {
                if (position != null) {
                    onStored(record);
                }
            });
        }
    }

    /** A slow leader stays, but not one that a query or callback blocks, or that is behind by the timeout of a call. */
    private synchronized void onStored(byte[] record) {
        final long nowNs = System.nanoTime();
        if (isInMachine.getAsBoolean()
                || host.hasProgressed(host.settings.leaderTimeout().toNanos() / 2, nowNs)) {
            election.onStored(record, host.settings.timeout().toNanos(), nowNs);
        }
    }

    synchronized void mayLead(boolean value) {
        election.mayLead(value);
        notifyAll();
    }

    synchronized void giveWay(boolean value) {
        election.giveWay(value);
        notifyAll();
    }

    boolean isLeader() {
        return activeTerm() != Records.NO_TERM;
    }

    synchronized void close() {
        closed = true;
        notifyAll();
    }

    private synchronized long activeTerm() {
        return closed ? Records.NO_TERM : election.activeTerm(System.nanoTime());
    }

    private void run() {
        for (long term = awaitChange(Records.NO_TERM); term != Records.NO_TERM; term = awaitChange(Records.NO_TERM)) {
            currentTerm = term;
            while (!runner.attempt(begin)) {
                // The attempt has paused.
            }
            try {
                machine.onLeadership(Objects.requireNonNull(current));
            } catch (Throwable e) {
                abandon(term);
                log(true, term, e);
            }
            try {
                awaitChange(term);
            } finally {
                stopLeading(term);
            }
            // Without it, the other hosts wait for their timeout.
            runner.attempt(resign);
        }
        if (host.ready) {
            host.tryAppend(Records.departure(host.id));
        }
    }

    private void begin() {
        current = new ActiveTerm(currentTerm);
        LOG.info("state machine {} leads: term={}", host.settings.name(), currentTerm);
    }

    private void stopLeading(long term) {
        try {
            machine.onLeadershipLost();
        } catch (Throwable e) {
            log(false, term, e);
        }
    }

    private void resign() {
        host.tryAppend(Records.resignation(currentTerm));
        LOG.info("state machine {} stops leading: term={}", host.settings.name(), currentTerm);
    }

    private void log(boolean isStart, long term, Throwable failure) {
        try {
            if (isStart) {
                LOG.error(
                        "state machine {} gives up term {}: onLeadership failed", host.settings.name(), term, failure);
            } else {
                LOG.error("state machine {}: onLeadershipLost failed: term={}", host.settings.name(), term, failure);
            }
        } catch (OutOfMemoryError e) {
            // Ending the term matters more than the message.
        }
    }

    private synchronized void abandon(long term) {
        if (activeTerm() == term) {
            election.abandon(term, System.nanoTime());
            notifyAll();
        }
    }

    private synchronized long awaitChange(long term) {
        running = term != Records.NO_TERM;
        long active = activeTerm();
        while (active == term && !closed) {
            try {
                wait();
            } catch (InterruptedException e) {
                LOG.debug("state machine {} ignores an interrupt of its duties thread", host.settings.name(), e);
            }
            active = activeTerm();
        }
        running = true;
        return active;
    }

    private final class ActiveTerm implements Term<C, R> {
        private final long token;

        ActiveTerm(long token) {
            this.token = token;
        }

        @Override
        public long token() {
            return token;
        }

        @Override
        public boolean isActive() {
            return activeTerm() == token;
        }

        @Override
        public CompletableFuture<R> submit(C command) {
            return submitInTerm.apply(token, command);
        }

        @Override
        public void resign() {
            abandon(token);
        }

        @Override
        public String toString() {
            return "Term[name=" + host.settings.name() + ", token=" + token + "]";
        }
    }
}
