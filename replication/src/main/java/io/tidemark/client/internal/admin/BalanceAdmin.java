package io.tidemark.client.internal.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.DrainState;
import io.tidemark.client.MoveOptions;
import io.tidemark.client.MoveProgress;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.PartitionOutcome;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.DrainAction;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rebalances, drains brokers and changes replication factors, each as the goal of a {@link MoveRun}. */
final class BalanceAdmin {
    private static final Logger LOG = LoggerFactory.getLogger(Admin.class);
    private static final long SETTING_WAIT_NS = TimeUnit.SECONDS.toNanos(2);

    private final ClientAdmin admin;

    BalanceAdmin(ClientAdmin admin) {
        this.admin = admin;
    }

    MoveProgress rebalance(MoveOptions options) {
        final MoveRun.Goal goal =
                new MoveRun.Goal(this::planRebalance, (topic, partition) -> true, () -> {}, List.of());
        return run(goal, options, () -> {});
    }

    /** A broker that is only restarting must not lose all of its replicas. */
    private List<PartitionMove> planRebalance(ClusterLayout layout, Set<Integer> closed) {
        final Set<Integer> drained = drained().keySet();
        final List<Integer> down = layout.down(layout.partitions()
                .flatMap(partition -> partition.assignment().stream())
                .filter(broker -> !drained.contains(broker)));
        if (!down.isEmpty()) {
            throw new IllegalArgumentException("cannot rebalance while brokers with replicas are down: brokers=" + down
                    + "; start them, or drain them");
        }
        return ReassignmentPlan.rebalance(layout.topics(), layout.eligible(drained), closed);
    }

    MoveProgress drain(List<Integer> brokers, MoveOptions options) {
        if (brokers.isEmpty()) {
            throw new IllegalArgumentException("no brokers given: brokers=[]; specify at least one");
        }
        brokers.forEach(broker -> drainStep(broker, DrainAction.CHECK));
        warnOfMembers(brokers);
        final MoveRun.Goal goal = new MoveRun.Goal(
                (layout, closed) -> planDrain(layout, closed, brokers),
                (topic, partition) -> ReassignmentPlan.holders(partition).anyMatch(brokers::contains),
                () -> requireNotCancelled(brokers),
                List.of());
        final MoveProgress result =
                run(goal, options, () -> brokers.forEach(broker -> drainStep(broker, DrainAction.START)));
        if (!options.isDryRun()) {
            brokers.forEach(broker -> drainStep(broker, DrainAction.RETIRE));
        }
        return result;
    }

    private void warnOfMembers(List<Integer> brokers) {
        final List<EnsembleMember> members;
        try {
            final int controller = admin.describeCluster().controller();
            members = controller < 0 ? List.of() : admin.ensembleMembers(controller);
        } catch (TidemarkException failure) {
            LOG.warn("cannot tell whether the brokers run members of an embedded ZooKeeper: {}", failure.getMessage());
            return;
        }
        members.stream()
                .filter(member -> brokers.contains(member.id()))
                .forEach(member -> LOG.warn(
                        "a drain does not remove the broker's member of the embedded ZooKeeper: broker={}, address={},"
                                + " members={}; without it the ensemble tolerates one failure less, so replace or"
                                + " remove it with 'tidemark coordination members' before you retire the host",
                        member.id(),
                        member.address(),
                        members.size()));
    }

    private List<PartitionMove> planDrain(ClusterLayout layout, Set<Integer> closed, List<Integer> brokers) {
        final Set<Integer> drained = new HashSet<>(drained().keySet());
        drained.addAll(brokers);
        if (layout.eligible(drained).isEmpty()) {
            throw new IllegalArgumentException("too few brokers: no running broker would remain, brokers=" + brokers
                    + "; start another one first");
        }
        return ReassignmentPlan.drain(layout.topics(), layout.eligible(drained), closed, brokers, drained);
    }

    /** Another run may have retired a broker, which is then not listed unless it is running. */
    private void requireNotCancelled(List<Integer> brokers) {
        final Set<Integer> drained = drained().keySet();
        brokers.stream().filter(broker -> !drained.contains(broker)).forEach(id -> drainStep(id, DrainAction.RETIRE));
    }

