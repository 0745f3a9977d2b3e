package io.tidemark.coordinator.group;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.tidemark.log.TopicPartition;
import io.tidemark.testing.TestSeed;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Entry;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.GroupRequest.Reconcile;
import io.tidemark.wire.RebalanceMark;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Groups that have only classic members, and for which the coordinator assigns while the policy allows it. */
class IncrementalPolicyTest extends CoordinatorCase {
    private final List<Peer> peers = new ArrayList<>();
    private final Map<TopicPartition, Integer> generations = new HashMap<>();

    private enum Kind {
        PLAIN,
        /** A consumer of release 0.8 without callbacks, which has a mark of its own. */
        PLAIN_OF_0_8,
        INCREMENTAL
    }

    @BeforeEach
    void createTopic() {
        partitionCounts.put("t", 12);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWaitForABusyMemberOnlyWithItsOwnPartitions(boolean hasFailover) {
        Peer busy = start("a", "b", "c");
        if (hasFailover) {
            coordinator = load();
        }
        busy.isBusy = true;
        Peer added = new Peer("d", Kind.INCREMENTAL);
        assertShares("[[0, 1, 2, 3], [4, 5], [6, 7, 8], [9, 10, 11]]");
        assertEquals("PreparingRebalance", describe().group().state());
        added.leave();
        peers.get(1).leave();
        assertShares("[[0, 1, 2, 3], [6, 7, 8, 9, 10, 11]]");
        ok(busy.commit());
        busy.isBusy = false;
        assertShares("[[0, 1, 2, 3, 4, 5], [6, 7, 8, 9, 10, 11]]");
        assertEquals("Stable", describe().group().state());
    }

    @Test
    void shouldAnswerANewMemberWithItsFirstPartitions() {
        Peer busy = start("a");
        busy.isBusy = true;
        Peer added = new Peer("b", Kind.INCREMENTAL);
        run();
        assertEquals(0, added.assignments);
        busy.isBusy = false;
        run();
        assertEquals(1, added.assignments);
        assertEquals(6, added.owned.size());
    }

    @Test
    void shouldGrantTheFreePartOfAFirstShare() {
        Peer busy = start("a", "c");
        busy.isBusy = true;
        Peer added = new Peer("b", Kind.INCREMENTAL);
        assertShares("[[0, 1, 2, 3, 4, 5], [8, 9, 10, 11], [6, 7]]");
        busy.isBusy = false;
        assertShares("[[0, 1, 2, 3], [8, 9, 10, 11], [4, 5, 6, 7]]");
        assertEquals(2, added.assignments);
    }

    @Test
    void shouldRemoveAMemberThatStaysBusyBeyondItsRebalanceTimeout() {
        Peer busy = start("a");
        Peer added = new Peer("b", Kind.INCREMENTAL);
        added.step();
        peers.remove(busy);
        for (int i = 0; i < 3; i++) {
            expect(ErrorCode.REBALANCE_IN_PROGRESS, heartbeat(busy.member));
            advance(REBALANCE_MS / 3);
        }
        run();
        assertEquals(12, added.owned.size());
    }

    @Test
    void shouldNotDisturbTheOwnerForAStandbyOrItsRestart() {
        partitionCounts.put("t", 1);
        Peer owner = start("a", "b");
        int generation = describe().group().generation();
        peers.remove(1);
        Peer restarted = start("b");
        assertEquals(1, restarted.assignments);
        assertEquals(generation, describe().group().generation());
        restarted.leave();
        run();
        assertEquals(1, owner.assignments);
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "PLAIN_OF_0_8"})
    void shouldGiveAPlainMemberOneClassicRebalance(Kind kind) {
        Peer busy = start("a", "b", "c");
        busy.isBusy = true;
        Peer plain = new Peer("d", kind);
        assertShares("[[0, 1, 2, 3], [], [], []]");
        coordinator = load();
        peers.forEach(Peer::loseReply);
        run();
        ok(busy.commit());
        busy.isBusy = false;
        assertShares("[[0, 1, 2], [3, 4, 5], [6, 7, 8], [9, 10, 11]]");
        assertEquals(1, plain.assignments);
        assertClassic("member " + plain.member.memberId() + " has no IncrementalRebalanceListener");
        plain.leave();
        run();
        assertTrue(describe().hasMemberDetails());
    }

