package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.log.Log;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.sbe.FetchReplyDecoder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Followers with diverged logs or stale fetch replies. */
class LaneDivergenceTest extends LaneFixture {
    private long produce(LaneClient client, PartitionId pid, int acks, String value) {
        long id = client.produce(pid, -1, acks, value);
        cluster.run();
        return id;
    }

    /** A leader that is alone in the ISR commits what it appends, so only a declared loss removes its tail. */
    private void electUnclean(PartitionId pid, int leader) {
        cluster.publish(
                pid, cluster.state(pid).withUncleanLeader(cluster.node(leader).self()));
    }

    private void assertSameLog(PartitionId pid, long end, int... brokers) {
        byte[] expected = LaneCluster.bytesOf(cluster.node(brokers[0]).log(pid), end);
        for (int broker : brokers) {
            assertEquals(end, cluster.node(broker).log(pid).logEndOffset(), "broker=" + broker);
            assertArrayEquals(expected, LaneCluster.bytesOf(cluster.node(broker).log(pid), end));
        }
    }

    // RP-01 (i): R=2, minIsr=1. B restarts knowing an old HW, then A dies before B fetches: B keeps what was committed.
    @Test
    void shouldKeepCommittedRecordsWhenAFollowerRestartsAndLeads() {
        PartitionId pid = cluster.create(0, 1, 1, 2);
        cluster.advanceMs(1000);
        LaneClient client = connect(1);
        produce(client, pid, ALL, "m1");
        long id = produce(client, pid, ALL, "m2");
        assertEquals(ErrorCode.NONE, client.reply(id).code());
        assertEquals(1, cluster.node(2).gauge(pid).highWatermark());
        cluster.node(2).stop();
        cluster.node(2).start();
        cluster.node(1).stop();
        cluster.publishBrokers();
        cluster.node(2).apply(pid, cluster.state(pid));
        cluster.run();
        assertEquals(2, cluster.node(2).log(pid).logEndOffset());
        cluster.elect(pid, 2, 2);
        assertEquals(2, cluster.node(2).log(pid).logEndOffset());
        assertEquals(2, cluster.node(2).gauge(pid).highWatermark());
    }

    // RP-06: F misses B's epoch and A leads again. F's tail from epoch 0 is truncated.
    @Test
    void shouldReconcileInEachEpochAlsoWithTheSameLeader() {
        PartitionId pid = cluster.create(0, 1, 1, 2, 3);
        cluster.advanceMs(1000);
        LaneClient a = connect(1);
        produce(a, pid, ALL, "common");
        // Node 3 leads briefly and appends an unreplicated tail.
        PartitionState strayed = cluster.electing(pid, 3, 3);
        cluster.network.cut(cluster.node(1).transport(), cluster.node(3).transport());
        cluster.network.cut(cluster.node(3).transport(), cluster.node(1).transport());
        cluster.node(3).apply(pid, strayed);
        cluster.run();
        LaneClient c = connect(3);
        produce(c, pid, LEADER, "tail-1");
        produce(c, pid, LEADER, "tail-2");
        assertEquals(3, cluster.node(3).log(pid).logEndOffset());
        // Epochs 1 (elsewhere) and 2: node 2 rules and appends, then node 1 leads again with node 2's records.
        PartitionState two = cluster.electing(pid, 2, 1, 2)
                .withLeader(
                        cluster.node(2).self(),
                        List.of(cluster.node(1).self(), cluster.node(2).self()),
                        List.of());
        cluster.states.put(pid, two);
        cluster.node(1).apply(pid, two);
        cluster.node(2).apply(pid, two);
        cluster.run();
        LaneClient b = connect(2);
        produce(b, pid, ALL, "ruled-by-b");
        electUnclean(pid, 1);
        cluster.advanceMs(1000);
        assertSameLog(pid, 2, 1, 2, 3);
        assertEquals(1L, cluster.node(3).counters.snapshot().get("log.truncations"));
    }

    @Test
    void shouldLogTheOffsetsOfATruncatedTail() {
        Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark.pipeline.append");
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        logger.addAppender(lines);
        logger.setLevel(Level.INFO);
        try {
            shouldReconcileInEachEpochAlsoWithTheSameLeader();
        } finally {
            logger.setLevel(null);
            logger.detachAppender(lines);
        }
        assertTrue(lines.list.toString().contains("that its leader lacks: offsets=[1, 3)"), lines.list::toString);
    }

