package io.tidemark.sim;

/**
 * A machine: it has a name on the network, a kernel that answers for dead processes, and power. Processes come and go
 * on it.
 */
final class SimMachine {
    final String host;
    /** Whether the kernel runs; without it nobody refuses a connection. */
    boolean powered = true;
    /** Steps of this machine's agents take so many times longer. */
    int slowness = 1;
    /** Difference of this machine's wall clock from the true one, in milliseconds. */
    long wallClockOffsetMs;

    private final double usualRate;
    private double clockRate;
    /** The true time at which the clock got its rate, and what it showed then. */
    private long ratedNs = SimScheduler.START_NS;

    private long shownNs = SimScheduler.START_NS;

    SimMachine(String host) {
        this(host, 1);
    }

    /** With a monotonic clock that goes so fast, against the true one. */
    SimMachine(String host, double clockRate) {
        this.host = host;
        this.usualRate = clockRate;
        this.clockRate = clockRate;
    }

    /** What this machine's monotonic clock shows. */
    long clockNs(long nowNs) {
        return clockRate == 1 ? shownNs + nowNs - ratedNs : shownNs + (long) ((nowNs - ratedNs) * clockRate);
    }

    /** From now on its monotonic clock goes so many times as fast as usual. */
    void rateClock(double factor, long nowNs) {
        shownNs = clockNs(nowNs);
        ratedNs = nowNs;
        clockRate = usualRate * factor;
    }
}
