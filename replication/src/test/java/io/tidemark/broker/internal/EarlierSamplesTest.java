package io.tidemark.broker.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.partition.PartitionId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class EarlierSamplesTest {
    private static final ClusterSample.Offset UNCOMMITTED =
            new ClusterSample.Offset("new", new PartitionId(new UUID(1, 1), 0), -1, 5, 20_000);

    private final EarlierSamples earlier = new EarlierSamples();

    private void add(long timeMs, ClusterSample.Group... groups) {
        earlier.add(new ClusterSample(
                timeMs, Map.of(), Map.of(), Map.of(), List.of(groups), true, 0, Map.of(), ClusterSample.Usage.NONE));
    }

    private static ClusterSample.Group group(String id, int offsets) {
        return new ClusterSample.Group(id, "Stable", 1, 1, Collections.nCopies(offsets, UNCOMMITTED));
    }

    @Test
    void shouldKeepATopicWithoutCommitsBesideThoseThatAnEmptyGroupStillLists() {
        var committed = new ClusterSample.Offset("old", new PartitionId(new UUID(2, 2), 0), 3, 0, 0);
        add(1, group("g", 1));
        add(2, new ClusterSample.Group("g", "Empty", 1, 0, List.of(committed)));
        assertEquals(Map.of("g", List.of(UNCOMMITTED, committed)), earlier.offsets());

        add(3, group("g", 1));
        assertEquals(Map.of("g", List.of(UNCOMMITTED)), earlier.offsets());
    }

    @Test
    void shouldForgetAGroupThatStaysAway() {
        add(1, group("g", 1));
        add(2);
        add(2 + EarlierSamples.KEPT_MS);
        assertEquals(Set.of("g"), earlier.offsets().keySet());
        add(3 + EarlierSamples.KEPT_MS);
        assertEquals(Map.of(), earlier.offsets());
    }

    @Test
    void shouldForgetTheFirstDepartureAtTheLimit() {
        add(1, group("first", 1));
        add(2, group("second", EarlierSamples.DEPARTED_OFFSETS_MAX - 1));
        add(3, group("third", 1));
        assertEquals(Set.of("first", "second", "third"), earlier.offsets().keySet());
        add(4);
        assertEquals(Set.of("second", "third"), earlier.offsets().keySet());
    }
}
