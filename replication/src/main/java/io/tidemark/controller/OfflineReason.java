package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/**
 * Says why no leader can be elected for a partition, and what ends the outage. It follows the rules of {@link
 * LogComparison}.
 *
 * <p>It advises an unclean election only if every replica runs and has reported its log. After a restart of the whole
 * cluster, for example, the first broker may lack committed records that the next one has. Nobody knows whether a
 * stopped broker returns, so the reason then refers to the manual for the case that it does not.
 */
public final class OfflineReason {
    private static final String WAIT = "leader.election.wait.time.ms";
    private static final String ELECTION = "accept a possible loss with 'tidemark topic elect-unclean'";
    private static final String IF_GONE =
            ". If a broker is gone for good, see 'Offline partitions' in docs/operations/troubleshooting.md";

    private static final LogEnd ASSUMED = new LogEnd(0, 1);

    private final PartitionState state;
    private final TopicConfig config;
    private final Map<Integer, BrokerRegistration> brokers;
    private final Map<Integer, Replica> running = new HashMap<>();
    private final Map<Replica, LogEnd> ends;
    private final LogComparison logs;

    OfflineReason(
            PartitionState state,
            TopicConfig config,
            Map<Integer, BrokerRegistration> brokers,
            Map<Replica, LogEnd> ends) {
        this.state = state;
        this.config = config;
        this.brokers = brokers;
        this.ends = ends;
        this.logs = new LogComparison(state, brokers, ends);
        LeaderSelector.running(state, brokers).forEach(replica -> running.put(replica.broker(), replica));
    }

    /**
     * Returns the reason that follows from the metadata alone, which assumes that the running replicas have sound and
     * equal logs. Empty if the partition has a leader or an electable replica.
     */
    public static String of(PartitionState state, TopicConfig config, Map<Integer, BrokerRegistration> brokers) {
        if (!LeaderSelector.needsUncleanElection(state, brokers)) {
            return "";
        }
        Map<Replica, LogEnd> ends = new HashMap<>();
        LeaderSelector.running(state, brokers).forEach(replica -> ends.put(replica, ASSUMED));
        return new OfflineReason(state, config, brokers, ends).text();
    }

    String text() {
        if (state.repair().isHeld()) {
            return state.repair().reason() + (state.repair().isSplit() ? "" : adviceWhileHeld());
        }
        if (LeaderSelector.electMember(state, brokers) != null) {
            return waitingFor(LeaderSelector.awaited(state, brokers))
                    + ", because the running replicas may lack records that were sent with acks LEADER or NONE"
                    + advice("start one of them");
        }
        // The ISR is empty if a rebuild has found no log.
        List<Integer> absent =
                replicas(broker -> (isMember(broker) || state.isr().isEmpty()) && !running.containsKey(broker));
        if (replicas(this::isReturnedMember).isEmpty() && !absent.isEmpty()) {
            return waitingFor(absent) + ", because no other replica is known to have all committed records"
                    + advice("start them");
        }
        boolean hasQuorumRule = config.recoversWithMajority() && logs.isMajorityAllowed();
        boolean needsAll = hasQuorumRule || !logs.copies().isEmpty();
        List<Integer> silent = replicas(broker -> (needsAll || isMember(broker))
                && running.containsKey(broker)
                && !ends.containsKey(running.get(broker)));
        if (!silent.isEmpty()) {
            return "waiting for the logs on brokers " + silent + ", which are not open or cannot be reached"
                    + advice("wait, or check those brokers and their disks");
        }
        if (absent.isEmpty()) {
            return withAllMembers();
        }
        return hasQuorumRule && logs.longestMember().isPresent()
                ? withoutMajority(absent)
                : waitingFor(absent) + ", because " + doubt() + advice("start the missing brokers");
    }

    private String withoutMajority(List<Integer> absent) {
        int lacking = logs.lackingForMajority();
        List<Integer> down = down();
        if (lacking > 0) {
            return (lacking < down.size() ? "waiting for " + lacking + " of brokers " + down : waitingFor(absent))
                    + ", because fewer than a majority of the replicas have returned with their logs"
                    + advice("start the missing brokers");
        }
        List<Integer> ahead = logs.aheadOfMembers();
        if (!ahead.isEmpty()) {
            return waitingFor(absent) + ", because brokers " + ahead
                    + " know of committed records that the returned in-sync replicas lack"
                    + advice("start the missing brokers");
        }
        return waitingFor(absent) + " for at most " + WAIT + "; the majority then continues without them";
    }

