package io.tidemark.coordinator.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Entry;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.GroupRequest.Reconcile;
import io.tidemark.wire.MemberDetails;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class IncrementalRebalanceTest extends CoordinatorCase {
    private final List<Peer> peers = new ArrayList<>();

    @BeforeEach
    void createTopics() {
        partitionCounts.putAll(Map.of("t", 4, "u", 4));
    }

    @Test
    void shouldMoveOnlyWhatANewMemberGetsAndWhatALeavingOneHad() {
        partitionCounts.put("t", 60);
        for (int count = 1; count <= 12; count++) {
            peers.forEach(peer -> peer.revoked = 0);
            Peer added = start("m" + count, "t");
            settle();
            assertEquals(60 / count, added.owned.size());
            assertEquals(
                    count == 1 ? 0 : 60 / count,
                    peers.stream().mapToInt(peer -> peer.revoked).sum());
        }
        peers.forEach(peer -> peer.revoked = 0);
        peers.get(3).leave(Reconcile.LEAVE);
        settle();
        assertTrue(peers.stream().allMatch(peer -> peer.revoked == 0 && peer.owned.size() <= 6));
    }

    @Test
    void shouldBalanceEachTopicAndUnequalSubscriptions() {
        Peer a = start("a", "t", "u");
        start("b", "t", "u");
        settle();
        assertEquals("[t-0, t-1, u-0, u-1]", a.owned.toString());
        start("c", "u");
        start("d", "u");
        settle();
        assertEquals("[t-0, t-1]", a.owned.toString());
        assertTrue(peers.stream().allMatch(peer -> peer.owned.size() == 2));
    }

    @Test
    void shouldGiveAMemberTheSameRangeOfEachTopic() {
        start("a", "t", "u").beat(new Entry(Reconcile.ASSIGNOR, "range".getBytes(UTF_8)));
        start("b", "t", "u");
        start("c", "t", "u");
        settle();
        assertEquals(
                "[[t-0, t-1, u-0, u-1], [t-2, u-2], [t-3, u-3]]",
                peers.stream().map(peer -> peer.owned).toList().toString());
    }

    @Test
    void shouldFollowTopicsButKeepPartitionsWhileTheMetadataIsIncomplete() {
        Peer a = start("a", "t", "later");
        partitionCounts.putAll(Map.of("t", 5, "later", 1));
        assertEquals(6, a.beat().size());
        partitionCounts.put("t", TopicShape.UNKNOWN.partitions());
        coordinator = load();
        assertEquals(6, a.beat().size());
        partitionCounts.remove("t");
        settle();
        assertEquals("[later-0]", a.owned.toString());
    }

    @Test
    void shouldRevokeAndGrantATopicThatWasCreatedAgain() {
        topicIdHash = 1;
        Peer a = start("a", "t");
        topicIdHash = 2;
        coordinator = load();
        assertEquals(List.of(), a.beat());
        assertEquals(4, a.beat().size());
    }

    @Test
    void shouldAcceptAnEarlierEpochOnlyForPartitionsThatWereKept() {
        Peer a = start("a", "t");
        Membership early = a.member;
        Peer b = start("b", "t");
        a.beat();
        ok(commit(early, 3));
        settle();
        expect(ErrorCode.STALE_MEMBER_EPOCH, commit(early, 3));
        b.leave(Reconcile.LEAVE);
        settle();
        coordinator = load();
        ok(commit(early, 0));
        expect(ErrorCode.STALE_MEMBER_EPOCH, commit(early, 3));
        expect(ErrorCode.UNKNOWN_MEMBER_ID, commit(b.member, 3));
        ok(a.request(Reconcile.JOIN, names("t")));
        coordinator = load();
        expect(ErrorCode.STALE_MEMBER_EPOCH, a.request(a.member.generation()));
        expect(ErrorCode.STALE_MEMBER_EPOCH, commit(a.member, 0));
    }

    @Test
    void shouldSurviveSeveralLostRepliesAndRejectAnOvertakenHeartbeat() {
        Peer a = start("a", "t");
        Reconcile unanswered = a.request(a.member.generation());
        for (int count = 5; count <= 8; count++) {
            partitionCounts.put("t", count);
            ok(unanswered);
        }
        Peer b = start("b", "t");
        // The member never had what it is now told to give up, so it has nothing more to report.
        assertEquals(4, a.beat().size());
        coordinator = load();
        ok(new Reconcile(unanswered.join(), a.member.generation(), null));
        assertEquals(4, b.beat().size());
        expect(ErrorCode.STALE_MEMBER_EPOCH, unanswered);
        expect(ErrorCode.INVALID_REQUEST, new Reconcile(unanswered.join(), a.member.generation(), new byte[1]));
    }

    @Test
    void shouldRejectAnOvertakenHeartbeatAfterAFailover() {
        Peer a = start("a");
        Reconcile delayed = a.request(a.member.generation());
        a.beat(names("t"));
        a.beat();
        coordinator = load();
        expect(ErrorCode.STALE_MEMBER_EPOCH, delayed);
    }

    @Test
    void shouldAwaitNoReportForAGrantThatTheMemberNeverSaw() {
        Peer a = start("a");
        ok(new Reconcile(join("a", "", names("t")), a.member.generation(), null));
        GroupReply seen = ok(new Reconcile(join("a", "", names()), a.member.generation(), null));
        ok(new Reconcile(join("a", ""), seen.group().generation(), null));
        assertEquals(4, start("b", "t").owned.size());
    }

    @Test
    void shouldStoreEqualSubscriptionsOnce() {
        String[] topics =
                IntStream.range(0, 300).mapToObj(i -> "n".repeat(40) + i).toArray(String[]::new);
        recordBytesMax = 20_000;
        IntStream.range(0, 10).forEach(i -> start("m" + i, topics));
        coordinator = load();
        byte[] last = ok(new GroupRequest.Describe("g")).members().get(9).subscription();
        assertEquals(Set.of(topics), MemberDetails.decode(last).names());

        long usedBytes = settings.memory().usedBytes();
        peers.forEach(peer -> peer.beat(names(), matches(topics)));
        assertTrue(
                settings.memory().usedBytes() < usedBytes - 9L * matches(topics).content().length);
    }

    @Test
    void shouldRemoveAMemberThatKeepsARevokedPartition() {
        Peer a = start("a", "t");
        Peer b = start("b", "t");
        for (int i = 0; i < 3; i++) {
            ok(a.request(a.member.generation()));
            assertEquals(List.of(), b.beat());
            advance(REBALANCE_MS / 3);
        }
        peers.remove(a);
        assertEquals(4, b.beat().size());
        expect(ErrorCode.UNKNOWN_MEMBER_ID, a.request(a.member.generation()));
    }

    @Test
    void shouldKeepAStaticMembersPartitionsForOneSession() {
        Peer other = start("other", "t");
        Peer first = new Peer("first", "host");
        first.beat(names("t"));
        settle();
        Peer second = new Peer("second", "host");
        expect(ErrorCode.UNRELEASED_INSTANCE_ID, second.request(Reconcile.JOIN, names("t")));
        first.leave(Reconcile.AWAY);
        coordinator = load();
        assertEquals(2, other.beat().size());
        assertEquals(first.owned, second.beat(names("t")));
        expect(ErrorCode.FENCED_INSTANCE_ID, commit(first.member, 3));
        second.leave(Reconcile.AWAY);
        advance(SESSION_MS - 100);
        assertEquals(2, other.beat().size());
        advance(100);
        assertEquals(4, other.beat().size());
    }

    @Test
    void shouldRevealNothingWhileAppendsFail() {
        Peer a = start("a", "t");
        partitionCounts.put("t", 5);
        appendsFail = true;
        for (int i = 0; i < 4; i++) {
            expect(ErrorCode.COORDINATOR_NOT_AVAILABLE, a.request(a.member.generation()));
            advance(SESSION_MS / 2);
        }
        appendsFail = false;
        assertEquals(5, a.beat().size());
    }

    @Test
    void shouldRefuseToMixWithAnotherAssignorAndDisturbNobody() {
        Membership streams = classic("stream");
        Peer a = new Peer("a", "");
        String message = expect(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, a.request(Reconcile.JOIN, names("t")))
                .message();
        assertTrue(message.contains("assignor=stream; use another group.id"), message);
        ok(heartbeat(streams));
        ok(new GroupRequest.Leave("g", "", "classic"));
        a.beat(names("t"));
        expect(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, classicJoin("", "stream"));
        assertEquals(4, a.beat().size());
    }

    @Test
    void shouldReturnToTheClassicProtocolAlsoAfterAFailover() {
        Membership old = classic("range");
        Peer a = start("a", "t");
        expect(ErrorCode.REBALANCE_IN_PROGRESS, heartbeat(old));
        Membership mixed = membership(ok(classicJoin(old.memberId(), "range")), "classic");
        ok(new GroupRequest.Sync("g", mixed, List.of()));
        ok(heartbeat(mixed));
        expect(ErrorCode.ILLEGAL_GENERATION, commit(old, 0));
        a.leave(Reconcile.LEAVE);
        coordinator = load();
        expect(ErrorCode.REBALANCE_IN_PROGRESS, heartbeat(mixed));
        ok(commit(mixed, 0));
        assertEquals("range", ok(new GroupRequest.Describe("g")).group().protocol());
        Membership last = membership(ok(classicJoin(old.memberId(), "range")), "classic");
        ok(new GroupRequest.Sync("g", last, List.of()));
        assertEquals(
                last.generation(), ok(new GroupRequest.Describe("g")).group().generation());
        expect(ErrorCode.REBALANCE_IN_PROGRESS, heartbeat(last));
        assertEquals(
                old.memberId(), ok(classicJoin(old.memberId(), "range")).group().leaderId());
    }

    @Test
    void shouldEncodeTheEmptyAssignmentOfAClassicMember() {
        start("a", "t");
        byte[] assignment =
                ok(new GroupRequest.Sync("g", classic("range"), List.of())).assignment();
        assertArrayEquals(ConsumerProtocol.encodeAssignment(List.of()), assignment);
    }

    @Test
    void shouldNotWaitInAClassicRebalanceForAStaticMemberThatHasChangedItsProtocol() {
        classic("range");
        var joining = send(join("", "other", new Entry("range", names("t").content())));
        expect(ErrorCode.REBALANCE_IN_PROGRESS, new Peer("a", "classic").request(Reconcile.JOIN, names("t")));
        assertEquals(1, done(joining).members().size());
    }

    @Test
    void shouldShareANewMatchWithoutRevocationsAndOnlyAmongThoseThatSeeIt() {
        Entry pattern = new Entry(Reconcile.PATTERN, ".*".getBytes(UTF_8));
        Peer a = new Peer("a", "");
        Peer b = new Peer("b", "");
        peers.forEach(peer -> peer.beat(pattern, matches("t")));
        settle();
        a.revoked = 0;
        for (Peer peer : peers) {
            assertEquals(2, peer.beat().size());
            assertEquals(4, peer.beat(matches("t", "u")).size());
        }
        assertEquals(0, a.revoked + b.revoked);

        partitionCounts.put("secret", 2);
        a.beat(matches("t", "u", "secret"));
        b.beat();
        b.beat();
        settle();
        assertEquals(
                2,
                a.owned.stream().filter(name -> name.topic().equals("secret")).count());
        assertEquals(0, b.revoked);
    }

    @Test
    void shouldRejectOnlyTheMemberThatMakesTheGroupTooLarge() {
        restart(1 << 20);
        Peer a = start("a", "t");
        partitionCounts.put("wide", 10_000);
        assertTrue(done(send(new Peer("b", "").request(Reconcile.JOIN, names("wide"))))
                .isCoordinatorFull());
        recordBytesMax = log.get(log.size() - 1).value().length;
        expect(ErrorCode.GROUP_MAX_SIZE_REACHED, new Peer("c", "").request(Reconcile.JOIN, names("t")));
        assertEquals(4, a.beat().size());
        a.leave(Reconcile.LEAVE);
        ok(new GroupRequest.Delete("g"));
        assertEquals(0, settings.memory().usedBytes());
    }

    @Test
    void shouldKeepAMemberWhileItsNewPartitionsWaitForRoom() {
        restart(1 << 20);
        Peer a = start("a", "t");
        partitionCounts.put("t", 10_000);
        for (int i = 0; i < 4; i++) {
            assertTrue(done(send(a.request(a.member.generation()))).isCoordinatorFull());
            advance(SESSION_MS / 2);
        }
        ok(commit(a.member, 0));
        restart(8 << 20);
        assertEquals(10_000, a.beat().size());
    }

    @Test
    void shouldCoalesceTheWritesOfALargeGroup() {
        partitionCounts.put("t", 10_000);
        var replies = IntStream.range(0, 100)
                .mapToObj(i -> send(new Peer("m" + i, "").request(Reconcile.JOIN, names("t"))))
                .toList();
        advance(200);
        replies.forEach(reply -> assertEquals(ErrorCode.NONE, done(reply).code()));
        assertTrue(log.size() <= 4, "records=" + log.size());
        coordinator = load();
        for (GroupReply.Member member : ok(new GroupRequest.Describe("g")).members()) {
            assertEquals(
                    100, MemberDetails.decode(member.subscription()).target().size());
        }
    }

    @Test
    void shouldLookEmptyToAReleaseThatSkipsTheTrailingBytes() {
        Peer a = start("a", "t");
        ok(commit(a.member, 0));
        int knownBytes = 4 * Integer.BYTES + "consumeruniform".length() + Long.BYTES;
        log.set(0, new GroupLog.Entry(log.get(0).key(), Arrays.copyOf(log.get(0).value(), knownBytes)));
        coordinator = load();
        assertEquals(List.of(7L), committed());
        assertTrue(classic("range").generation() > a.member.generation());
    }

    private Peer start(String id, String... topics) {
        Peer peer = new Peer(id, "");
        peer.beat(names(topics));
        return peer;
    }

    private void settle() {
        for (int round = 0; round < 3; round++) {
            advance(100);
            peers.forEach(Peer::beat);
        }
        assertEquals("Stable", ok(new GroupRequest.Describe("g")).group().state());
    }

    private Membership classic(String assignor) {
        Membership member = membership(ok(classicJoin("", assignor)), "classic");
        ok(new GroupRequest.Sync("g", member, List.of()));
        return member;
    }

    private static GroupRequest classicJoin(String memberId, String assignor) {
        return join(memberId, "classic", new Entry(assignor, names("t").content()));
    }

    private static GroupRequest.Join join(String memberId, String instanceId, Entry... parts) {
        return new GroupRequest.Join(
                "g", memberId, instanceId, "", SESSION_MS, REBALANCE_MS, "consumer", List.of(parts));
    }

    private static Entry matches(String... topics) {
        return new Entry(Reconcile.MATCHES, names(topics).content());
    }

    private static Entry names(String... topics) {
        return new Entry(Reconcile.NAMES, ConsumerProtocol.encodeSubscription(List.of(topics), 0));
    }

    private static GroupRequest commit(Membership sender, int partition) {
        return new GroupRequest.Commit("g", sender, List.of(new GroupOffset("t", TOPIC_ID, partition, 7, -1, "")));
    }

    /** A member of the consumer protocol that follows each assignment at once. */
    private final class Peer {
        Membership member;
        List<TopicPartition> owned = List.of();
        int revoked;

        Peer(String id, String instanceId) {
            member = new Membership(id, instanceId, Reconcile.JOIN);
            peers.add(this);
        }

        Reconcile request(int memberEpoch, Entry... parts) {
            return new Reconcile(
                    join(member.memberId(), member.instanceId(), parts),
                    memberEpoch,
                    ConsumerProtocol.encodeAssignment(owned));
        }

        List<TopicPartition> beat(Entry... parts) {
            GroupReply reply = ok(request(member.generation(), parts));
            List<TopicPartition> next = ConsumerProtocol.decodeAssignment(reply.assignment());
            assertTrue(peers.stream().allMatch(peer -> peer == this || Collections.disjoint(peer.owned, next)));
            revoked += (int) owned.stream().filter(name -> !next.contains(name)).count();
            member = membership(reply, member.instanceId());
            owned = next;
            return next;
        }

        void leave(int memberEpoch) {
            ok(request(memberEpoch));
            peers.remove(this);
        }
    }
}
