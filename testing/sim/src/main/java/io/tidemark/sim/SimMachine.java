package io.tidemark.sim;

/** A simulated machine: a host name, clocks, and a kernel that outlives its processes. */
final class SimMachine {
    final String host;

    /** How long an fsync takes; see {@link SlowDisks}. */
    long fsyncNs;

    /** A machine without power does not even refuse connections. */
    boolean powered = true;
    /** The factor by which its agents' steps are delayed. */
    int slowness = 1;

    long wallClockOffsetMs;

    private final double usualRate;
    private double clockRate;
    /** The simulated time of the last rate change. */
    private long ratedNs = SimScheduler.START_NS;

    private long shownNs = SimScheduler.START_NS;

    SimMachine(String host) {
        this(host, 1);
    }

    SimMachine(String host, double clockRate) {
        this.host = host;
        this.usualRate = clockRate;
        this.clockRate = clockRate;
    }

    long clockNs(long nowNs) {
        return clockRate == 1 ? shownNs + nowNs - ratedNs : shownNs + (long) ((nowNs - ratedNs) * clockRate);
    }

    /** Sets the monotonic clock's rate, relative to its normal rate. */
    void rateClock(double factor, long nowNs) {
        shownNs = clockNs(nowNs);
        ratedNs = nowNs;
        clockRate = usualRate * factor;
    }
}
