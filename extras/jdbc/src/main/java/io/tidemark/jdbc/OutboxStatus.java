package io.tidemark.jdbc;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one instance knows about its {@link Outbox}.
 *
 * @param isRelay whether this instance publishes the rows
 * @param oldestAge the age of the oldest row for its cluster that this instance last saw, or zero if it saw none
 * @param held the rows that cannot be published. Only the relay knows them
 * @param error why this instance cannot use the database or the cluster, or null
 */
public record OutboxStatus(
        boolean isRelay,
        Duration oldestAge,
        List<HeldRow> held,
        @Nullable String error) {
    /**
     * A row that the relay keeps trying to publish.
     *
     * @param id its id in the table {@code tidemark_outbox}
     * @param topic the topic of its record
     * @param holdsTopic whether the whole topic waits, and not only the later rows of its key, if it has one
     * @param error the reason
     */
    public record HeldRow(long id, String topic, boolean holdsTopic, String error) {
        @Override
        public String toString() {
            return "an outbox row holds back its " + (holdsTopic ? "topic" : "key") + ": id=" + id + ", topic=" + topic
                    + ", cause=" + error + "; to give it up, run DELETE FROM tidemark_outbox WHERE id = " + id;
        }
    }
}
