package io.tidemark.broker.internal;

import io.tidemark.conductor.ConductorAgent;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.context.DiskShortage;
import io.tidemark.pipeline.context.LeaseRule;
import java.util.List;
import java.util.TreeSet;

/**
 * The topics that have a partition that rejects writes with acks ALL, as far as one broker knows.
 *
 * @param names the first names in alphabetical order
 * @param clause the text to append to a probe's reason; empty if there is no such topic
 */
record UnwritableTopics(List<String> names, String clause) {
    private static final int NAMES_MAX = 10;

    static UnwritableTopics of(ConductorAgent conductor, boolean continuesAll) {
        ClusterImage image = conductor.image();
        boolean isOutage = conductor.lease().isLapsed();
        List<Integer> silent = conductor.silentInOutage();
        TreeSet<String> all = new TreeSet<>();
        TreeSet<String> held = new TreeSet<>();
        TreeSet<String> full = new TreeSet<>();
        boolean isFull = conductor.diskShortage().filter(DiskShortage::isFull).isPresent();
        image.forEachPartition((id, known) -> image.topic(id.topicId()).ifPresent(topic -> {
            PartitionState state = known.state();
            boolean needsLease = !LeaseRule.hasEnoughFollowers(state)
                    || state.isr().stream().anyMatch(member -> silent.contains(member.broker()))
                    || (!continuesAll && topic.config().isUncleanElectionAllowed() && LeaseRule.lacksReplica(state));
            if (!state.hasMinIsr() || image.offlineReasons().containsKey(id) || (isOutage && needsLease)) {
                all.add(topic.name());
            }
            if (isFull && !topic.isInternal() && dependsOn(state, conductor.brokerId())) {
                full.add(topic.name());
            }
            if (state.repair().isHeld()) {
                held.add(topic.name());
            }
        }));
        String advice = isOutage
                ? "restore the connection to the coordination store"
                : "start the missing brokers or free their disks, or lower min.isr if the partition has a leader";
        if (!isOutage && !held.isEmpty()) {
            advice = "the repair of the metadata waits, and 'tidemark topic describe " + held.first()
                    + "' says for what";
        }
        String clause = "; topics reject writes because too few replicas are in sync: count=" + all.size() + ", topics="
                + first(all) + (silent.isEmpty() ? "" : ", unreachable brokers=" + silent) + "; " + advice;
        String ofDisk = "; topics reject writes because of this disk: count=" + full.size() + ", topics=" + first(full);
        String clauses = (full.isEmpty() ? "" : ofDisk) + (all.isEmpty() ? "" : clause);
        all.addAll(full);
        return new UnwritableTopics(first(all), clauses);
    }

    /** Whether the other members of the ISR are too few to continue without the broker. */
    private static boolean dependsOn(PartitionState state, int broker) {
        long others =
                state.isr().stream().filter(member -> member.broker() != broker).count();
        return state.assignment().contains(broker) && others < state.effectiveMinIsr();
    }

    private static List<String> first(TreeSet<String> names) {
        return names.stream().limit(NAMES_MAX).toList();
    }
}
