package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Elects a leader by the reported log ends, for a partition with no intact ISR or ELR member. An election happens only
 * when no better log can appear, unless the topic recovers with a majority or allows unclean elections.
 */
final class LogComparison {
    private final PartitionState state;
    private final Map<Integer, BrokerRegistration> brokers;
    private final Map<Replica, LogEnd> ends;
    private final List<Integer> members;

    LogComparison(PartitionState state, Map<Integer, BrokerRegistration> brokers, Map<Replica, LogEnd> ends) {
        this.state = state;
        this.brokers = brokers;
        this.ends = ends;
        this.members = Stream.concat(state.isr().stream(), state.elr().stream())
                .map(Replica::broker)
                .toList();
    }

    /**
     * Elects, without a loss, among the members of an FSYNCED partition that came back from a power failure (R7). Each
     * should have every committed record, but a reverted disk looks the same, so all are compared first.
     */
    Optional<PartitionState> withoutLoss() {
        List<Integer> candidates = members.stream()
                .filter(broker -> !brokers.containsKey(broker) || LeaderSelector.hasKept(state, brokers.get(broker)))
                .toList();
        List<Replica> running = new ArrayList<>(LeaderSelector.running(state, brokers));
        running.removeIf(replica -> !candidates.contains(replica.broker()));
        if (running.size() < candidates.size()
                || (running.size() > 1 && !ends.keySet().containsAll(running))) {
            return Optional.empty();
        }
        running.removeIf(replica -> LogEnd.CORRUPT.equals(ends.get(replica)));
        return LeaderSelector.farthest(running, ends)
                .map(leader -> LeaderSelector.withNewLeader(state, leader, brokers));
    }

    /**
     * Elects, without a loss, the longest reported member once a majority of the replicas has reported (R7d). One
     * member that has kept its fsynced data has every committed record; the others only guard against reverted disks.
     */
    Optional<PartitionState> byMajority() {
        return isMajorityAllowed()
                        && lackingForMajority() == 0
                        && aheadOfMembers().isEmpty()
                ? longestMember().map(leader -> LeaderSelector.withNewLeader(state, leader, brokers))
                : Optional.empty();
    }

    /** Where one directory is known to be a copy, others may be copies that show no evidence. */
    boolean isMajorityAllowed() {
        return state.durability() == Durability.FSYNCED && copies().isEmpty();
    }

    /** Returns how many more assigned replicas have to report a usable log. */
    int lackingForMajority() {
        long usable = reported().filter(this::countsForMajority).count();
        return (int) Math.max(0, state.assignment().size() / 2 + 1 - usable);
    }

    private boolean countsForMajority(Replica replica) {
        BrokerRegistration broker = Objects.requireNonNull(brokers.get(replica.broker()));
        boolean hasDisk = members.contains(replica.broker())
                ? hasKeptFsynced(replica)
                : endOf(replica).offset() > 0 || broker.storedSince() < broker.incarnation();
        return hasDisk && state.assignment().contains(replica.broker());
    }

    /**
     * Returns the brokers that know of committed records beyond the longest member, whose disk was therefore reverted.
     * The high watermark of a log from before a declared loss may cover records that were given up.
     */
    List<Integer> aheadOfMembers() {
        long end = longestMember().map(member -> endOf(member).offset()).orElse(Long.MAX_VALUE);
        return reported()
                .filter(replica -> endOf(replica).highWatermark() > end
                        && endOf(replica).lastEpoch() >= state.loss().leaderEpoch())
                .map(Replica::broker)
                .toList();
    }

    Optional<Replica> longestMember() {
        return LeaderSelector.farthest(reported().filter(this::hasKeptFsynced).toList(), ends);
    }

    /** Returns the members whose directory was restored from a copy. */
    List<Integer> copies() {
        return registeredMembers()
                .filter(member -> entryOf(member) != Replica.LOST && entryOf(member) < member.copiedAt())
                .map(BrokerRegistration::broker)
                .toList();
    }

    private boolean hasKeptFsynced(Replica replica) {
        BrokerRegistration broker = Objects.requireNonNull(brokers.get(replica.broker()));
        return entryOf(broker) >= broker.keptSince(Durability.FSYNCED);
    }

    /** Returns the running replicas that have reported a log that is not corrupt. */
    private Stream<Replica> reported() {
        return LeaderSelector.running(state, brokers).stream()
                .filter(replica -> !endOf(replica).equals(LogEnd.CORRUPT));
    }

    private LogEnd endOf(Replica replica) {
        return ends.getOrDefault(replica, LogEnd.CORRUPT);
    }

    /**
     * Returns whether every replica that may have the longest log has reported its end (R7b). A copy can be older than
     * a replica that has since left the ISR, so all replicas count if a member is one.
     */
    boolean isComplete() {
        boolean hasCopy = !copies().isEmpty();
        return members.stream().allMatch(this::hasReported)
                && (!hasCopy || state.assignment().stream().allMatch(this::hasReported));
    }

    /**
     * Returns whether the longest log may lead without an operator's consent: the members lost at most their latest
     * records, to a power failure or a restore. A member whose log failed or is missing could still be repaired. A copy
     * that missed an incarnation may have a newer original, so another replica must be at least as long as it.
     */
    boolean areOnlyTailsLost() {
        List<BrokerRegistration> outdated = registeredMembers()
                .filter(member -> entryOf(member) < member.storedSince())
                .toList();
        if (outdated.stream()
                .anyMatch(member -> entryOf(member) == Replica.LOST || member.copiedAt() < member.storedSince())) {
            return false;
        }
        List<Replica> all = LeaderSelector.running(state, brokers);
        List<Replica> others = all.stream()
                .filter(replica -> !outdated.contains(brokers.get(replica.broker())))
                .toList();
        Optional<LogEnd> longest = LeaderSelector.farthest(all, ends).map(ends::get);
        return LeaderSelector.farthest(others, ends)
                .map(ends::get)
                .map(end -> end.compareTo(longest.orElseThrow()) == 0)
                .orElse(longest.isEmpty());
    }

    private boolean hasReported(int broker) {
        BrokerRegistration registration = brokers.get(broker);
        if (registration == null || !registration.isRunning()) {
            return false;
        }
        LogEnd end = ends.get(new Replica(broker, registration.incarnation()));
        return end != null && !(end.equals(LogEnd.CORRUPT) && members.contains(broker));
    }

    private Stream<BrokerRegistration> registeredMembers() {
        return members.stream().map(brokers::get).filter(Objects::nonNull);
    }

    private long entryOf(BrokerRegistration member) {
        return state.entryOf(member.broker());
    }
}