    @Test
    void shouldStoreALeaveThatCompletesTheJoins() {
        Peer last = start("a");
        Peer plain = new Peer("b", Kind.PLAIN);
        plain.step();
        last.leave();
        coordinator = load();
        run();
        assertEquals(12, plain.owned.size());
    }

    /** In all but the first case, the last join has left a member with an earlier epoch. */
    @ParameterizedTest
    @CsvSource({"2, 6", "4, 6", "5, 6", "3, 2", "5, 2"})
    void shouldGiveAGroupThatTheEighthReleaseHasStoredToANewMember(int members, int partitions) {
        partitionCounts.put("t", partitions);
        storeAsEighthRelease(members);
        peers.clear();
        coordinator = load();
        assertEquals(members, describe().members().size());
        Peer next = new Peer("new", Kind.PLAIN);
        // The stored members never return, so their sessions must expire.
        for (int i = 0; i < 100 && next.owned.isEmpty(); i++) {
            next.step();
            advance(1_000);
        }
        run();
        assertEquals(partitions, next.owned.size());
        assertClassic("has no IncrementalRebalanceListener");
    }

    /** Leaves the record that release 0.8 wrote after consumers without callbacks had joined one after the other. */
    private void storeAsEighthRelease(int members) {
        start(IntStream.range(0, members).mapToObj(number -> "m" + number).toArray(String[]::new));
        var context = new Group.Context(
                (entries, transaction) -> fail("nothing is appended"),
                0,
                topic -> TopicShape.UNKNOWN,
                new IncrementalPolicy(settings.memory()),
                (group, join) -> fail("no member is removed"));
        Group stored = new Group("g", context);
        log.forEach(entry -> GroupRecords.apply(entry, id -> stored, new PendingOffsets(settings.memory())));
        assertTrue(stored.isIncremental());
        for (Peer peer : peers) {
            peer.kind = Kind.PLAIN_OF_0_8;
            Objects.requireNonNull(stored.find(peer.member.memberId(), "")).rejoin(peer.joinRequest());
        }
        log.add(stored.toRecord(0));
    }

    @Test
    void shouldLetAMemberWithAnEarlierEpochCommitBeforeALoadedGroupBecomesClassic() {
        partitionCounts.put("t", 1);
        storeAsEighthRelease(2);
        Peer owner = peers.get(0);
        coordinator = load();
        ok(owner.commit());
        assertShares("[[0], []]");
        assertClassic("has no IncrementalRebalanceListener");
    }

    @Test
    void shouldAssignPartitionsThatNoMemberHasNoticed() {
        partitionCounts.put("t", 2);
        start("a", "b");
        partitionCounts.put("t", 4);
        assertShares("[[0, 1], [2, 3]]");
    }

    @Test
    void shouldBecomeClassicInsteadOfRejectingAGroupThatOutgrowsTheMemory() {
        restart(1 << 20);
        Peer a = start("a");
        partitionCounts.put("t", 10_000);
        start("b");
        assertEquals(5000, a.owned.size());
        assertClassic("raise group.memory.bytes");
        assertEquals(List.of(), warnings);
        restart(8 << 20);
        assertTrue(describe().hasMemberDetails());
    }

    @Test
    void shouldBecomeClassicBeforeTheRecordIsTooLarge() {
        restart(1 << 30);
        recordBytesMax = 1 << 20;
        Peer a = start("a");
        partitionCounts.put("t", 36_000);
        run();
        assertTrue(describe().hasMemberDetails());
        assertEquals(36_000, a.owned.size());
        partitionCounts.put("t", 37_000);
        run();
        assertClassic("too many partitions");
        assertEquals(37_000, a.owned.size());
    }