    // Without the end of the common prefix in the reply, the follower would discard committed records too.
    @Test
    void shouldTruncateADivergedLogNoFurtherThanWhereTheLeadersEpochEnds() {
        PartitionId pid = cluster.create(0, 1, 1, 2);
        cluster.advanceMs(1000);
        LaneClient client = connect(1);
        for (int i = 0; i < 5; i++) {
            produce(client, pid, ALL, "common");
        }
        // Node 2 leads briefly and appends an unreplicated tail; then node 1 leads again.
        PartitionState strayed = cluster.electing(pid, 2, 2);
        cluster.node(2).apply(pid, strayed);
        cluster.run();
        produce(connect(2), pid, LEADER, "tail");
        assertEquals(6, cluster.node(2).log(pid).logEndOffset());
        long[] least = {Long.MAX_VALUE};
        cluster.network.intercept(sent -> {
            least[0] = Math.min(least[0], cluster.node(2).log(pid).logEndOffset());
            return sent;
        });
        PartitionState back = strayed.withUncleanLeader(cluster.node(1).self());
        cluster.publish(pid, back);
        cluster.advanceMs(200);
        assertEquals(5, least[0]);
        assertSameLog(pid, 5, 1, 2);
    }

    // RP-07: the DIVERGED reply carries a HW above the former leader's tail.
    @Test
    void shouldIgnoreTheHighWatermarkOfADivergingReply() {
        PartitionId pid = cluster.create(0, 1, 1, 2, 3);
        cluster.advanceMs(1000);
        LaneClient client = connect(1);
        produce(client, pid, ALL, "committed");
        cluster.advanceMs(600);
        cluster.network.intercept(
                sent -> sent.templateId() == FetchReplyDecoder.TEMPLATE_ID && sent.payload().length > 0 ? null : sent);
        for (int i = 0; i < 5; i++) {
            produce(client, pid, LEADER, "uncommitted");
        }
        cluster.network.cut(cluster.node(2).transport(), cluster.node(1).transport());
        cluster.network.cut(cluster.node(3).transport(), cluster.node(1).transport());
        PartitionState second = cluster.electing(pid, 2, 2, 3);
        cluster.states.put(pid, second);
        cluster.network.intercept(sent -> sent);
        cluster.node(2).apply(pid, second);
        cluster.node(3).apply(pid, second);
        cluster.advanceMs(200);
        LaneClient next = connect(2);
        for (int i = 0; i < 3; i++) {
            produce(next, pid, ALL, "other");
        }
        assertEquals(4, cluster.node(2).gauge(pid).highWatermark());
        long[] seen = {0};
        cluster.network.intercept(sent -> {
            long highWatermark = cluster.node(1).gauge(pid).highWatermark();
            if (cluster.node(1).log(pid).logEndOffset() > 4) {
                seen[0] = Math.max(seen[0], highWatermark);
            }
            return sent;
        });
        cluster.node(1).apply(pid, second);
        cluster.advanceMs(600);
        assertEquals(1, seen[0], "HW of node 1 while it still had its own tail");
        assertSameLog(pid, 4, 1, 2, 3);
    }

    // A follower ignores the high watermark in an error reply, so the leader must send it again.
    @Test
    void shouldResendTheHighWatermarkAfterAnErrorReply() {
        PartitionId pid = cluster.create(0, 1, 1, 2);
        cluster.advanceMs(1000);
        LaneClient client = connect(1);
        produce(client, pid, ALL, "m1");
        assertEquals(0, cluster.node(2).gauge(pid).highWatermark());
        PartitionState next = cluster.electing(pid, 1, 1, 2);
        cluster.states.put(pid, next);
        // The follower learns the new epoch before the leader does.
        cluster.node(2).apply(pid, next);
        cluster.run();
        cluster.node(1).apply(pid, next);
        cluster.advanceMs(2000);
        assertEquals(1, cluster.node(1).gauge(pid).highWatermark());
        assertEquals(1, cluster.node(2).gauge(pid).highWatermark());
    }

    // RP-18: divergence is still detected after a thousand empty replies.
    @Test
    void shouldRememberTheLastEpochOverEmptyReplies() {
        PartitionId pid = cluster.create(0, 1, 1, 2);
        cluster.advanceMs(1000);
        LaneClient client = connect(1);
        produce(client, pid, ALL, "m1");
        int[] empty = {0};
        cluster.network.intercept(sent -> {
            empty[0] += sent.templateId() == FetchReplyDecoder.TEMPLATE_ID && sent.payload().length == 0 ? 1 : 0;
            return sent;
        });
        for (int i = 0; i < 1000; i++) {
            cluster.nowNs += 501_000_000L;
            cluster.run();
        }
        assertTrue(empty[0] >= 1000, "empty replies: " + empty[0]);
        // Node 2 leads briefly and appends an unreplicated tail; then node 1 leads again.
        PartitionState strayed = cluster.electing(pid, 2, 2);
        cluster.node(2).apply(pid, strayed);
        cluster.run();
        LaneClient other = connect(2);
        produce(other, pid, LEADER, "tail");
        assertEquals(2, cluster.node(2).log(pid).logEndOffset());
        PartitionState back = strayed.withUncleanLeader(cluster.node(1).self());
        cluster.publish(pid, back);
        cluster.advanceMs(200);
        assertSameLog(pid, 1, 1, 2);
    }

