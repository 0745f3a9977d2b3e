package io.tidemark.broker.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.TopicPartition;
import io.tidemark.partition.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** When a series of samples reads a log, and when it calls a group stuck. */
class RecordEndsTest {
    private static final PartitionId ID = new PartitionId(new UUID(1, 1), 0);

    private final List<TopicPartition> searches = new ArrayList<>();
    private long nowNs;
    private long searchNs;
    private long recordEnd;
    private final RecordEnds ends = new RecordEnds(() -> nowNs);
    private List<ClusterSample.Offset> last = List.of();

    /** Finds nothing if {@link #recordEnd} is negative, as with a leader that is down. */
    private Map<TopicPartition, Long> search(Map<TopicPartition, Long> highWatermarks) {
        Map<TopicPartition, Long> found = new HashMap<>();
        for (TopicPartition name : highWatermarks.keySet()) {
            searches.add(name);
            nowNs += searchNs;
            if (recordEnd >= 0) {
                found.put(name, recordEnd);
            }
        }
        return found;
    }

    /** Returns the lag in a sample that is 10 s after the last. */
    private long sample(long committed, long highWatermark) {
        SampledOffsets.Partition partition = new SampledOffsets.Partition("t", ID);
        SampledOffsets offsets = new SampledOffsets(Map.of(partition, committed), last, 10_000);
        partition.highWatermark = highWatermark;
        offsets.reportWaiting();
        ends.apply(Map.of(ID, partition), this::search);
        last = offsets;
        return offsets.get(0).lag();
    }

    private boolean isStuck(int members) {
        return !new ClusterSample.Group("g", "Stable", 1, members, last).stuck().isEmpty();
    }

    @Test
    void shouldNotCallAGroupStuckWhoseRetriesWait() {
        ClusterSample.Offset unread = new ClusterSample.Offset("t", ID, 0, 5, 600_000);
        ClusterSample.Offset waiting = new ClusterSample.Offset("t.g.tidemark-retry", ID, 0, 5, 600_000);
        assertEquals(List.of(unread), new ClusterSample.Group("g", "Stable", 1, 1, List.of(unread, waiting)).stuck());
    }

    @Test
    void shouldNotReadForAGroupThatMoves() {
        sample(0, 0);
        assertEquals(5, sample(10, 15));
        assertEquals(5, sample(20, 25));
        assertEquals(List.of(), searches);
    }

    @Test
    void shouldReadOnceForEachHighWatermark() {
        recordEnd = 14;
        assertEquals(4, sample(10, 15));
        assertEquals(4, sample(10, 15));
        assertEquals(1, searches.size());

        recordEnd = 29;
        assertEquals(19, sample(10, 30));
        assertEquals(2, searches.size());
    }

    @Test
    void shouldUseTheHighWatermarkUntilTheLeaderReplies() {
        recordEnd = -1;
        assertEquals(1, sample(10, 11));
        assertEquals(ClusterSample.UNKNOWN, sample(10, ClusterSample.UNKNOWN));
        recordEnd = 10;
        assertEquals(0, sample(10, 11));
        assertEquals(2, searches.size());
    }

    @Test
    void shouldGiveEveryPartitionItsTurn() {
        recordEnd = -1;
        Map<PartitionId, SampledOffsets.Partition> partitions = new HashMap<>();
        for (int number = 0; number < 257; number++) {
            SampledOffsets.Partition partition =
                    new SampledOffsets.Partition("t", new PartitionId(ID.topicId(), number));
            partition.highWatermark = 1;
            partition.hasWaitingGroup = true;
            partitions.put(partition.id, partition);
        }
        ends.apply(partitions, this::search);
        assertEquals(256, searches.size());
        ends.apply(partitions, this::search);
        assertEquals(257, Set.copyOf(searches).size());
    }

    @Test
    void shouldFollowAbortedTransactionsWithinATenthOfTheTime() {
        recordEnd = 10;
        assertEquals(0, sample(10, 11));
        searchNs = 100;
        assertEquals(0, sample(10, 20));
        assertEquals(20, sample(10, 30));
        nowNs += 900;
        assertEquals(0, sample(10, 30));
    }

    @Test
    void shouldCallAGroupStuckThatHasMembersAndWaitsWithALag() {
        IntStream.range(0, 5).forEach(i -> sample(-1, 0));
        recordEnd = 7;
        IntStream.range(0, 3).forEach(i -> assertEquals(7, sample(-1, 7)));
        assertFalse(isStuck(1));

        sample(-1, 7);
        assertTrue(isStuck(1));
        assertFalse(isStuck(0));
        sample(1, 7);
        assertFalse(isStuck(1));
    }
}