    void cancelDrain(int broker) {
        final boolean wasDraining = drainStep(broker, DrainAction.CHECK).get(broker) == DrainState.DRAINING;
        drainStep(broker, DrainAction.CANCEL);
        if (!wasDraining) {
            return;
        }
        final List<AdminCommand.Target> restored = new ArrayList<>();
        for (TopicDescription topic : admin.layout(List.of()).topics()) {
            for (PartitionDescription partition : topic.partitions()) {
                if (partition.removing().contains(broker)) {
                    restored.add(new AdminCommand.Target(topic.name(), partition.partition(), List.of()));
                }
            }
        }
        final List<PartitionOutcome> outcomes = restored.isEmpty() ? List.of() : admin.cancel(restored);
        restoreThrottle();
        for (PartitionOutcome outcome : outcomes) {
            if (!outcome.isMet() && outcome.code() != ErrorCode.UNKNOWN_TOPIC) {
                throw new TidemarkException(
                        outcome.code(),
                        "the drain is cancelled, but a reassignment continues: " + outcome.message()
                                + "; to cancel it later, run 'tidemark topic reassign cancel " + outcome.topic() + "'",
                        null,
                        true);
            }
        }
    }

    MoveProgress setReplicationFactor(String name, int factor, MoveOptions options) {
        if (factor < 1) {
            throw new IllegalArgumentException("invalid replication factor: topic=" + name + ", replicationFactor="
                    + factor + "; choose 1 or more");
        }
        final TopicDescription before = requireMinIsrAtMost(name, factor);
        final MoveRun.Goal goal = new MoveRun.Goal(
                (layout, closed) -> planFactor(layout, closed, before, factor),
                (topic, partition) -> topic.name().equals(name),
                () -> {},
                List.of(name));
        return run(goal, options, () -> {});
    }

    /** Waits briefly, because a min ISR that was just lowered reaches the partitions after the reply. */
    private TopicDescription requireMinIsrAtMost(String name, int factor) {
        final long startNs = admin.nowNs();
        while (true) {
            final TopicDescription topic = admin.describeTopic(name);
            final int minIsr = topic.partitions().stream()
                    .mapToInt(partition ->
                            Math.min(partition.minIsr(), partition.assignment().size()))
                    .max()
                    .orElse(1);
            if (minIsr <= factor) {
                return topic;
            }
            if (admin.nowNs() - startNs > SETTING_WAIT_NS) {
                throw new IllegalArgumentException("the replication factor would be below min ISR: topic=" + name
                        + ", replicationFactor=" + factor + ", min.isr=" + minIsr
                        + "; lower min.isr first, if fewer copies of an acknowledged record are enough");
            }
            LockSupport.parkNanos(SETTING_WAIT_NS / 50);
        }
    }

    private List<PartitionMove> planFactor(
            ClusterLayout layout, Set<Integer> closed, TopicDescription before, int factor) {
        final TopicDescription topic = layout.topic(before.name());
        if (topic == null || !topic.topicId().equals(before.topicId())) {
            throw new UnknownTopicException("the topic was deleted: topic=" + before.name());
        }
        final Set<Integer> drained = drained().keySet();
        return ReassignmentPlan.resize(topic, factor, layout.topics(), layout.eligible(drained), closed, drained);
    }

    /** Nothing changes unless the first plan succeeds. */
    private MoveProgress run(MoveRun.Goal goal, MoveOptions options, Runnable begin) {
        final MoveRun run = new MoveRun(admin, goal, options);
        final MoveProgress plan = run.plan();
        if (options.isDryRun()) {
            return plan;
        }
        begin.run();
        options.throttle().ifPresent(this::setThrottle);
        final MoveProgress result;
        try {
            result = run.complete();
        } catch (TidemarkException failure) {
            if (!run.hasStartedMoves() || failure instanceof UnknownTopicException) {
                try {
                    restoreThrottle();
                } catch (TidemarkException another) {
                    failure.addSuppressed(another);
                }
            }
            throw failure;
        }
        restoreThrottle();
        return result;
    }

    /** The controller saves the previous throttle. */
    private void setThrottle(long rate) {
        admin.throttle(
                "setting", Map.of(AdminSettings.THROTTLE_BYTES, Long.toString(rate), AdminSettings.TEMPORARY, "true"));
    }

    /** Also ends the temporary throttle of an interrupted run. */
    private void restoreThrottle() {
        admin.throttle("restoring", Map.of(AdminSettings.THROTTLE_BYTES, "", AdminSettings.TEMPORARY, "true"));
    }

    Map<Integer, DrainState> drained() {
        return drainStep(0, DrainAction.LIST);
    }

    private Map<Integer, DrainState> drainStep(int broker, DrainAction action) {
        final Map<Integer, DrainState> states = new TreeMap<>();
        for (AdminReply.Result result : admin.drain(broker, action).results()) {
            states.put(result.partition(), DrainState.valueOf(result.message()));
        }
        return Collections.unmodifiableMap(states);
    }
}
