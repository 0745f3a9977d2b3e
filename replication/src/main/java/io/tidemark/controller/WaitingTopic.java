package io.tidemark.controller;

import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.StoreRollback;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Changes of a topic of which a partition waits for a repair (R41). An absent broker may know newer settings than the
 * restored store, and must be able to apply them when it returns. Otherwise a restored {@code retention.ms=3000} would
 * survive a change of another key, and delete records that the broker has kept under {@code retention.ms=-1}.
 *
 * <p>If a replica has reported the stored settings, its copy later shows which keys were changed. Without such a copy,
 * nothing would, so the change is rejected.
 */
final class WaitingTopic {
    /** More than the changes that only an absent broker can be expected to know. */
    private static final int RETENTION_LEAD = 1_000;

    private WaitingTopic() {}

    /**
     * Returns the revision for a change. If the absent broker returns only in a further repair, the reported copy is
     * gone, and that repair compares the remainders of the revisions. So only a change of retention raises the
     * remainder.
     */
    static int nextRevision(TopicState before, TopicConfig next) {
        boolean setsRetention = TopicConfig.RETENTION_GROUPS.stream()
                .flatMap(List::stream)
                .anyMatch(key -> !Objects.equals(
                        before.config().asSet().get(key), next.asSet().get(key)));
        // A single margin would look like the repair itself.
        int step = 2 * StoreRollback.REBUILD_EPOCH_MARGIN + (setsRetention ? RETENTION_LEAD : 0);
        return before.revision() + (before.revision() < Integer.MAX_VALUE / 2 ? step : 1);
    }

    /** Returns why the topic with these partitions must not change. */
    static Optional<String> rejection(TopicState topic, List<PartitionState> states, Set<Integer> registered) {
        // A repair adds no margin if every reported copy is older than the store's.
        boolean isConfirmed = topic.revision() >= StoreRollback.REBUILD_EPOCH_MARGIN
                && states.stream().anyMatch(state -> isReported(state, registered));
        if (isConfirmed || states.stream().noneMatch(PartitionState::waitsForRepair)) {
            return Optional.empty();
        }
        List<Integer> absent = states.stream()
                .flatMap(state -> state.assignment().stream())
                .filter(broker -> !registered.contains(broker))
                .distinct()
                .sorted()
                .toList();
        // The restored assignment may lack the broker that the repair waits for.
        String consent = absent.isEmpty()
                ? "see 'If a repair waits' in docs/operations/repair.md"
                : "accept the loss with `tidemark metadata rebuild --live --to URI "
                        + StoreRollback.consentFlags(absent) + "`, and replace its disk";
        if (states.stream().noneMatch(state -> state.repair().isHeld())) {
            consent = "replace its disk";
        }
        return Optional.of("the topic cannot change until one of its replicas has reported current settings to the"
                + " repair of the metadata, because the stored ones may be out of date: topic=" + topic.name()
                + (absent.isEmpty() ? "" : ", absentBrokers=" + absent)
                + "; start any stopped broker. If none will return, " + consent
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
