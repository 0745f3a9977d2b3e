package io.tidemark.jdbc;

import io.tidemark.jdbc.OutboxTable.Head;
import io.tidemark.jdbc.OutboxTable.Survey;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Lets only one cluster relay an outbox, because a group cannot fence the relay of another cluster. An instance claims
 * the outbox when it starts, and again if the other cluster publishes nothing. Owned by the relay's thread.
 */
final class Claim {
    private final OutboxTable table;
    private final long takeoverNs;
    private boolean hasOwned;
    private List<Long> waitingIds = List.of();
    private long progressNs;

    Claim(Relay.Setup setup) {
        table = setup.table();
        takeoverNs = setup.takeover().toNanos();
    }

    /**
     * Returns whether the survey shows this cluster as the owner. Otherwise it claims the outbox.
     *
     * @throws IllegalStateException if the outbox stays with another cluster
     */
    boolean require(Survey survey, String clusterId) throws SQLException, InterruptedException {
        String owner = survey.owner().clusterId();
        if (owner.equals(clusterId)) {
            hasOwned = true;
            waitingIds = List.of();
            return true;
        }
        if (hasOwned && !owner.isEmpty() && !isAbandoned(survey)) {
            throw new IllegalStateException("an instance in another cluster publishes this outbox's rows there:"
                    + " clusterId=" + clusterId + ", otherClusterId=" + owner
                    + "; connect all instances to one cluster, or give each cluster its own outbox name");
        }
        table.claim(clusterId);
        hasOwned = true;
        waitingIds = List.of();
        if (!owner.isEmpty() && !table.survey().heads().isEmpty()) {
            // The other relay may have read these rows, and its receipt is out of reach.
            TimeUnit.NANOSECONDS.sleep(takeoverNs);
        }
        return false;
    }

    private boolean isAbandoned(Survey survey) {
        List<Long> ids = survey.heads().stream().map(Head::id).toList();
        if (ids.isEmpty() || !ids.equals(waitingIds)) {
            waitingIds = ids;
            progressNs = survey.atNs();
        }
        return survey.atNs() - progressNs > 2 * takeoverNs;
    }
}
