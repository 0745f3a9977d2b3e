package io.tidemark.broker.internal.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.internal.http.LeadershipHistory.Change;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeadershipHistoryTest {
    private final LeadershipHistory history = new LeadershipHistory();

    @Test
    void shouldGroupEqualMovesAndIgnoreNewPartitions() {
        history.update(Images.of(1, 4, partition -> List.of(1)), 10);
        history.update(
                Images.of(2, 5, partition -> List.of(List.of(2, 1, 2, 3, 2).get(partition))), 20);

        assertEquals(
                List.of(
                        new Change(20, null, List.of(), 1, 2),
                        new Change(20, "orders", List.of(3), 1, LeadershipHistory.NONE),
                        new Change(20, "orders", List.of(0, 2), 1, 2)),
                history.changes());
    }

    @Test
    void shouldKeepOnlyTheNewestChanges() {
        for (int time = 0; time <= 300; time++) {
            history.update(Images.of(1 + time % 2, 1, partition -> List.of(1)), time);
        }

        assertEquals(LeadershipHistory.CHANGES_MAX, history.changes().size());
        assertEquals(300, history.changes().get(0).timeMs());
    }
}
