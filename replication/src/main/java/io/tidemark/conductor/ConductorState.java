package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.session.LeaseHolder;

/** The parts of a conductor that exist before its thread starts, because other threads use them. */
record ConductorState(
        ConductorContext context,
        ConductorQueue queue,
        ClusterView view,
        LeaseHolder lease,
        MissedElections missedElections,
        ConductorEventLogger log) {
    static ConductorState create(ConductorContext context) {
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
                        () -> context.stores().current().name().startsWith("local:")));
    }
}
