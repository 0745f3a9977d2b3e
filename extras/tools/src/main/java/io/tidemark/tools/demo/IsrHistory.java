package io.tidemark.tools.demo;

import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The observed states of one partition, in order. A watch may skip states, so counts are lower bounds. Not thread-safe.
 */
final class IsrHistory {
    private static final int STATES_MAX = 10_000;

    private final List<Seen> states = new ArrayList<>();
    private int shrinks;
    private int grows;

    /** A state and the time it was observed. */
    record Seen(PartitionState state, long atNs) {}

    /** Records a state if it is newer than the last one. */
    void onState(PartitionState state, long nowNs) {
        if (!states.isEmpty()) {
            PartitionState last = last();
            if (state.partitionEpoch() <= last.partitionEpoch()) {
                return;
            }
            Set<Replica> before = new HashSet<>(last.isr());
            Set<Replica> after = new HashSet<>(state.isr());
            shrinks += after.containsAll(before) ? 0 : 1;
            grows += before.containsAll(after) ? 0 : 1;
        }
        if (states.size() == STATES_MAX) {
            states.remove(0);
        }
        states.add(new Seen(state, nowNs));
    }

    PartitionState last() {
        return states.get(states.size() - 1).state();
    }

    /** Returns when a higher leader epoch was first seen, in nanoseconds. */
    OptionalLong firstSeenAfterEpoch(int leaderEpoch) {
        return states.stream()
                .filter(seen -> seen.state().leaderEpoch() > leaderEpoch)
                .mapToLong(Seen::atNs)
                .findFirst();
    }

    /** Returns the first leader that was seen in a higher leader epoch. */
    OptionalInt firstLeaderAfterEpoch(int leaderEpoch) {
        return states.stream()
                .map(Seen::state)
                .filter(state ->
                        state.leaderEpoch() > leaderEpoch && !state.leader().isNone())
                .mapToInt(state -> state.leader().broker())
                .findFirst();
    }

    /** Returns how many changes removed a (broker, incarnation) pair from the ISR. */
    int shrinks() {
        return shrinks;
    }

    /** Returns how many changes added a (broker, incarnation) pair to the ISR. */
    int grows() {
        return grows;
    }
}
