package io.tidemark.tools.demo;

import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Kills brokers, waits for the failover and restarts them. The sender's thread calls {@link #prepare} and {@link
 * #begin}; {@link #recover} runs on another thread while sending continues.
 */
final class Outage {
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration FULL_ISR_TIMEOUT = Duration.ofMinutes(2);

    private final KillMode mode;
    private final Cluster cluster;
    private final ClusterWatch watch;
    private final ProgressPrinter printer;
    private final List<Integer> victims;
    private final Map<Integer, PartitionState> before;
    private final int controllerBefore;
    private final long controllerEpochBefore;
    private long killedAtNs;
    private int inFlightAtKill;

    /**
     * The measurements of an outage.
     *
     * @param newLeaderMillis from the kill until every affected partition had a new leader epoch; empty if no leader
     *     was killed
     * @param fullIsrMillis from the restart until every replica was in sync
     */
    record Recovery(
            List<Integer> victims,
            int inFlightAtKill,
            OptionalLong newLeaderMillis,
            long fullIsrMillis,
            long controllerEpochBefore,
            long controllerEpochAfter) {}

    private Outage(KillMode mode, Cluster cluster, ClusterWatch watch, ProgressPrinter printer) {
        this.mode = mode;
        this.cluster = cluster;
        this.watch = watch;
        this.printer = printer;
        this.before = watch.states();
        this.controllerEpochBefore = watch.controllerEpoch();
        this.controllerBefore = watch.controller();
        this.victims = chooseVictims(controllerBefore);
    }

    /** Chooses the brokers to kill and captures the current partition states. */
    static Outage prepare(KillMode mode, Cluster cluster, ClusterWatch watch, ProgressPrinter printer) {
        return new Outage(mode, cluster, watch, printer);
    }

    void begin(int inFlight) {
        killedAtNs = Machine.nanoTime();
        inFlightAtKill = inFlight;
        victims.forEach(cluster::kill);
        List<Integer> led = before.keySet().stream().filter(this::hasLostLeader).toList();
        String who = areAllKilled()
                ? Story.brokers(victims)
                : Story.victim(victims.get(0), mode == KillMode.FOLLOWER, led, hasLostController());
        printer.step("killed", "%s with %,d records in flight", who, inFlight);
    }

    boolean hasBegun() {
        return inFlightAtKill > 0;
    }

    List<Integer> victims() {
        return victims;
    }

    long killedAtNs() {
        return killedAtNs;
    }

    private List<Integer> chooseVictims(int controller) {
        PartitionState first = before.get(0);
        if (first == null || first.leader().isNone()) {
            throw new CommandFailure("partition 0 has no leader to kill: " + watch.describe());
        }
        return switch (mode) {
            case LEADER -> List.of(first.leader().broker());
            case CONTROLLER -> List.of(controller);
            case ALL -> cluster.brokers();
            case NONE -> List.of();
            case FOLLOWER -> List.of(chooseFollower(first, controller));
        };
    }

    /** Chooses a follower of partition 0, preferring one that leads nothing, then one that is not the controller. */
    private int chooseFollower(PartitionState first, int controller) {
        List<Integer> followers = new ArrayList<>(first.assignment());
        followers.remove(Integer.valueOf(first.leader().broker()));
        return followers.stream()
                .filter(broker -> !isLeader(broker))
                .findFirst()
                .or(() -> followers.stream()
                        .filter(broker -> broker != controller)
                        .findFirst())
                .orElse(followers.get(0));
    }

    private boolean isLeader(int broker) {
        return before.values().stream().anyMatch(state -> state.leader().broker() == broker);
    }

    /** Returns true if a killed broker led the partition. */
    boolean hasLostLeader(int partition) {
        PartitionState state = before.get(partition);
        return state != null && victims.contains(state.leader().broker());
    }

    /** Returns the leader epoch of partition 0 before the kill. */
    int leaderEpochBefore() {
        PartitionState first = before.get(0);
        return first == null ? -1 : first.leaderEpoch();
    }

