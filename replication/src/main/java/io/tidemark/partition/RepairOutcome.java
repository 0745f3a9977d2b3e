package io.tidemark.partition;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the last repair of the metadata has decided for a partition (R40): it has either resumed the partition, or holds
 * it offline.
 *
 * @param source the broker whose reported log the partition has resumed with, or -1
 * @param reason why the partition is held; empty if it is not
 * @param isSplit whether the reported logs have diverged in a way that an election must not settle
 * @param failed the brokers whose log was missing or has failed while the partition was held
 * @param before the newest state that was known before the partition was held
 */
public record RepairOutcome(
        int source, String reason, boolean isSplit, List<Integer> failed, Optional<PartitionState> before) {
    public static final RepairOutcome NONE = resumed(-1);

    public static RepairOutcome resumed(int source) {
        return new RepairOutcome(source, "", false, List.of(), Optional.empty());
    }

    public boolean isHeld() {
        return !reason.isEmpty();
    }

    RepairOutcome withFailed(int broker) {
        List<Integer> all =
                Stream.concat(failed.stream(), Stream.of(broker)).distinct().toList();
        return isHeld() ? new RepairOutcome(source, reason, isSplit, all, before) : this;
    }
}
