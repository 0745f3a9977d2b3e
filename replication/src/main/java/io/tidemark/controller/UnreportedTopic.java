package io.tidemark.controller;

import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.StoreRollback;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Rejects a change of a topic that waits for a repair to which none of its replicas has reported (R41). The store then
 * has the settings of its backup, and only an absent broker may know newer ones. That broker's copy replaces them if
 * its revision is at least as high, so a change must not raise the stored revision. For example, a restored
 * {@code retention.ms=3000} would survive a change of another key, and delete records that the broker has kept under
 * {@code retention.ms=-1}.
 */
final class UnreportedTopic {
    private UnreportedTopic() {}

    /** Returns why the topic with these partitions must not change. */
    static Optional<String> rejection(String topic, List<PartitionState> states, Set<Integer> registered) {
        if (states.stream().noneMatch(PartitionState::waitsForRepair)
                || states.stream().anyMatch(state -> isReported(state, registered))) {
            return Optional.empty();
        }
        List<Integer> absent = states.stream()
                .flatMap(state -> state.assignment().stream())
                .filter(broker -> !registered.contains(broker))
                .distinct()
                .sorted()
                .toList();
        String consent = states.stream().anyMatch(state -> state.repair().isHeld())
                ? "accept the loss with `tidemark metadata rebuild --live --to URI "
                        + StoreRollback.consentFlags(absent) + "`"
                : "replace its disk";
        return Optional.of("the topic cannot change until one of its replicas has reported to the repair of the"
                + " metadata, because its stored settings may be out of date: topic=" + topic + ", absentBrokers="
                + absent + "; start any stopped broker. If none will return, " + consent
                + ". Try again when every partition has a leader. You can also delete the topic");
    }

    private static boolean isReported(PartitionState state, Set<Integer> registered) {
        if (state.waitsForRepair()) {
            // A broker reports before it registers. Only a held partition has ISR entries.
            return state.isr().stream()
                    .anyMatch(entry -> registered.contains(entry.broker())
                            && !state.repair().failed().contains(entry.broker()));
        }
        // No log was reported for a partition that was added after the repair, or that has continued from offset 0.
        RecordLoss loss = state.loss();
        return state.leaderEpoch() >= StoreRollback.REBUILD_EPOCH_MARGIN && (loss.isNone() || loss.fromOffset() > 0);
    }
}
