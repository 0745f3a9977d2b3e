package io.tidemark.jdbc;

/**
 * The rows of an {@link Outbox} that wait for a cluster other than this instance's.
 *
 * @param clusterId the id of that cluster, or empty for rows whose writer is running and has not reached its cluster
 * @param rows how many wait
 * @param moveStatement the SQL that gives them to this instance's cluster, or empty if their cluster is unknown
 */
public record OtherCluster(String clusterId, long rows, String moveStatement) {
    @Override
    public String toString() {
        if (clusterId.isEmpty()) {
            return "outbox rows wait for an instance that has not reached its cluster: rows=" + rows
                    + "; restore that instance's connection, or stop it";
        }
        return "outbox rows wait for another cluster: otherClusterId=" + clusterId + ", rows=" + rows
                + "; start an instance in that cluster. If that cluster is lost, move them to this one with: "
                + moveStatement;
    }
}