    // RP-19: replies from epoch 0, with data and with an error, reach broker 3 one or two epochs later. It drops them
    // and continues fetching immediately.
    @ParameterizedTest
    @ValueSource(strings = {"1", "2", "1 1", "2 1", "1 2"})
    @Tag("slow")
    void shouldDropRepliesOfAnotherEpoch(String leaders) {
        PartitionId pid = cluster.create(0, 1, 1, 2, 3);
        // Keeps the connection to broker 1 open when that does not lead the other partition any more.
        cluster.create(1, 1, 1, 2, 3);
        cluster.advanceMs(1000);
        cluster.node(3).transport().frozen = true;
        produce(client, pid, LEADER, "m1");
        int leader = 1;
        for (String next : leaders.split(" ", -1)) {
            leader = Integer.parseInt(next);
            PartitionState state = cluster.electing(pid, leader, 1, 2, 3);
            // The leader learns its epoch first and rejects the older fetch.
            tellOnly(state, pid, leader);
            tellOnly(state, pid, 1, 2, 3);
        }
        assertEquals(0, cluster.node(3).log(pid).logEndOffset());
        cluster.node(3).transport().frozen = false;
        cluster.run();
        assertSameLog(pid, 1, 1, 2, 3);
        LaneClient other = connect(leader);
        long id = produce(other, pid, ALL, "m2");
        assertEquals(ErrorCode.NONE, other.reply(id).code());
        assertSameLog(pid, 2, 1, 2, 3);
    }

    // RP-19: a DIVERGED reply from epoch 2 reaches broker 3 in epoch 4, when the leader has the record again.
    @Test
    void shouldTruncateNothingByAReplyOfAnEarlierEpoch() {
        PartitionId pid = cluster.create(0, 1, 1, 2, 3);
        // Keeps the connection to broker 1 open.
        cluster.create(1, 1, 1, 2, 3);
        cluster.advanceMs(1000);
        produce(client, pid, ALL, "common");
        tellOnly(cluster.electing(pid, 2, 2, 3), pid, 2, 3);
        produce(connect(2), pid, ALL, "last");
        PartitionState without = cluster.electing(pid, 1, 1);
        tellOnly(without, pid, 1);
        cluster.node(3).transport().frozen = true;
        tellOnly(without, pid, 3);
        tellOnly(cluster.electing(pid, 2, 1, 2, 3), pid, 1, 2, 3);
        assertEquals(2, cluster.node(1).log(pid).logEndOffset());
        tellOnly(cluster.electing(pid, 1, 1, 2, 3), pid, 1, 2, 3);
        cluster.node(3).transport().frozen = false;
        cluster.advanceMs(200);
        assertEquals(0L, cluster.node(3).counters.snapshot().get("log.truncations"));
        assertSameLog(pid, 2, 1, 2, 3);
    }

    // A corrupt log is replaced by an empty one while a reply is in flight. Offsets may have gaps, so appending that
    // reply would put the replica in sync without the earlier records.
    @Test
    void shouldFillANewLogFromItsBeginning() {
        PartitionId pid = cluster.create(0, 1, 1, 2);
        // Keeps the connection to broker 1 open.
        cluster.create(1, 1, 1, 2);
        cluster.advanceMs(1000);
        LaneClient client = connect(1);
        for (int i = 0; i < 3; i++) {
            produce(client, pid, ALL, "v" + i);
        }
        LaneNode follower = cluster.node(2);
        follower.transport().frozen = true;
        produce(client, pid, LEADER, "late");
        follower.proxy().release(pid, () -> {});
        cluster.run();
        follower.renew(pid);
        cluster.publish(pid, cluster.state(pid).withNextEpoch());
        cluster.run();
        follower.transport().frozen = false;
        cluster.advanceMs(200);
        assertSameLog(pid, 4, 1, 2);
    }

