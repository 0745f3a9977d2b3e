package io.tidemark.partition;

import java.util.List;
import java.util.stream.Stream;

/**
 * The followers that can replace a leader without losing a record that it has acknowledged (R14a). The list holds for
 * as long as the partition state with this epoch is the stored one.
 *
 * @param brokers members of the ISR or ELR; empty while none is known to have every such record
 */
public record Successors(int partitionEpoch, List<Integer> brokers) {
    public Successors {
        brokers = List.copyOf(brokers);
    }

    public static Successors none(PartitionState state) {
        return new Successors(state.partitionEpoch(), List.of());
    }

    /** Returns every member but the leader, for a leader that has nothing to wait for or cannot tell. */
    public static Successors all(PartitionState state) {
        return new Successors(
                state.partitionEpoch(),
                Stream.concat(state.isr().stream(), state.elr().stream())
                        .map(Replica::broker)
                        .filter(broker -> broker != state.leader().broker())
                        .toList());
    }

    /** Returns whether the broker can replace the leader of this state. */
    public boolean includes(PartitionState state, int broker) {
        return partitionEpoch == state.partitionEpoch() && brokers.contains(broker);
    }
}
