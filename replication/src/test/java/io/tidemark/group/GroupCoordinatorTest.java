package io.tidemark.group;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GroupCoordinatorTest {
    private static final int SESSION_MS = 10_000;
    private static final int REBALANCE_MS = 15_000;
    private static final long HOUR_MS = 3_600_000;
    private static final UUID TOPIC_ID = new UUID(1, 2);

    private final List<GroupLog.Entry> log = new ArrayList<>();
    private GroupSettings settings = GroupSettings.DEFAULT;
    private boolean appendsFail;
    private boolean topicExists = true;
    private int epoch;
    private long nowMs;
    private GroupCoordinator coordinator = load();

    @Test
    void shouldAcceptCommitsWhilePreparingAndFenceThemAfterwards() {
        Membership a = stable("");
        var joining = send(join(newId(), "", "range"));
        assertFalse(joining.isDone());
        expect(ErrorCode.REBALANCE_IN_PROGRESS, heartbeat(a));
        ok(commit(a, 5));

        GroupReply leader = ok(join(a.memberId(), "", "range"));
        assertEquals(2, leader.members().size());
        assertEquals(List.of(), done(joining).members());
        Membership b = membership(done(joining), "");
        expect(ErrorCode.ILLEGAL_GENERATION, commit(a, 6));
        expect(ErrorCode.REBALANCE_IN_PROGRESS, commit(b, 6));
        expect(ErrorCode.UNKNOWN_MEMBER_ID, commit(Membership.NONE, 6));

        var syncing = send(sync(b, b));
        assertFalse(syncing.isDone());
        assertEquals(0, ok(sync(membership(leader, ""), b)).assignment().length);
        assertArrayEquals(new byte[] {1}, done(syncing).assignment());
        assertEquals(b.generation(), ok(join(b.memberId(), "", "range")).group().generation());
        assertEquals(List.of(5L), committed());
    }

    @Test
    void shouldRemoveAMemberThatHeartbeatsButDoesNotJoinOrAssign() {
        Membership a = stable("");
        var joining = send(join(newId(), "", "range"));
        advance(SESSION_MS - 1);
        expect(ErrorCode.REBALANCE_IN_PROGRESS, heartbeat(a));
        advance(SESSION_MS - 1);
        expect(ErrorCode.UNKNOWN_MEMBER_ID, heartbeat(a));

        Membership b = membership(done(joining), "");
        advance(SESSION_MS - 1);
        ok(heartbeat(b));
        advance(SESSION_MS - 1);
        expect(ErrorCode.UNKNOWN_MEMBER_ID, heartbeat(b));
    }

    @Test
    void shouldRestartSessionsAfterAFailoverAndNotReuseIds() {
        Membership a = stable("");
        advance(SESSION_MS - 1);
        coordinator = load();
        advance(SESSION_MS - 1);
        ok(heartbeat(a));
        assertNotEquals(a.memberId(), newId());
        advance(SESSION_MS);
        expect(ErrorCode.UNKNOWN_MEMBER_ID, commit(a, 1));
    }

    @Test
    void shouldReplaceAStaticMemberWithoutARebalanceUnlessItsTopicsChange() {
        Membership before = stable("host");
        GroupReply joined = ok(staticJoin(new byte[] {0, 1, 0, 0, 0, 1, 0, 1, 't', 9, 9}));
        Membership after = membership(joined, "host");
        assertEquals(before.generation(), after.generation());
        assertNotEquals(after.memberId(), joined.group().leaderId());
        coordinator = load();
        expect(ErrorCode.FENCED_INSTANCE_ID, commit(before, 1));
        assertArrayEquals(new byte[] {1}, ok(sync(after, before)).assignment());

        assertEquals(
                after.generation() + 1,
                ok(staticJoin(new byte[] {0, 0, 0, 0, 0, 1, 0, 1, 'u'})).group().generation());
        ok(new GroupRequest.Leave("g", "", "host"));
        assertEquals("Empty", ok(new GroupRequest.Describe("g")).group().state());
    }

    @Test
    void shouldElectACommonProtocolByVote() {
        Membership a = stable("");
        expect(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, join("", "", "sticky"));
        var b = send(join("", "b", "own", "sticky", "range"));
        var c = send(join("", "c", "sticky", "range"));
        ok(join(a.memberId(), "", "range", "sticky"));
        assertEquals("sticky", done(b).group().protocol());
        assertEquals(done(b).group(), done(c).group());
    }

    @Test
    void shouldShowNothingThatWasNotAppended() {
        Membership a = membership(ok(join(newId(), "", "range")), "");
        appendsFail = true;
        expect(ErrorCode.COORDINATOR_NOT_AVAILABLE, sync(a, a));
        appendsFail = false;
        ok(sync(a, a));
        appendsFail = true;
        expect(ErrorCode.COORDINATOR_NOT_AVAILABLE, commit(a, 1));
        assertEquals(List.of(), committed());

        advance(SESSION_MS);
        appendsFail = false;
        ok(commit(Membership.NONE, 2));
        coordinator = load();
        expect(ErrorCode.UNKNOWN_MEMBER_ID, commit(a, 1));
    }

    @Test
    void shouldDeleteOnlyEmptyGroups() {
        Membership a = stable("");
        ok(commit(a, 1));
        var deleteOffsets = new GroupRequest.DeleteOffsets("g", commit(a, 0).offsets());
        expect(ErrorCode.NON_EMPTY_GROUP, new GroupRequest.Delete("g"));
        expect(ErrorCode.NON_EMPTY_GROUP, deleteOffsets);
        ok(new GroupRequest.Leave("g", a.memberId(), ""));
        ok(deleteOffsets);
        assertEquals(List.of(), committed());
        ok(commit(Membership.NONE, 2));
        ok(new GroupRequest.Delete("g"));
        expect(ErrorCode.GROUP_ID_NOT_FOUND, new GroupRequest.Describe("g"));
        coordinator = load();
        assertEquals(List.of(), ok(new GroupRequest.ListGroups(0)).groups());
    }

    @Test
    void shouldKeepOffsetsByDefaultUntilTheirTopicIsDeleted() {
        ok(commit(Membership.NONE, 1));
        advance(100_000 * HOUR_MS);
        topicExists = false;
        advance(HOUR_MS);
        assertEquals(List.of(1L), committed());
        advance(HOUR_MS);
        assertEquals(List.of(), committed());
    }

    @Test
    void shouldCountRetentionFromWhenTheLastMemberLeft() {
        settings = new GroupSettings(2 * HOUR_MS, 1 << 20);
        coordinator = load();
        ok(commit(stable(""), 1));
        advance(10 * HOUR_MS);
        advance(HOUR_MS);
        assertEquals(List.of(1L), committed());
        advance(HOUR_MS);
        assertEquals(List.of(), committed());
    }

    @Test
    void shouldKeepOffsetsForAWholeRetentionPeriodUnderACoordinatorWithAnotherClock() {
        settings = new GroupSettings(2 * HOUR_MS, 1 << 20);
        for (long clockMs : new long[] {1000 * HOUR_MS, -1000 * HOUR_MS}) {
            ok(commit(Membership.NONE, 1));
            nowMs = clockMs;
            coordinator = load();
            advance(HOUR_MS);
            assertEquals(List.of(1L), committed());
            advance(HOUR_MS);
            assertEquals(List.of(), committed());
        }
    }

    @Test
    void shouldServeExistingGroupsAtTheMemoryLimit() {
        settings = new GroupSettings(Long.MAX_VALUE, 1 << 20);
        coordinator = load();
        List<GroupOffset> offsets = commit(Membership.NONE, 1).offsets();
        ok(commit(Membership.NONE, 1));
        for (int i = 0; i < 1000; i++) {
            done(send(new GroupRequest.Commit("g" + i, Membership.NONE, offsets)));
        }
        var another = new GroupRequest.Commit("h", Membership.NONE, offsets);
        expect(ErrorCode.GROUP_MAX_SIZE_REACHED, another);
        ok(commit(stable(""), 2));
        IntStream.range(0, 5).forEach(i -> ok(new GroupRequest.Delete("g" + i)));
        ok(another);
    }

    @Test
    void shouldRejectInvalidValuesAndSkipUnknownRecords() {
        expect(ErrorCode.INVALID_GROUP_ID, new GroupRequest.Describe(""));
        expect(ErrorCode.INVALID_REQUEST, commit(Membership.NONE, -3));
        expect(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, join("", ""));
        expect(ErrorCode.UNKNOWN_MEMBER_ID, join("invented", "", "range"));
        expect(ErrorCode.INVALID_SESSION_TIMEOUT, new GroupRequest.Join("g", "", "", "", 0, 0, "x", List.of()));
        expect(
                ErrorCode.OFFSET_METADATA_TOO_LARGE,
                new GroupRequest.Commit(
                        "g", Membership.NONE, List.of(new GroupOffset("t", TOPIC_ID, 0, 0, 0, "x".repeat(4097)))));
        assertEquals(List.of(), log);
        assertFalse(coordinator.replay(new GroupLog.Entry(new byte[] {0, 0, 0, 9}, null)));
        assertFalse(coordinator.replay(new GroupLog.Entry(new byte[] {0, 0, 0, 1, 127, 0, 0, 0}, null)));
    }

    private GroupCoordinator load() {
        GroupCoordinator next = new GroupCoordinator(++epoch, settings, entries -> {
            if (appendsFail) {
                return new GroupLog.Result(0, GroupReply.of(ErrorCode.COORDINATOR_NOT_AVAILABLE, ""));
            }
            log.addAll(entries);
            return new GroupLog.Result(entries.size(), GroupReply.OK);
        });
        log.forEach(entry -> assertTrue(next.replay(entry)));
        next.start(nowMs);
        return next;
    }

    private void advance(long ms) {
        nowMs += ms;
        if (nowMs >= coordinator.deadlineMs()) {
            coordinator.onTime(nowMs, id -> topicExists);
        }
    }

    private Membership stable(String instanceId) {
        Membership member = membership(ok(join(instanceId.isEmpty() ? newId() : "", instanceId, "range")), instanceId);
        ok(sync(member, member));
        return member;
    }

    private String newId() {
        return expect(ErrorCode.MEMBER_ID_REQUIRED, join("", "", "range")).memberId();
    }

    private List<Long> committed() {
        return ok(new GroupRequest.FetchOffsets("g")).offsets().stream()
                .map(GroupOffset::offset)
                .toList();
    }

    private static Membership membership(GroupReply joined, String instanceId) {
        return new Membership(joined.memberId(), instanceId, joined.group().generation());
    }

    private static GroupRequest join(String memberId, String instanceId, String... protocols) {
        byte[] subscription = {0, 0, 0, 0, 0, 1, 0, 1, 't'};
        return new GroupRequest.Join(
                "g",
                memberId,
                instanceId,
                "",
                SESSION_MS,
                REBALANCE_MS,
                "consumer",
                Arrays.stream(protocols)
                        .map(name -> new GroupRequest.Entry(name, subscription))
                        .toList());
    }

    private static GroupRequest staticJoin(byte[] subscription) {
        return new GroupRequest.Join(
                "g",
                "",
                "host",
                "",
                SESSION_MS,
                REBALANCE_MS,
                "consumer",
                List.of(new GroupRequest.Entry("range", subscription)));
    }

    private static GroupRequest sync(Membership sender, Membership assignee) {
        return new GroupRequest.Sync("g", sender, List.of(new GroupRequest.Entry(assignee.memberId(), new byte[] {1})));
    }

    private static GroupRequest heartbeat(Membership sender) {
        return new GroupRequest.Heartbeat("g", sender);
    }

    private static GroupRequest.Commit commit(Membership sender, long offset) {
        return new GroupRequest.Commit("g", sender, List.of(new GroupOffset("t", TOPIC_ID, 0, offset, -1, "")));
    }

    private GroupReply ok(GroupRequest request) {
        return expect(ErrorCode.NONE, request);
    }

    private GroupReply expect(ErrorCode code, GroupRequest request) {
        GroupReply reply = done(send(request));
        assertEquals(code, reply.code(), reply.message());
        return reply;
    }

    private static GroupReply done(CompletableFuture<GroupReply> reply) {
        assertTrue(reply.isDone());
        return reply.join();
    }

    private CompletableFuture<GroupReply> send(GroupRequest request) {
        CompletableFuture<GroupReply> reply = new CompletableFuture<>();
        coordinator.handle(request, result -> assertTrue(reply.complete(result)), nowMs);
        return reply;
    }
}
