package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.broker.internal.ConfigProblems;
import java.time.Duration;

/**
 * Immutable settings that apply while a broker is the controller. Use the same values on all brokers.
 *
 * @param autoLeaderRebalance whether leadership returns to preferred leaders automatically; default true
 * @param leaderImbalancePercent the share of a broker's preferred partitions that other brokers may lead before a
 *     rebalance, 0 to 100; default 10
 * @param leaderRebalanceInterval the time between balance checks, 1 s to 1 day; default 60 s. A partition moves at most
 *     once per interval, and only to a broker that has been registered for a full interval
 * @param leaderElectionWaitTime how long to wait for a replica with all committed records before an unclean election, 0
 *     to 1 h; default 10 s. Applies to topics with {@code unclean.leader.election.enable}. With
 *     {@code recovery.quorum=majority}, it is also how long a majority waits for the remaining replicas
 */
public record ControllerConfig(
        boolean autoLeaderRebalance,
        int leaderImbalancePercent,
        Duration leaderRebalanceInterval,
        Duration leaderElectionWaitTime) {
    /** The default settings. */
    public static final ControllerConfig DEFAULT =
            new ControllerConfig(true, 10, Duration.ofSeconds(60), Duration.ofSeconds(10));

    /** Returns a copy with automatic leader rebalancing enabled or disabled. */
    public ControllerConfig withAutoLeaderRebalance(boolean isOn) {
        return new ControllerConfig(isOn, leaderImbalancePercent, leaderRebalanceInterval, leaderElectionWaitTime);
    }

    /** Returns a copy with the given imbalance threshold, 0 to 100 percent. */
    public ControllerConfig withLeaderImbalancePercent(int percent) {
        return new ControllerConfig(autoLeaderRebalance, percent, leaderRebalanceInterval, leaderElectionWaitTime);
    }

    /** Returns a copy with the given rebalance interval, 1 s to 1 day. */
    public ControllerConfig withLeaderRebalanceInterval(Duration interval) {
        return new ControllerConfig(autoLeaderRebalance, leaderImbalancePercent, interval, leaderElectionWaitTime);
    }

    /** Returns a copy with the given wait before an unclean election, 0 to 1 h. */
    public ControllerConfig withLeaderElectionWaitTime(Duration wait) {
        return new ControllerConfig(autoLeaderRebalance, leaderImbalancePercent, leaderRebalanceInterval, wait);
    }

    void check(ConfigProblems problems) {
        problems.checkRange("leaderImbalancePercent", leaderImbalancePercent, BrokerSetting.LEADER_IMBALANCE_PERCENT);
        problems.checkRange(
                "leaderRebalanceInterval", leaderRebalanceInterval, BrokerSetting.LEADER_REBALANCE_INTERVAL);
        problems.checkRange("leaderElectionWaitTime", leaderElectionWaitTime, BrokerSetting.LEADER_ELECTION_WAIT_TIME);
    }
}