    /** Waits for the failover, restarts the killed brokers, and waits until they rejoin every ISR. */
    Recovery recover() {
        if (!areAllKilled()) {
            Machine.await("the failover", CHANGE_TIMEOUT, this::hasChanged, this::diagnostics);
        }
        // A leader that is elected only after the restart is reported then.
        boolean isFailoverDone = !areAllKilled() && newLeaderMillis().isPresent() == hasLostAnyLeader();
        if (isFailoverDone) {
            printFailover();
        }
        long restartedAtNs = Machine.nanoTime();
        victims.forEach(cluster::restart);
        printer.step("restarted", "%s", Story.brokers(victims));
        Machine.await(
                "the killed brokers to rejoin every ISR",
                FULL_ISR_TIMEOUT,
                () -> watch.isFullyInSync(before.size()) && newLeaderMillis().isPresent() == hasLostAnyLeader(),
                this::diagnostics);
        long fullIsrMillis = TimeUnit.NANOSECONDS.toMillis(Machine.nanoTime() - restartedAtNs);
        if (!isFailoverDone) {
            printFailover();
        }
        printer.step("recovered", "all replicas were in sync %,d ms after the restart", fullIsrMillis);
        return new Recovery(
                victims,
                inFlightAtKill,
                newLeaderMillis(),
                fullIsrMillis,
                controllerEpochBefore,
                watch.controllerEpoch());
    }

    private void printFailover() {
        Map<Integer, Integer> leaders = new TreeMap<>();
        before.forEach((partition, state) -> {
            if (hasLostLeader(partition)) {
                watch.firstLeaderAfterEpoch(partition, state.leaderEpoch())
                        .ifPresent(leader -> leaders.put(partition, leader));
            }
        });
        boolean hasNewController = hasLostController() && watch.controllerEpoch() > controllerEpochBefore;
        printer.step(
                "failover",
                "%s",
                Story.failover(
                        leaders,
                        newLeaderMillis().orElse(millisSinceKill(Machine.nanoTime())),
                        hasNewController ? OptionalInt.of(watch.controller()) : OptionalInt.empty()));
    }

    private boolean hasLostController() {
        return victims.contains(controllerBefore);
    }

    private boolean areAllKilled() {
        return victims.size() == cluster.brokers().size();
    }

    private boolean hasLostAnyLeader() {
        return before.keySet().stream().anyMatch(this::hasLostLeader);
    }

    /** When a follower is killed, the partitions that it led are not awaited before its restart. */
    private boolean hasChanged() {
        Map<Integer, PartitionState> now = watch.states();
        for (Map.Entry<Integer, PartitionState> entry : before.entrySet()) {
            boolean lostLeader = hasLostLeader(entry.getKey());
            PartitionState state = now.get(entry.getKey());
            if (mode == KillMode.FOLLOWER && lostLeader) {
                continue;
            }
            if (state == null || holdsDead(state, entry.getValue())) {
                return false;
            }
            if (lostLeader && state.leaderEpoch() <= entry.getValue().leaderEpoch()) {
                return false;
            }
        }
        return mode != KillMode.CONTROLLER || watch.controllerEpoch() > controllerEpochBefore;
    }

    private boolean holdsDead(PartitionState now, PartitionState then) {
        for (Replica member : then.isr()) {
            if (victims.contains(member.broker()) && now.isr().contains(member)) {
                return true;
            }
        }
        return false;
    }

    private OptionalLong newLeaderMillis() {
        OptionalLong longest = OptionalLong.empty();
        for (Map.Entry<Integer, PartitionState> entry : before.entrySet()) {
            if (hasLostLeader(entry.getKey())) {
                OptionalLong seen = watch.firstSeenAfterEpoch(
                        entry.getKey(), entry.getValue().leaderEpoch());
                if (seen.isEmpty()) {
                    return OptionalLong.empty();
                }
                long millis = millisSinceKill(seen.getAsLong());
                longest = OptionalLong.of(Math.max(millis, longest.orElse(0)));
            }
        }
        return longest;
    }

    private long millisSinceKill(long atNs) {
        return TimeUnit.NANOSECONDS.toMillis(atNs - killedAtNs);
    }

    private String diagnostics() {
        return watch.describe() + "; " + cluster.diagnostics();
    }
}