    @Test
    void shouldFenceEveryCommitFromBeforeAJoin() {
        Peer a = start("a");
        GroupRequest ofKeptPartition = a.commit();
        GroupRequest withoutOffsets = new GroupRequest.Commit("g", a.member, List.of());
        start("b");
        expect(ErrorCode.ILLEGAL_GENERATION, ofKeptPartition);
        expect(ErrorCode.ILLEGAL_GENERATION, withoutOffsets);
    }

    @Test
    void shouldFreePartitionsWhoseSyncWentToThePreviousCoordinator() {
        Peer a = start("a");
        Peer b = new Peer("b", Kind.INCREMENTAL);
        b.step();
        while (a.assignments == 1) {
            a.step();
        }
        // A large group answers the sync before it writes this record.
        log.remove(log.size() - 1);
        b.loseReply();
        coordinator = load();
        run();
        assertEquals(6, b.owned.size());
    }

    @Test
    void shouldLookClassicExceptWhileAMemberUsesTheConsumerProtocol() {
        Peer a = start("a");
        assertFalse(describe().group().usesConsumerProtocol());
        var join = new GroupRequest.Join("g", "new", "", "", SESSION_MS, REBALANCE_MS, "consumer", List.of());
        ok(new Reconcile(join, Reconcile.JOIN, null));
        assertTrue(describe().group().usesConsumerProtocol());
        ok(new Reconcile(join, Reconcile.LEAVE, null));
        run();
        assertEquals(1, a.assignments);
        assertEquals("range", describe().group().protocol());
        a.leave();
        coordinator = load();
        assertFalse(describe().group().usesConsumerProtocol());
    }

    @Test
    void shouldSettleAfterRandomChangesAndFailovers() {
        Random random = new Random(TestSeed.get());
        start("a");
        for (int round = 0; round < (Boolean.getBoolean("tidemark.long") ? 3000 : 60); round++) {
            IntStream.range(0, 100).forEach(step -> disturb(random));
            appendsFail = false;
            peers.forEach(peer -> peer.isBusy = false);
            run();
            assertEquals("Stable", describe().group().state());
            assertEquals(12, peers.stream().mapToInt(peer -> peer.owned.size()).sum());
            assertEquals(
                    peers.stream().allMatch(peer -> peer.kind == Kind.INCREMENTAL),
                    describe().hasMemberDetails());
            log.subList(0, log.size() - 1).clear();
        }
    }

    private void disturb(Random random) {
        Peer peer = peers.get(random.nextInt(peers.size()));
        switch (random.nextInt(40)) {
            case 0, 1 -> {
                String name = "m" + random.nextInt(4);
                peers.removeIf(each -> each.member.instanceId().equals(name));
                new Peer(name, random.nextInt(6) == 0 ? Kind.PLAIN : Kind.INCREMENTAL).step();
            }
            case 2 -> {
                if (peers.size() > 1) {
                    // If the removal is not stored, the next coordinator waits for the member's session.
                    appendsFail = false;
                    peer.leave();
                }
            }
            case 3 -> {
                coordinator.close();
                coordinator = load();
                peers.forEach(Peer::loseReply);
            }
            case 4 -> peer.loseReply();
            case 5 -> peer.isBusy = !peer.isBusy;
            case 6 -> appendsFail = random.nextInt(4) == 0;
            default -> peer.step();
        }
        advance(10);
    }

    /** Starts one member after the other, and returns the first. */
    private Peer start(String... names) {
        for (String name : names) {
            new Peer(name, Kind.INCREMENTAL).step();
            run();
        }
        return peers.get(peers.size() - names.length);
    }

    private void run() {
        for (int round = 0; round < 30; round++) {
            advance(100);
            peers.forEach(Peer::step);
        }
    }

    private void assertShares(String expected) {
        run();
        assertEquals(
                expected,
                peers.stream()
                        .map(peer -> peer.owned.stream()
                                .map(TopicPartition::partition)
                                .toList())
                        .toList()
                        .toString());
    }

    private void assertClassic(String reason) {
        assertFalse(describe().hasMemberDetails());
        assertTrue(describe().message().contains(reason), describe().message());
    }