    // RP-22: an idle topic; the follower loses its disk and comes back: it is complete and in the ISR without traffic.
    @Test
    void shouldRefillAWipedFollowerWithoutNewTraffic() throws IOException {
        PartitionId pid = cluster.create(0, 1, 1, 2);
        cluster.advanceMs(1000);
        LaneClient client = connect(1);
        for (int i = 0; i < 10; i++) {
            produce(client, pid, ALL, "v" + i);
        }
        cluster.node(2).stop();
        cluster.node(1).proxy().peerDead(2, 1);
        try (Stream<Path> files = Files.walk(cluster.node(2).directory)) {
            for (Path path : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
        cluster.run();
        assertFalse(cluster.state(pid).isInIsr(2, 1));
        cluster.node(2).start();
        cluster.publishBrokers();
        cluster.node(2).apply(pid, cluster.state(pid));
        cluster.advanceMs(1000);
        assertSameLog(pid, 10, 1, 2);
        assertTrue(cluster.state(pid).isr().contains(new Replica(2, 2)));
    }

    // A follower that ends below the leader's log start restarts there; its HW goes along.
    @Test
    void shouldRestartAtTheLeadersLogStart() {
        PartitionId pid = cluster.create(0, 1, 1, 2);
        cluster.advanceMs(1000);
        LaneClient client = connect(1);
        produce(client, pid, ALL, "v0");
        cluster.node(2).stop();
        cluster.node(1).proxy().peerDead(2, 1);
        cluster.run();
        cluster.node(1).stop();
        cluster.node(1).start();
        cluster.publishBrokers();
        cluster.node(1).apply(pid, cluster.state(pid));
        cluster.run();
        cluster.node(1).log(pid).truncateFullyAndStartAt(1000);
        cluster.elect(pid, 1, 1);
        LaneClient again = connect(1);
        produce(again, pid, ALL, "v1000");
        cluster.node(2).start();
        cluster.publishBrokers();
        cluster.node(2).apply(pid, cluster.state(pid));
        cluster.advanceMs(1500);
        assertEquals(1000, cluster.node(2).log(pid).logStartOffset());
        assertSameLog(pid, 1001, 1, 2);
        assertEquals(1001, cluster.node(2).gauge(pid).highWatermark());
    }

    /** Starts an epoch known only to its leader. */
    private void leadAlone(PartitionId pid, int broker) {
        tellOnly(cluster.electing(pid, broker, broker), pid, broker);
    }

    private void tellOnly(PartitionState next, PartitionId pid, int... brokers) {
        cluster.states.put(pid, next);
        for (int broker : brokers) {
            cluster.node(broker).apply(pid, next);
        }
        cluster.run();
    }

    // RP-02, KIP-279: the leader has epochs 0, 1, 4 and the follower 0, 2, 3. They converge in at most one round per
    // epoch, without truncating the common prefix.
    @Test
    void shouldFindTheCommonPartOfTwoHistoriesThatBothDiverged() {
        PartitionId pid = cluster.create(0, 1, 1, 2);
        cluster.advanceMs(1000);
        for (int i = 0; i < 8; i++) {
            produce(client, pid, ALL, "common");
        }
        int[][] terms = {{1, 2}, {2, 3}, {2, 1}, {1, 1}};
        LaneClient other = connect(2);
        for (int[] term : terms) {
            leadAlone(pid, term[0]);
            for (int i = 0; i < term[1]; i++) {
                produce(term[0] == 1 ? client : other, pid, LEADER, "only-on-" + term[0]);
            }
        }
        assertEquals(11, cluster.node(1).log(pid).logEndOffset());
        assertEquals(12, cluster.node(2).log(pid).logEndOffset());
        long[] least = {Long.MAX_VALUE};
        cluster.network.intercept(sent -> {
            least[0] = Math.min(least[0], cluster.node(2).log(pid).logEndOffset());
            return sent;
        });

        electUnclean(pid, 1);
        cluster.advanceMs(1000);

        assertSameLog(pid, 11, 1, 2);
        assertEquals(8, least[0]);
        assertTrue(cluster.node(2).counters.snapshot().getOrDefault("log.truncations", 99L) <= 4);
    }

    // RP-04, KAFKA-7415: empty epochs also determine the truncation offset.
    @Test
    void shouldKnowWhereEpochsWithoutRecordsBegan() {
        PartitionId pid = cluster.create(0, 1, 1, 2, 3);
        cluster.advanceMs(1000);
        produce(client, pid, ALL, "common");
        leadAlone(pid, 3);
        LaneClient c = connect(3);
        produce(c, pid, LEADER, "tail-1");
        produce(c, pid, LEADER, "tail-2");
        for (int leader : new int[] {1, 2, 1}) {
            tellOnly(cluster.electing(pid, leader, 1, 2), pid, 1, 2);
        }
        assertEquals(4, cluster.node(1).log(pid).replica().latestEpoch());
        assertEquals(new EpochEnd(0, 1), cluster.node(1).log(pid).replica().endOffsetForEpoch(1));
        assertEquals(
                new EpochEnd(Log.NO_EPOCH, 0),
                cluster.node(1).log(pid).replica().endOffsetForEpoch(-1));

        electUnclean(pid, 1);
        cluster.advanceMs(1000);

        assertSameLog(pid, 1, 1, 2, 3);
    }

    // RP-08, KAFKA-9491: a follower restarts at the leader's log start and is elected before it receives a high
    // watermark.
    @Test
    void shouldServeFromTheLogStartRightAfterItBeganThere() {
        PartitionId pid = cluster.create(0, 1, 1, 2);
        cluster.advanceMs(1000);
        produce(client, pid, ALL, "common");
        leadAlone(pid, 2);
        LaneClient b = connect(2);
        produce(b, pid, LEADER, "tail");
        leadAlone(pid, 1);
        for (int i = 0; i < 8; i++) {
            produce(client, pid, ALL, "later");
        }
        cluster.node(1).log(pid).deleteRecordsBefore(6);
        cluster.network.intercept(
                sent -> sent.templateId() == FetchReplyDecoder.TEMPLATE_ID && sent.payload().length > 0 ? null : sent);
        cluster.elect(pid, 1, 1);
        cluster.advanceMs(200);
        assertEquals(6, cluster.node(2).log(pid).logStartOffset());
        assertEquals(6, cluster.node(2).log(pid).logEndOffset());

        cluster.elect(pid, 2, 2);
        assertEquals(6, cluster.node(2).gauge(pid).highWatermark());
        cluster.network.intercept(sent -> sent);
        long read = b.consume(pid, 6, 60_000);
        produce(b, pid, LEADER, "first");
        cluster.advanceMs(1000);
        assertEquals(List.of("first"), b.reply(read).values());
    }

    // RP-15, KAFKA-2143: F fetches from A, which is not the leader and has a shorter log.
    @Test
    void shouldTruncateNothingOnAReplyFromANonLeader() {
        PartitionId pid = cluster.create(0, 1, 1, 2, 3);
        cluster.advanceMs(1000);
        produce(client, pid, ALL, "common");
        tellOnly(cluster.electing(pid, 2, 2, 3), pid, 2, 3);
        LaneClient b = connect(2);
        for (int i = 0; i < 4; i++) {
            produce(b, pid, ALL, "later");
        }
        assertEquals(5, cluster.node(3).log(pid).logEndOffset());
        // Only F learns the next epoch; A then learns a later one in which it follows.
        tellOnly(cluster.electing(pid, 1, 1), pid, 3);
        cluster.advanceMs(500);
        assertEquals(5, cluster.node(3).log(pid).logEndOffset());
        tellOnly(cluster.electing(pid, 2, 2, 3), pid, 1);
        cluster.advanceMs(500);
        assertEquals(5, cluster.node(3).log(pid).logEndOffset());

        cluster.publish(pid, cluster.state(pid));
        cluster.advanceMs(1000);
        assertSameLog(pid, 5, 1, 2, 3);
        assertEquals(0L, cluster.node(3).counters.snapshot().get("log.truncations"));
    }

    // A restored store still lists node 3 in the ISR.
    @Test
    void shouldTruncateCommittedRecordsOnlyAfterADeclaredLoss() {
        PartitionId pid = cluster.create(0, 1, 1, 2, 3);
        cluster.advanceMs(1000);
        LaneClient client = connect(1);
        produce(client, pid, ALL, "common");
        cluster.node(3).stop();
        cluster.elect(pid, 1, 1, 2);
        cluster.advanceMs(1000);
        assertEquals(
                ErrorCode.NONE,
                client.reply(produce(client, pid, ALL, "committed")).code());
        cluster.advanceMs(1000);
        cluster.node(3).start();
        cluster.publishBrokers();

        cluster.elect(pid, 3, 3);
        cluster.advanceMs(3000);
        assertSameLog(pid, 2, 1, 2);
        assertEquals(1, cluster.node(2).counters.metrics().violations().count());

        electUnclean(pid, 3);
        cluster.advanceMs(3000);
        assertSameLog(pid, 1, 1, 2, 3);
        assertEquals(0, cluster.node(2).counters.metrics().violations().count());
    }
}
