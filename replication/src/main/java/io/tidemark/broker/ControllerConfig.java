package io.tidemark.broker;

import java.time.Duration;

/**
 * How a broker decides while it is the controller. All brokers of a cluster should have the same. Immutable.
 *
 * @param autoLeaderRebalance whether leadership goes back to preferred leaders by itself; true unless set
 * @param leaderImbalancePercent how many of the partitions that prefer a broker others may lead before it gets them
 *     back, 0 to 100 percent; 10 unless set
 * @param leaderRebalanceInterval time between two looks at the balance, 1 s to 1 day; 60 s unless set. A partition
 *     moves at most once in it, and a broker gets nothing back before it has been there for one interval
 * @param leaderElectionWaitTime how long a partition without anybody who has everything waits for such a replica,
 *     before one that may lack records leads, 0 to 1 hour; 10 s unless set. Only for topics with
 *     {@code unclean.leader.election.enable}
 */
public record ControllerConfig(
        boolean autoLeaderRebalance,
        int leaderImbalancePercent,
        Duration leaderRebalanceInterval,
        Duration leaderElectionWaitTime) {
    /** What is not set otherwise. */
    public static final ControllerConfig DEFAULT =
            new ControllerConfig(true, 10, Duration.ofSeconds(60), Duration.ofSeconds(10));

    private static final int PERCENT_MAX = 100;

    /**
     * The same, but for the balance.
     *
     * @param isOn whether leadership goes back by itself
     * @return a copy
     */
    public ControllerConfig withAutoLeaderRebalance(boolean isOn) {
        return new ControllerConfig(isOn, leaderImbalancePercent, leaderRebalanceInterval, leaderElectionWaitTime);
    }

    /**
     * The same, but for the allowed imbalance.
     *
     * @param percent 0 to 100
     * @return a copy
     */
    public ControllerConfig withLeaderImbalancePercent(int percent) {
        return new ControllerConfig(autoLeaderRebalance, percent, leaderRebalanceInterval, leaderElectionWaitTime);
    }

    /**
     * The same, but for the interval.
     *
     * @param interval 1 s to 1 day
     * @return a copy
     */
    public ControllerConfig withLeaderRebalanceInterval(Duration interval) {
        return new ControllerConfig(autoLeaderRebalance, leaderImbalancePercent, interval, leaderElectionWaitTime);
    }

    /**
     * The same, but for the wait.
     *
     * @param wait 0 to 1 hour
     * @return a copy
     */
    public ControllerConfig withLeaderElectionWaitTime(Duration wait) {
        return new ControllerConfig(autoLeaderRebalance, leaderImbalancePercent, leaderRebalanceInterval, wait);
    }

    /**
     * Adds what is out of its range.
     *
     * @param problems list to add to
     */
    void check(ConfigProblems problems) {
        problems.checkRange("leaderImbalancePercent", leaderImbalancePercent, 0, PERCENT_MAX);
        problems.checkDuration(
                "leaderRebalanceInterval", leaderRebalanceInterval, Duration.ofSeconds(1), Duration.ofDays(1));
        problems.checkDuration("leaderElectionWaitTime", leaderElectionWaitTime, Duration.ZERO, Duration.ofHours(1));
    }
}
