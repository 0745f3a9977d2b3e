package io.tidemark.client;

import java.util.List;

/**
 * One broker's view of the cluster.
 *
 * @param clusterId the id generated when the cluster first started
 * @param controller the controller's broker id, or -1 if there is none
 * @param controllerEpoch the controller epoch
 * @param brokers the live brokers, sorted by id
 */
public record ClusterDescription(
        String clusterId, int controller, long controllerEpoch, List<BrokerDescription> brokers) {
    /**
     * Returns whether a partition has no leader, or its leader's incarnation is no longer registered.
     *
     * @param partition a partition of this cluster
     * @return true if it can be neither written nor read now
     */
    public boolean isOffline(PartitionDescription partition) {
        return brokers.stream()
                .noneMatch(broker ->
                        broker.id() == partition.leader() && broker.incarnation() == partition.leaderIncarnation());
    }
}
