package io.tidemark.log.store;

import io.tidemark.log.core.Archive;
import io.tidemark.log.core.DurableFutures;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.runtime.Scheduler;
import io.tidemark.log.runtime.Turns;
import io.tidemark.log.segment.DiskReserve;
import io.tidemark.log.segment.RollPolicy;
import io.tidemark.log.state.StoreClock;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Mutex;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the maintenance cycles of a store, on the caller's thread or in the background, until the store is closed.
 * Thread-safe. The store's maintenance lock is held during a cycle, so that a close cannot unlock the directory while
 * one is running.
 */
@SuppressWarnings("try") // A Mutex is only entered and left.
public final class StoreCycles {
    /** What background work uses. {@code disk} identifies the store's disk, and may block. */
    public record Background(
            Scheduler scheduler, Turns turns, Supplier<Object> disk, FailureListeners failureListeners) {}

    private final OpenLogs logs;
    private final StoreMaintenance maintenance;
    private final StoreCleaner cleaner;
    private final StoreMemory memory;
    private final DiskReserve reserve;
    private final SpaceRecovery space;

    private final Background background;
    private final StoreClock clock;
    private final Mutex lock = new Mutex();
    private volatile boolean isClosed;
    private volatile @Nullable StoreAgent agent;

    public StoreCycles(
            OpenLogs logs,
            StoreMaintenance maintenance,
            StoreCleaner cleaner,
            StoreMemory memory,
            DiskReserve reserve,
            Background background) {
        this.logs = logs;
        this.maintenance = maintenance;
        this.cleaner = cleaner;
        this.memory = memory;
        this.reserve = reserve;
        space = new SpaceRecovery(reserve);

        this.background = background;
        clock = maintenance.clock();
    }

    public void requireOpen() {
        if (isClosed) {
            throw new IllegalStateException(
                    "store is closed: directory=" + maintenance.directory() + "; open it again");
        }
    }

    /** Makes later cycles do nothing. Does not wait for the current one. */
    public void close() {
        isClosed = true;
    }

    /** Returns the store's maintenance lock. */
    public Mutex lock() {
        return lock;
    }

    /** Runs one cycle, and returns the number of work items. */
    public int run() {
        try (Mutex unused = lock.enter()) {
            return cycle();
        }
    }

    private int cycle() {
        clock.observe();
        reserve.files().refill();
        final int work = isClosed ? 0 : maintenance.run(logs, memory, clock.nowMs());
        // A listener may have closed the store.
        if (isClosed) {
            return work;
        }
        if (space.run(logs.all(), clock.nowMs())) {
            cleaner.hurry();
        }
        return work + cleaner.run(logs.all(), clock.nowMs());
    }

    /** Lets the runtime's threads run the cycles, beginning with one now. */
    public void runInBackground() {
        final StoreAgent known = agent;
        if (known != null) {
            known.wake();
            return;
        }
        Headroom.requireStack();
        try (Mutex unused = lock.enter()) {
            start().wake();
        }
    }

    private StoreAgent start() {
        requireOpen();
        final StoreAgent known = agent;
        if (known != null) {
            return known;
        }
        final Object disk = background.disk().get();
        final StoreAgent created = new StoreAgent(
                background.scheduler(), disk, logs, maintenance, background.failureListeners(), this::run);
        agent = created;
        cleaner.takeTurns(background.turns().newTicket(disk, created::wake));
        created.start();
        return created;
    }

    /** Ends the background cycles, and waits for the current one unless that could be waiting for the caller. */
    public void stopBackground() {
        final StoreAgent started = agent;
        if (started != null && lock.isHeldByCaller()) {
            started.stopLater();
        } else if (started != null) {
            started.stop();
        }
    }

    public DurableFutures newDurableFutures(OpenLog log) {
        return new DurableFutures(log, background.scheduler(), background.disk().get());
    }

    /** Compacts a log on the calling thread, excluding other maintenance. */
    public void compact(OpenLog log) {
        Headroom.requireStack();
        final Semaphore granted = new Semaphore(0);
        final Turns.Ticket turn = background.turns().newTicket(background.disk().get(), granted::release);
        try {
            // Not under the lock, or the threads of the pass that has the turn could all be waiting for it.
            if (log.owners().context().isStandalone() && !turn.ask()) {
                granted.acquireUninterruptibly();
            }
            try (Mutex unused = lock.enter()) {
                requireOpen();
                clock.observe();
                cleaner.compactNow(log);
            }
        } finally {
            turn.release();
        }
    }

    /** Rolls a large standalone segment, compacts what a shared log has inherited, and uploads what is left. */
    public void beforeClose(OpenLog log) {
        if (log.owners().context().isStandalone()
                && log.owners().status().isUsable()
                && RollPolicy.isDueAtClose(log.view().active().size())) {
            log.tryRoll(true, clock.nowMs());
        }
        if (log.isShared() && log.config().cleanupPolicy().compacts()) {
            try (Mutex unused = lock.enter()) {
                if (log.owners().status().isUsable()) {
                    if (reserve.isLow()) {
                        space.check(logs.all(), clock.nowMs());
                    }
                    cleaner.catchUp(log, clock.nowMs());
                }
            }
        }
        final Archive archive = log.archive();
        if (archive != null) {
            archive.finish();
        }
    }
}
