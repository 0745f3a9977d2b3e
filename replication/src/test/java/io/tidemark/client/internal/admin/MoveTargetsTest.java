package io.tidemark.client.internal.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.ReplicaNotice;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MoveTargetsTest {
    private static final List<Integer> OLD = List.of(1);
    private static final Map<TopicPartition, PartitionDescription> COPYING = Map.of(
            new TopicPartition("t", 0),
            new PartitionDescription(
                    0, 1, 1, 0, 0, OLD, List.of(), OLD, 1, NewTopic.Durability.REPLICATED, List.of(2), OLD, ""));

    private final Map<String, Long> leader = new HashMap<>(Map.of("throttle.wait.ms", 0L));
    private final Map<String, Long> target = new HashMap<>(Map.of("copy.offsets", 0L));
    private ErrorCode failure = ErrorCode.NONE;
    private long nowNs;
    private final MoveTargets targets = new MoveTargets(broker -> {
        if (broker == 2 && failure != ErrorCode.NONE) {
            throw new TidemarkException(failure, "", null);
        }
        return broker == 1 ? leader : target;
    });

    @Test
    void shouldWaitForACopyThatAdvancesOrIsHeldUpByItsLeader() {
        for (int i = 0; i < 10; i++) {
            pass(29);
            target.merge("copy.offsets", 1L, Long::sum);
        }
        leader.put("throttle.wait.ms", 5L);
        pass(100);
        leader.putAll(Map.of("throttle.wait.ms", 0L, "coordination.connected", 0L));
        pass(100);
        leader.put("coordination.connected", 1L);
        assertGivenUpAfter(30, "copied nothing for 30 s; check its disk, and its connections to brokers [1]");
    }

    @Test
    void shouldGiveUpAFullBrokerSoonEvenUnderAThrottle() {
        leader.put("throttle.wait.ms", 5L);
        target.put("disk.low", 1L);
        assertGivenUpAfter(4, "disk is full");
    }

    @Test
    void shouldBlameALeadersCorruptLogInsteadOfTheTarget() {
        new ReplicaNotice(ReplicaNotice.Kind.CORRUPT, 1, "other", 0, 0, 8).addTo(leader);
        pass(5);
        assertEquals(Map.of(), targets.corrupt());

        new ReplicaNotice(ReplicaNotice.Kind.CORRUPT, 1, "t", 0, 0, 8).addTo(leader);
        pass(100);
        assertEquals(Map.of(), targets.givenUp());
        assertEquals(COPYING.keySet(), targets.corrupt().keySet());
        assertTrue(targets.corrupt().toString().contains("broker=1, partitions=t-0 up to offset 7"));
    }

    @Test
    void shouldNameFailedLogs() {
        target.put("replicas.broken", 1L);
        assertGivenUpAfter(31, "logs have failed");
    }

    @Test
    void shouldGiveUpASilentBrokerButNotOneThatMayNotOrCannotTell() {
        target.clear();
        pass(100);
        failure = ErrorCode.AUTHORIZATION_FAILED;
        pass(100);
        failure = ErrorCode.REQUEST_TIMED_OUT;
        assertGivenUpAfter(30, "does not reply");
    }

    private void assertGivenUpAfter(int seconds, String cause) {
        pass(seconds - 1);
        assertEquals(Map.of(), targets.givenUp());
        pass(1);
        String reason = targets.givenUp().toString();
        assertTrue(reason.contains("broker 2 cannot") && reason.contains(cause), reason);
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            nowNs += TimeUnit.SECONDS.toNanos(1);
            targets.observe(COPYING, nowNs);
        }
    }
}
