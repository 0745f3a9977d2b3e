package io.tidemark.client.internal.agent;

import static io.tidemark.client.internal.agent.Snapshots.cluster;
import static io.tidemark.client.internal.agent.Snapshots.partition;
import static io.tidemark.client.internal.agent.Snapshots.topic;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ClusterDescription;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.support.Deadlines;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AgentPartsTest {
    // CL-11: timeouts of any length, on a clock of any value.
    @Test
    void shouldSaturateDeadlines() {
        final long forever = Deadlines.durationNs(Duration.ofSeconds(Long.MAX_VALUE));
        assertEquals(1, Deadlines.durationNs(Duration.ofNanos(1)));
        for (long now : new long[] {0, -5, Long.MAX_VALUE / 2, Long.MAX_VALUE, Long.MIN_VALUE}) {
            assertFalse(Deadlines.passed(now, Deadlines.after(now, forever)));
            assertFalse(Deadlines.passed(now + Deadlines.FOREVER_NS - 1, Deadlines.after(now, forever)));
            assertTrue(Deadlines.passed(now, Deadlines.after(now, 0)));
            assertFalse(Deadlines.passed(now, Deadlines.after(now, 1)));
            assertTrue(Deadlines.passed(now + 1, Deadlines.after(now, 1)));
            assertEquals(0, Deadlines.left(now, Deadlines.after(now, 0)));
            assertEquals(7, Deadlines.left(now, Deadlines.after(now, 7)));
        }
    }

    // CL-04, P-03: epochs never decrease for a topic id, and a replaced id is not accepted again.
    @Test
    void shouldNeverGoBackInEpochsOfOneTopicId() {
        final UUID first = new UUID(1, 1);
        final UUID second = new UUID(2, 2);
        MetadataSnapshot view = MetadataSnapshot.EMPTY.with(cluster(1), List.of(topic(first, partition(0, 1, 5, 9))));
        view = view.with(cluster(1), List.of(topic(first, partition(0, 2, 4, 99))));
        assertEquals(5, leaderEpoch(view));
        view = view.with(cluster(1), List.of(topic(first, partition(0, 2, 5, 8))));
        assertEquals(1, leader(view));
        view = view.with(cluster(1), List.of(topic(first, partition(0, 2, 5, 10), partition(1, 1, 1, 1))));
        assertEquals(2, leader(view));
        view = view.with(cluster(1), List.of(topic(first, partition(0, 2, 5, 10))));
        assertEquals(2, known(view).partitions().size());
        view = view.with(cluster(1), List.of(topic(second, partition(0, 1, 1, 1))));
        assertEquals(1, leaderEpoch(view));
        view = view.with(cluster(1), List.of(topic(first, partition(0, 2, 50, 50))));
        assertEquals(1, leaderEpoch(view));
        final ClusterDescription older = new ClusterDescription("c", 7, 0, List.of());
        assertEquals(1, view.with(older, List.of()).cluster().controller());
    }

    private static TopicDescription known(MetadataSnapshot view) {
        final TopicDescription topic = view.topic("t");
        assertNotNull(topic);
        return topic;
    }

    private static int leaderEpoch(MetadataSnapshot view) {
        return known(view).partitions().get(0).leaderEpoch();
    }

    private static int leader(MetadataSnapshot view) {
        return known(view).partitions().get(0).leader();
    }

    @Test
    void shouldRetryACallSoonAndThenBackOff() {
        final Call<?> call = new MetadataCall(List.of(), 0, 0);
        for (long pauseMs : new long[] {2, 4, 8, 16, 32, 50, 50}) {
            assertEquals(Duration.ofMillis(pauseMs), Duration.ofNanos(call.nextPauseNs()));
        }
    }

    @Test
    void shouldReadAddresses() {
        assertEquals(List.of(new HostPort("a", 1), new HostPort("::1", 65_535)), HostPort.parse("a:1, [::1]:65535"));
        assertEquals(List.of(new HostPort("a", 1)), HostPort.parse("a:1, "));
        for (String wrong : List.of("", "a", "a:", ":1", "a:0", "a:65536", ",", "a:1,,b:2", "a:x")) {
            assertThrows(IllegalArgumentException.class, () -> HostPort.parse(wrong), wrong);
        }
    }
}
