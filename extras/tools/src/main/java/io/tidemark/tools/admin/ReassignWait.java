package io.tidemark.tools.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.PartitionOutcome;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.admin.ClusterReport;
import io.tidemark.client.internal.admin.MoveTargets;
import io.tidemark.log.TopicPartition;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Screen;
import io.tidemark.tools.system.Terminal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Waits until partitions have their target replicas, with a progress bar on an interactive terminal. Any broker may
 * answer, so a view counts only if it is newer than those seen before.
 */
final class ReassignWait {
    private static final int BAR_WIDTH = 30;
    private static final long POLL_INTERVAL_NS = 200_000_000;
    private static final double SECOND_NS = 1e9;

    private final Terminal terminal;
    private final Admin admin;
    private final MoveTargets targets;
    private final Map<Place, Integer> epochsBefore = new HashMap<>();

    private record Place(String topic, int partition) {}

    private enum Status {
        REQUESTED,
        MOVING,
        MOVED,
        /** Cancelled, or given another target. */
        ABANDONED
    }

    private static final class Move {
        private final PartitionMove wanted;
        private Status status = Status.REQUESTED;
        private int leastEpoch;
        private List<Integer> behind = List.of();

        private Move(PartitionMove wanted, int leastEpoch) {
            this.wanted = wanted;
            this.leastEpoch = leastEpoch;
        }

        private TopicPartition name() {
            return new TopicPartition(wanted.topic(), wanted.partition());
        }

        private boolean isOpen() {
            return status == Status.REQUESTED || status == Status.MOVING;
        }

        private void observe(PartitionDescription partition) {
            if (partition.partitionEpoch() < leastEpoch) {
                return;
            }
            leastEpoch = partition.partitionEpoch();
            behind = MoveTargets.behind(partition);
            Set<Integer> target = new HashSet<>(partition.assignment());
            target.addAll(partition.adding());
            partition.removing().forEach(target::remove);
            if (!partition.isReassigning() && partition.assignment().equals(wanted.replicas())) {
                status = Status.MOVED;
            } else if (partition.isReassigning() && target.equals(new HashSet<>(wanted.replicas()))) {
                status = Status.MOVING;
            } else if (status == Status.MOVING) {
                status = Status.ABANDONED;
            }
        }
    }

    /** Must be created before the reassignments are requested. */
    ReassignWait(Terminal terminal, Admin admin, MoveTargets targets) {
        this.terminal = terminal;
        this.admin = admin;
        this.targets = targets;
        for (TopicDescription topic : ClusterReport.allTopics(admin)) {
            for (PartitionDescription partition : topic.partitions()) {
                epochsBefore.put(new Place(topic.name(), partition.partition()), partition.partitionEpoch());
            }
        }
    }

    /**
     * Returns whether every move that the controller accepted has completed before the timeout. Ends earlier if
     * all that remain need a broker that makes no progress, or a log that is corrupt.
     */
    boolean await(List<PartitionMove> requested, List<PartitionOutcome> outcomes, double seconds) {
        long beganNs = Machine.nanoTime();
        List<Move> moves = accepted(requested, outcomes);
        while (true) {
            observe(moves);
            int open = (int) moves.stream().filter(Move::isOpen).count();
            int moved = (int)
                    moves.stream().filter(move -> move.status == Status.MOVED).count();
            boolean isOver = Machine.nanoTime() - beganNs > seconds * SECOND_NS;
            if (terminal.isInteractive()) {
                Screen.unescaped(terminal.err()).print("\r" + bar(moved, moves.size()));
            }
            Map<Integer, String> stuck = targets.givenUp();
            boolean canProceed = moves.stream()
                    .filter(move -> !targets.corrupt().containsKey(move.name()))
                    .anyMatch(move -> move.isOpen() && move.behind.stream().noneMatch(stuck::containsKey));
            if (!canProceed || isOver) {
                if (terminal.isInteractive()) {
                    terminal.err().println();
                }
                moves.stream()
                        .filter(move -> move.status == Status.ABANDONED)
                        .forEach(move -> terminal.err()
                                .println("the reassignment was cancelled or replaced: topic=" + move.wanted.topic()
                                        + ", partition=" + move.wanted.partition() + ", target="
                                        + move.wanted.replicas()));
                if (open > 0) {
                    targets.corrupt().values().forEach(terminal.err()::println);
                    stuck.values()
                            .forEach(reason -> terminal.err()
                                    .println(reason + "; its reassignments remain until it recovers, or you"
                                            + " choose another target or run 'topic reassign cancel'"));
                }
                terminal.out().println("moved=" + moved + " underWay=" + open);
                return moved == moves.size();
            }
            Machine.park(POLL_INTERVAL_NS);
        }
    }

    private List<Move> accepted(List<PartitionMove> requested, List<PartitionOutcome> outcomes) {
        // Of several targets for one partition, the controller takes the first.
        Map<Place, PartitionMove> byPlace = new HashMap<>();
        requested.forEach(move -> byPlace.putIfAbsent(new Place(move.topic(), move.partition()), move));
        List<Move> moves = new ArrayList<>();
        for (PartitionOutcome outcome : outcomes) {
            Place place = new Place(outcome.topic(), outcome.partition());
            PartitionMove move = outcome.isMet() ? byPlace.remove(place) : null;
            if (move != null) {
                moves.add(new Move(move, epochsBefore.getOrDefault(place, 0) + (outcome.isChanged() ? 1 : 0)));
            }
        }
        return moves;
    }

    private void observe(List<Move> moves) {
        Map<String, List<PartitionDescription>> topics = new HashMap<>();
        Map<TopicPartition, PartitionDescription> copying = new HashMap<>();
        for (Move move : moves) {
            if (move.isOpen()) {
                List<PartitionDescription> partitions = topics.computeIfAbsent(
                        move.wanted.topic(), topic -> admin.describeTopic(topic).partitions());
                if (move.wanted.partition() < partitions.size()) {
                    PartitionDescription partition = partitions.get(move.wanted.partition());
                    move.observe(partition);
                    if (partition.leader() >= 0 && partition.offlineReason().isEmpty()) {
                        copying.put(move.name(), partition);
                    }
                }
            }
        }
        targets.observe(copying, Machine.nanoTime());
    }

    private static String bar(int done, int all) {
        int filled = all == 0 ? BAR_WIDTH : BAR_WIDTH * done / all;
        return "[" + "#".repeat(filled) + ".".repeat(BAR_WIDTH - filled) + "] " + done + "/" + all + " moved";
    }
}
