package io.tidemark.sim;

import java.util.SplittableRandom;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/** The state that a simulation shares: time, randomness, the trace and the current agent. */
final class SimWorld {
    private static final long STEP_MIN_NS = 500;
    private static final long EPOCH_START_MS = 1_700_000_000_000L;

    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final SplittableRandom versions;
    private final SplittableRandom pages;
    private final boolean hasColdPages;
    private final TraceHash trace;
    private final Parameters parameters;
    private SimProcess.@Nullable SimAgent running;
    private long wakeUps;

    SimWorld(long seed, Parameters parameters, boolean traces) {
        scheduler = new SimScheduler(seed ^ 0x5eed0001L);
        random = new SplittableRandom(seed ^ 0x5eed0002L);
        versions = new SplittableRandom(seed ^ 0x5eed000fL);
        pages = new SplittableRandom(seed ^ 0x5eedc01dL);
        hasColdPages = pages.nextBoolean();
        trace = new TraceHash(scheduler, traces);
        this.parameters = parameters;
    }

    SimScheduler scheduler() {
        return scheduler;
    }

    /** Returns the random stream for the run itself. Fault plans have their own. */
    SplittableRandom random() {
        return random;
    }

    /** Returns the random stream for simulating later versions. */
    SplittableRandom versions() {
        return versions;
    }

    /** Returns the random stream for the page cache and its loaders. */
    SplittableRandom pages() {
        return pages;
    }

    /** Returns whether pages are evicted at random, and loaded by an agent of their own. */
    boolean hasColdPages() {
        return hasColdPages;
    }

    TraceHash trace() {
        return trace;
    }

    Parameters parameters() {
        return parameters;
    }

    NanoClock nanoClock(SimMachine machine) {
        return () -> machine.clockNs(scheduler.nowNs());
    }

    EpochClock epochClock(SimMachine machine) {
        return () -> EPOCH_START_MS + scheduler.elapsedNs() / 1_000_000L + machine.wallClockOffsetMs;
    }

    long stepDelayNs(SimMachine machine) {
        return (STEP_MIN_NS + random.nextLong(parameters.stepMaxNs())) * machine.slowness;
    }

    /** Returns how often a parked agent ran again, because it was woken or its timeout had passed. */
    long wakeUps() {
        return wakeUps;
    }

    void countWakeUp() {
        wakeUps++;
    }

    SimProcess.@Nullable SimAgent running() {
        return running;
    }

    /** Sets the current agent and returns the previous one. */
    SimProcess.@Nullable SimAgent enter(SimProcess.@Nullable SimAgent agent) {
        SimProcess.SimAgent before = running;
        running = agent;
        return before;
    }
}