    private String withAllMembers() {
        if (logs.longestMember().isEmpty() || state.durability() != Durability.FSYNCED) {
            List<Integer> down = down();
            if (!corrupt().isEmpty() || !lost().isEmpty() || !withoutDisk().isEmpty()) {
                return "no replica is known to have all committed records, because " + doubt() + adviceAfterDamage();
            }
            if (!logs.copies().isEmpty() && !down.isEmpty()) {
                return waitingFor(down) + ", because " + doubt() + advice("start the missing brokers");
            }
            if (!logs.areOnlyTailsLost()) {
                return "a newer data directory may exist, because " + doubt() + lastResort("start them on that one");
            }
        }
        return "the logs on brokers " + replicas(this::isReturnedMember) + " are being compared";
    }

    /** Returns the strongest reason why the returned members may lack committed records. */
    private String doubt() {
        if (!corrupt().isEmpty()) {
            return "the logs on brokers " + corrupt() + " are corrupt";
        }
        if (!lost().isEmpty()) {
            return "the logs on brokers " + lost() + " have failed or lost records";
        }
        if (!withoutDisk().isEmpty()) {
            return "the disks of brokers " + withoutDisk() + " have failed or were emptied";
        }
        if (!logs.copies().isEmpty()) {
            return "brokers " + replicas(logs.copies()::contains) + " were restored from a copy";
        }
        String lostPower = "brokers " + replicas(this::isReturnedMember) + " may have lost power";
        return state.durability() == Durability.FSYNCED
                ? lostPower + " and the topic has " + TopicConfig.RECOVERY_QUORUM + "=" + TopicConfig.ALL
                : lostPower + " and the latest records";
    }

    private List<Integer> corrupt() {
        return replicas(broker -> isReturnedMember(broker) && LogEnd.CORRUPT.equals(ends.get(running.get(broker))));
    }

    private List<Integer> lost() {
        return replicas(broker -> isReturnedMember(broker) && state.entryOf(broker) == Replica.LOST);
    }

    private List<Integer> withoutDisk() {
        return replicas(broker -> {
            BrokerRegistration member = isReturnedMember(broker) ? brokers.get(broker) : null;
            return member != null
                    && state.entryOf(broker) < member.storedSince()
                    && member.copiedAt() < member.storedSince();
        });
    }

    private boolean hasUsableLog() {
        return running.values().stream().anyMatch(replica -> !LogEnd.CORRUPT.equals(ends.get(replica)));
    }

    private List<Integer> down() {
        return replicas(broker -> state.assignment().contains(broker) && !running.containsKey(broker));
    }

    /** The partition may have moved since the store's backup, so a broker outside its assignment can have the log. */
    private String adviceWhileHeld() {
        return down().isEmpty()
                ? "; start any stopped broker. Otherwise see 'If a repair waits' in docs/operations/repair.md"
                : "; start brokers " + down() + ", and any other stopped broker" + IF_GONE;
    }

    private String adviceAfterDamage() {
        if (lost().isEmpty()) {
            return lastResort("restore their data");
        }
        // Restoring the files does not make a lost entry electable again.
        return "; restore or salvage those logs if they are corrupt or missing, "
                + (down().isEmpty() ? "then " + ELECTION : startOthers() + IF_GONE);
    }

    /** For a partition that has all its members, so that only the remedy or an unclean election gives it a leader. */
    private String lastResort(String remedy) {
        if (!down().isEmpty()) {
            return advice(remedy + ", " + startOthers());
        }
        return isAutomatic() ? advice(remedy) : "; " + remedy + (hasUsableLog() ? ", or " + ELECTION : "");
    }

    private String startOthers() {
        return "and start brokers " + down() + ", which may have more of the records";
    }

    /** For a partition that waiting or starting a broker can help. */
    private String advice(String remedy) {
        return "; " + remedy + (isAutomatic() ? ", or an unclean election follows after " + WAIT : IF_GONE);
    }

    private boolean isAutomatic() {
        return config.isUncleanElectionAllowed() && hasUsableLog();
    }

    private static String waitingFor(List<Integer> absent) {
        return "waiting for brokers " + absent;
    }

    private boolean isMember(int broker) {
        return state.entryOf(broker) >= 0;
    }

    private boolean isReturnedMember(int broker) {
        return isMember(broker) && running.containsKey(broker);
    }

    private List<Integer> replicas(IntPredicate condition) {
        return Stream.concat(state.assignment().stream(), state.adding().stream())
                .distinct()
                .filter(condition::test)
                .sorted()
                .toList();
    }
}
