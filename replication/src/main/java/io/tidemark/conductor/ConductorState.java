package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.session.LeaseHolder;
import java.util.function.Consumer;

/**
 * The parts of a conductor that exist before its thread starts, because other threads use them.
 *
 * @param onRejected fails the broker, because it is barred from the cluster
 */
record ConductorState(
        ConductorContext context,
        ConductorQueue queue,
        ClusterView view,
        LeaseHolder lease,
        MissedElections missedElections,
        ConductorEventLogger log,
        Consumer<String> onRejected) {
    static ConductorState create(ConductorContext context, Consumer<String> onRejected) {
        ClusterView view = new ClusterView();
        return new ConductorState(
                context,
                new ConductorQueue(context.name(), ConductorQueue.CAPACITY),
                view,
                new LeaseHolder(context.identity().outlivesSessions()),
                new MissedElections(view),
                new ConductorEventLogger(
                        context.identity().brokerId(),
                        view,
                        context.counters(),
                        () -> context.stores().current().name().startsWith("local:")),
                onRejected);
    }
}