    private GroupReply describe() {
        return ok(new GroupRequest.Describe("g"));
    }

    /** A static member that behaves like the native consumer. While it is busy, it keeps its partitions. */
    private final class Peer {
        Kind kind;
        Membership member;
        List<TopicPartition> owned = List.of();
        boolean isBusy;
        int assignments;

        private CompletableFuture<GroupReply> call;
        private boolean isSyncing;
        private boolean mustJoin = true;

        Peer(String instanceId, Kind kind) {
            this.kind = kind;
            member = new Membership("", instanceId, -1);
            peers.add(this);
        }

        void step() {
            if (call == null && mustJoin && !isBusy) {
                join();
            } else if (call == null) {
                mustJoin |= done(send(heartbeat(member))).code() != ErrorCode.NONE;
            } else if (call.isDone()) {
                GroupReply reply = call.join();
                call = null;
                onReply(reply);
            }
        }

        private void join() {
            owned = List.of();
            isSyncing = false;
            call = send(joinRequest());
        }

        GroupRequest.Join joinRequest() {
            return new GroupRequest.Join(
                    "g",
                    member.memberId(),
                    member.instanceId(),
                    "",
                    SESSION_MS,
                    REBALANCE_MS,
                    "consumer",
                    List.of(new Entry("range", subscription())));
        }

        private byte[] subscription() {
            byte[] plain = ConsumerProtocol.encodeSubscription(List.of("t"), 0);
            return switch (kind) {
                case PLAIN -> plain;
                case INCREMENTAL -> ConsumerProtocol.encodeSubscription(List.of("t"), 0, RebalanceMark.INCREMENTAL);
                case PLAIN_OF_0_8 -> {
                    byte[] mark = ":whole:incremental".getBytes(US_ASCII);
                    yield ByteBuffer.allocate(plain.length + mark.length)
                            .put(plain)
                            .put(mark)
                            .putInt(plain.length - 2 * Integer.BYTES, Integer.BYTES + mark.length)
                            .array();
                }
            };
        }

        private void onReply(GroupReply reply) {
            if (reply.code() == ErrorCode.UNKNOWN_MEMBER_ID || reply.code() == ErrorCode.FENCED_INSTANCE_ID) {
                member = new Membership("", member.instanceId(), -1);
            } else if (reply.code() == ErrorCode.NONE && isSyncing) {
                own(ConsumerProtocol.decodeAssignment(reply.assignment()));
            } else if (reply.code() == ErrorCode.NONE) {
                member = membership(reply, member.instanceId());
                isSyncing = true;
                call = send(new GroupRequest.Sync("g", member, ranges(reply.members())));
            }
        }

        private void own(List<TopicPartition> partitions) {
            assertTrue(peers.stream().allMatch(peer -> Collections.disjoint(new HashSet<>(peer.owned), partitions)));
            for (TopicPartition name : partitions) {
                assertEquals(member.generation(), generations.merge(name, member.generation(), Math::max));
            }
            owned = partitions;
            mustJoin = false;
            assignments++;
        }

        private List<Entry> ranges(List<GroupReply.Member> members) {
            int count = partitionCounts.get("t");
            List<Entry> ranges = new ArrayList<>();
            int from = 0;
            for (GroupReply.Member each : members.stream()
                    .sorted(Comparator.comparing(GroupReply.Member::instanceId))
                    .toList()) {
                int to = from + count / members.size() + (ranges.size() < count % members.size() ? 1 : 0);
                var range = IntStream.range(from, to).mapToObj(number -> new TopicPartition("t", number));
                ranges.add(new Entry(each.memberId(), ConsumerProtocol.encodeAssignment(range.toList())));
                from = to;
            }
            return ranges;
        }

        void loseReply() {
            call = null;
        }

        GroupRequest commit() {
            return new GroupRequest.Commit(
                    "g",
                    member,
                    List.of(new GroupOffset("t", TOPIC_ID, owned.get(0).partition(), 7, -1, "")));
        }

        void leave() {
            done(send(new GroupRequest.Leave("g", "", member.instanceId())));
            peers.remove(this);
        }
    }
}
