package io.tidemark.controller;

/**
 * Controller configuration.
 *
 * @param isBalancing whether leadership returns to preferred leaders automatically
 * @param imbalancePercent the share of a broker's preferred partitions that others may lead before a rebalance
 * @param balanceIntervalNs the time between balance checks
 * @param electionWaitNs how long an automatic unclean election waits for an ISR or ELR member to return
 */
public record ControllerSettings(
        boolean isBalancing, int imbalancePercent, long balanceIntervalNs, long electionWaitNs) {
    public static final ControllerSettings DEFAULT = new ControllerSettings(true, 10, 60_000_000_000L, 10_000_000_000L);
}
