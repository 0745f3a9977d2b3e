package io.tidemark.client.internal.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.MoveOptions;
import io.tidemark.client.MoveProgress;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.PartitionOutcome;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out plans until nothing is left to move, and then elects the preferred leaders. All lasting state is in the
 * partition states, so another run continues an interrupted one. Runs on the caller's thread.
 */
final class MoveRun {
    private static final Logger LOG = LoggerFactory.getLogger(Admin.class);

    /** Bounds the size of a request, the concurrent copies, and the work that a cancellation discards. */
    private static final int IN_FLIGHT_MAX = 200;

    /** Other changes of the cluster can require a new plan, but must not keep a run alive for ever. */
    private static final int PLANS_MAX = 100;

    /** Long enough for a broker to restart. */
    private static final long BLOCKED_MAX_NS = TimeUnit.SECONDS.toNanos(30);

    /** A broker that does not reply must not hold up the moves to the others. */
    private static final long PROBE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);

    private static final long PAUSE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long PAUSE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * What a run has to achieve.
     *
     * @param plan returns the moves that are still needed, given the brokers that cannot take new replicas
     * @param covers selects the partitions whose reassignments the run awaits, whoever started them
     * @param check throws if the run must end
     * @param topics those whose preferred leaders are elected; empty for all
     */
    record Goal(
            BiFunction<ClusterLayout, Set<Integer>, List<PartitionMove>> plan,
            BiPredicate<TopicDescription, PartitionDescription> covers,
            Runnable check,
            List<String> topics) {}

    /** A move and the state that it was planned for. */
    private record Step(PartitionMove move, UUID topicId, PartitionDescription basis) {
        /** Returns null if the topic was deleted. */
        @Nullable
        PartitionDescription in(ClusterLayout layout) {
            final TopicDescription topic = layout.topic(move.topic());
            return topic == null
                            || !topic.topicId().equals(topicId)
                            || move.partition() >= topic.partitions().size()
                    ? null
                    : topic.partitions().get(move.partition());
        }
    }

    private final ClientAdmin admin;
    private final Goal goal;
    private final MoveOptions options;
    private final long startNs;
    private final Map<TopicPartition, PartitionMove> planned = new LinkedHashMap<>();
    private final Map<TopicPartition, Step> queued = new LinkedHashMap<>();
    private final Map<TopicPartition, Step> started = new LinkedHashMap<>();
    private final Set<Integer> waitingFor = new TreeSet<>();
    private final MoveTargets targets;
    /** The brokers that cannot take new replicas, with the reasons. */
    private Map<Integer, String> givenUp = Map.of();

    private Set<Integer> plannedBrokers = Set.of();
    private @Nullable MoveProgress reported;
    private int copies;
    private int plans;
    private long pauseNs = PAUSE_MIN_NS;
    private long unblockedNs;
    /** The latest reason why the run cannot proceed. */
    private String obstacle = "the brokers do not report the reassignments";

    MoveRun(ClientAdmin admin, Goal goal, MoveOptions options) {
        this.admin = admin;
        this.goal = goal;
        this.options = options;
        targets = new MoveTargets(
                broker -> admin.describeBroker(broker, PROBE_TIMEOUT_NS).counters());
        startNs = admin.nowNs();
        unblockedNs = startNs;
    }

    /** Makes the first plan, and changes nothing. */
    MoveProgress plan() {
        final ClusterLayout layout = admin.layout(goal.topics());
        targets.excludeFull(layout.running());
        updateGivenUp();
        plan(layout);
        return progress();
    }

    boolean hasStartedMoves() {
        return !started.isEmpty();
    }

    /** Continues after {@link #plan()} until the goal is reached. */
    MoveProgress complete() {
        while (true) {
            try {
                if (advance()) {
                    return progress();
                }
            } catch (ClientClosedException closed) {
                throw closed.withUnknownOutcome();
            } catch (TidemarkException failure) {
                if (!failure.retriable() || Thread.currentThread().isInterrupted()) {
                    throw failure;
                }
                obstacle = String.valueOf(failure.getMessage());
            }
            pause();
        }
    }

    private boolean advance() {
        goal.check().run();
        final ClusterLayout layout = admin.layout(goal.topics());
        waitingFor.clear();
        started.values().removeIf(step -> hasEnded(step, layout));
        queued.values().removeIf(step -> isOutdated(step, layout));
        final Set<TopicPartition> active = new HashSet<>(started.keySet());
        final Map<TopicPartition, PartitionDescription> copying = survey(layout, active);
        targets.observe(copying, admin.nowNs());
        final boolean isIdle = active.isEmpty() && queued.isEmpty();
        if (updateGivenUp() || isIdle || !layout.running().equals(plannedBrokers)) {
            targets.excludeFull(layout.running().stream()
                    .filter(broker -> !plannedBrokers.contains(broker))
                    .toList());
            updateGivenUp();
            replan(layout, isIdle);
        }
        if (startNext(layout, IN_FLIGHT_MAX - Math.max(copying.size(), started.size())) || !copying.isEmpty()) {
            unblockedNs = admin.nowNs();
        }
        cancelStuck(layout, active);
        report();
        if (active.isEmpty() && started.isEmpty() && hasOnlyUnusableMoves(layout)) {
            throw incomplete(ErrorCode.REPLICAS_NOT_READY, obstacle);
        }
        return isIdle && queued.isEmpty() && started.isEmpty() && electLeaders(layout);
    }

    /** Adds the covered reassignments to {@code active}, and returns all active ones that can proceed. */
    private Map<TopicPartition, PartitionDescription> survey(ClusterLayout layout, Set<TopicPartition> active) {
        final Map<TopicPartition, PartitionDescription> copying = new HashMap<>();
        for (TopicDescription topic : layout.topics()) {
            for (PartitionDescription partition : topic.partitions()) {
                final TopicPartition name = new TopicPartition(topic.name(), partition.partition());
                if (partition.isReassigning()
                        && (active.contains(name) || goal.covers().test(topic, partition))) {
                    active.add(name);
                    if (!isBlocked(name, partition, ReassignmentPlan.target(partition), layout)) {
                        copying.put(name, partition);
                    }
                }
            }
        }
        return copying;
    }

    /** Waiting would not help such a run, because a broker that was given up stays so. */
    private boolean hasOnlyUnusableMoves(ClusterLayout layout) {
        return !queued.isEmpty()
                && layout.down(layout.partitions().flatMap(ReassignmentPlan::holders))
                        .isEmpty()
                && queued.values().stream()
                        .allMatch(step -> unusable(step.basis(), step.move().replicas()) != null);
    }

    /** Returns whether another broker was given up. */
    private boolean updateGivenUp() {
        final Map<Integer, String> before = givenUp;
        givenUp = targets.givenUp();
        givenUp.forEach((broker, reason) -> {
            if (!before.containsKey(broker)) {
                LOG.warn("choosing other brokers where possible: {}", reason);
            }
        });
        return givenUp.size() > before.size();
    }

    /**
     * Cancels the reassignments to a broker that was given up, unless they are about to get another target, so that
     * partial copies do not fill its disk. One that has gained an in-sync replica stays.
     */
    private void cancelStuck(ClusterLayout layout, Set<TopicPartition> active) {
        final List<AdminCommand.Target> stuck = new ArrayList<>();
        for (TopicPartition name : active) {
            final TopicDescription topic = layout.topic(name.topic());
            final PartitionDescription partition =
                    topic == null || name.partition() >= topic.partitions().size()
                            ? null
                            : topic.partitions().get(name.partition());
            final Step step = started.containsKey(name) ? started.get(name) : queued.get(name);
            if (partition != null
                    && MoveTargets.behind(partition).equals(partition.adding())
                    && unusable(partition, partition.adding()) != null
                    && (step == null || unusable(partition, step.move().replicas()) != null)) {
                stuck.add(new AdminCommand.Target(name.topic(), name.partition(), List.of()));
            }
        }
        if (!stuck.isEmpty()) {
            for (PartitionOutcome outcome : admin.cancel(stuck.subList(0, Math.min(stuck.size(), IN_FLIGHT_MAX)))) {
                if (outcome.isMet()) {
                    forget(new TopicPartition(outcome.topic(), outcome.partition()));
                }
            }
        }
    }

    /** A cancelled move does not count as completed. The next plan has it again. */
    private void forget(TopicPartition name) {
        final Step step = started.containsKey(name) ? started.remove(name) : queued.remove(name);
        if (step != null) {
            planned.remove(name);
            copies -= copiesOf(step);
        }
    }

    /** Returns a broker of the target that was given up and would have to copy the partition, or null. */
    private @Nullable Integer unusable(PartitionDescription partition, List<Integer> target) {
        return target.stream()
                .filter(broker -> givenUp.containsKey(broker) && !ReassignmentPlan.hasCopy(partition, broker))
                .findFirst()
                .orElse(null);
    }

    /** A broker that is down may return, so the old plan stays if the others are too few for a new one. */
    private void replan(ClusterLayout layout, boolean isIdle) {
        try {
            plan(layout);
        } catch (IllegalArgumentException impossible) {
            plannedBrokers = layout.running();
            if (isIdle) {
                throw new TidemarkException(
                        ErrorCode.NOT_ENOUGH_REPLICAS, String.valueOf(impossible.getMessage()), impossible);
            }
        }
    }

    private void plan(ClusterLayout layout) {
        final List<PartitionMove> moves = goal.plan().apply(layout, givenUp.keySet());
        if (!moves.isEmpty() && ++plans > PLANS_MAX) {
            throw incomplete(ErrorCode.INVALID_REQUEST, "other changes keep undoing the reassignments: plans=" + plans);
        }
        plannedBrokers = layout.running();
        for (Map.Entry<TopicPartition, Step> dropped : queued.entrySet()) {
            planned.remove(dropped.getKey());
            copies -= copiesOf(dropped.getValue());
        }
        queued.clear();
        for (PartitionMove move : moves) {
            final TopicDescription topic = layout.topic(move.topic());
            if (topic != null) {
                final Step step =
                        new Step(move, topic.topicId(), topic.partitions().get(move.partition()));
                planned.put(nameOf(move), move);
                started.remove(nameOf(move));
                queued.put(nameOf(move), step);
                copies += copiesOf(step);
            }
        }
    }

    private static int copiesOf(Step step) {
        return (int) step.move().replicas().stream()
                .filter(broker -> ReassignmentPlan.holders(step.basis()).noneMatch(broker::equals))
                .count();
    }

    private static TopicPartition nameOf(PartitionMove move) {
        return new TopicPartition(move.topic(), move.partition());
    }

    /** The layout may be older than the start. After two more writes, the move may have been cancelled or replaced. */
    private static boolean hasEnded(Step step, ClusterLayout layout) {
        final PartitionDescription now = step.in(layout);
        return now == null
                || (!now.isReassigning()
                        && (now.assignment().equals(step.move().replicas())
                                || now.partitionEpoch() > step.basis().partitionEpoch() + 1));
    }

    private static boolean isOutdated(Step step, ClusterLayout layout) {
        final PartitionDescription now = step.in(layout);
        return now == null
                || !Set.copyOf(ReassignmentPlan.target(now)).equals(Set.copyOf(ReassignmentPlan.target(step.basis())));
    }

    private boolean isBlocked(
            TopicPartition name, PartitionDescription partition, List<Integer> target, ClusterLayout layout) {
        final boolean isOffline = layout.isOffline(partition);
        final List<Integer> down = layout.down(isOffline ? ReassignmentPlan.holders(partition) : target.stream());
        waitingFor.addAll(down);
        final Integer unusable = unusable(partition, target);
        final String corruption = targets.corrupt().get(name);
        if (isOffline) {
            obstacle = "a partition has no leader to copy from: partition=" + name + "; " + partition.offlineReason();
        } else if (corruption != null) {
            obstacle = corruption;
        } else if (unusable != null) {
            waitingFor.add(unusable);
            obstacle = "no other broker can take a replica: partition=" + name + "; " + givenUp.get(unusable);
        } else if (!down.isEmpty()) {
            obstacle = "a reassignment needs brokers that are down: partition=" + name + ", downBrokers=" + down
                    + "; start them, or drain them too";
        }
        return isOffline || corruption != null || unusable != null || !down.isEmpty();
    }

    /** Skips blocked moves: an empty replica of an offline partition could win an unclean election. */
    private boolean startNext(ClusterLayout layout, int room) {
        final List<PartitionMove> batch = new ArrayList<>();
        for (Step step : queued.values()) {
            final PartitionMove move = step.move();
            final PartitionDescription now = step.in(layout);
            if (batch.size() < room && now != null && !isBlocked(nameOf(move), now, move.replicas(), layout)) {
                batch.add(move);
            }
        }
        boolean hasStarted = false;
        for (PartitionOutcome outcome : batch.isEmpty() ? List.<PartitionOutcome>of() : admin.reassign(batch)) {
            final TopicPartition name = new TopicPartition(outcome.topic(), outcome.partition());
            if (outcome.isMet()) {
                final Step step = queued.remove(name);
                if (step != null) {
                    started.put(name, step);
                }
                hasStarted = true;
            } else {
                obstacle = outcome.message();
            }
        }
        return hasStarted;
    }

    /** Returns true once every preferred leader that is able to lead does so. */
    private boolean electLeaders(ClusterLayout layout) {
        final List<TopicPartition> away = layout.topics().stream()
                .filter(topic -> goal.topics().isEmpty() || goal.topics().contains(topic.name()))
                .flatMap(topic -> topic.partitions().stream()
                        .filter(partition -> mayElectPreferred(partition, layout))
                        .map(partition -> new TopicPartition(topic.name(), partition.partition())))
                .toList();
        if (away.isEmpty()) {
            return true;
        }
        final List<PartitionOutcome> outcomes = admin.electPreferred(goal.topics());
        obstacle = outcomes.stream()
                .filter(outcome -> !outcome.isMet())
                .map(PartitionOutcome::message)
                .findFirst()
                .orElse("the preferred leaders do not keep their leaderships");
        // A leader that has older records than the preferred one stays.
        final Set<TopicPartition> unchanged = outcomes.stream()
                .filter(outcome -> outcome.code() == ErrorCode.NO_CHANGE)
                .map(outcome -> new TopicPartition(outcome.topic(), outcome.partition()))
                .collect(Collectors.toSet());
        if (!unchanged.containsAll(away)) {
            return false;
        }
        outcomes.stream()
                .filter(outcome -> away.get(0).equals(new TopicPartition(outcome.topic(), outcome.partition())))
                .forEach(first -> LOG.warn(
                        "some leaderships were not moved: partitions={}; for example, {}",
                        away.size(),
                        first.message()));
        return true;
    }

    private static boolean mayElectPreferred(PartitionDescription partition, ClusterLayout layout) {
        final int preferred = partition.assignment().get(0);
        return partition.leader() != preferred
                && !partition.isReassigning()
                && partition.isr().contains(preferred)
                && layout.running().contains(preferred);
    }

    private MoveProgress progress() {
        return new MoveProgress(
                List.copyOf(planned.values()),
                copies,
                planned.size() - queued.size() - started.size(),
                List.copyOf(waitingFor));
    }

    private void report() {
        final MoveProgress progress = progress();
        if (!progress.equals(reported)) {
            reported = progress;
            pauseNs = PAUSE_MIN_NS;
            options.progress().accept(progress);
        }
    }

    private void pause() {
        final long nowNs = admin.nowNs();
        if (nowNs - unblockedNs > BLOCKED_MAX_NS) {
            throw incomplete(ErrorCode.REPLICAS_NOT_READY, obstacle);
        }
        final Duration elapsed = Duration.ofNanos(nowNs - startNs);
        if (options.timeout().filter(limit -> elapsed.compareTo(limit) > 0).isPresent()) {
            throw incomplete(
                    ErrorCode.REQUEST_TIMED_OUT, waitingFor.isEmpty() ? "timed out" : "timed out, " + obstacle);
        }
        LockSupport.parkNanos(pauseNs);
        pauseNs = Math.min(PAUSE_MAX_NS, pauseNs + pauseNs / 2);
        if (Thread.currentThread().isInterrupted()) {
            throw incomplete(ErrorCode.REQUEST_TIMED_OUT, "interrupted");
        }
    }

    private TidemarkException incomplete(ErrorCode code, String reason) {
        return new TidemarkException(
                code,
                reason + "; completed=" + progress().completed() + ", planned=" + planned.size()
                        + "; reassignments that have started continue, repeat the operation to resume",
                null,
                true);
    }
}
