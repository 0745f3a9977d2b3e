package io.tidemark.coordinator.group;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.TopicPartition;
import io.tidemark.testing.TestSeed;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.TransactionRef;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class GroupCoordinatorTest extends CoordinatorCase {
    private static final long HOUR_MS = 3_600_000;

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
    void shouldNotWaitAfterAFailoverForAMemberThatHasLeft() {
        String first = stable("").memberId();
        var joining = send(join(newId(), "", "range"));
        Membership leader = membership(ok(join(first, "", "range")), "");
        ok(sync(leader, leader));
        Membership other = membership(done(joining), "");
        ok(new GroupRequest.Leave("g", first, ""));

        coordinator = load();

        expect(ErrorCode.REBALANCE_IN_PROGRESS, heartbeat(other));
        ok(commit(other, 3));
        assertEquals(1, ok(join(other.memberId(), "", "range")).members().size());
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
    void shouldRebalanceOnceForPartitionsThatARestartedStaticLeaderCannotNotice() {
        partitionCounts.put("t", 1);
        Membership leader = assignFirstPartition(ok(join("", "host", "range")));
        partitionCounts.put("t", 2);
        // The process that assigned notices the partition itself.
        ok(heartbeat(leader));

        GroupReply restarted = ok(join("", "host", "range"));
        assertEquals(leader.memberId(), restarted.group().leaderId());
        assertEquals(restarted.memberId(), restarted.members().get(0).memberId());
        expect(ErrorCode.FENCED_INSTANCE_ID, heartbeat(leader));
        expect(ErrorCode.REBALANCE_IN_PROGRESS, heartbeat(membership(restarted, "host")));

        leader = assignFirstPartition(ok(join(restarted.memberId(), "host", "range")));
        advance(SESSION_MS - 1);
        ok(heartbeat(leader));
    }

    @Test
    void shouldWatchForANewTopicOfAStaticLeaderAfterAFailover() {
        Membership leader = membership(ok(join("", "host", "range")), "host");
        ok(new GroupRequest.Sync("g", leader, List.of()));
        coordinator = load();
        ok(heartbeat(leader));
        partitionCounts.put("t", 1);
        advance(1000);
        expect(ErrorCode.REBALANCE_IN_PROGRESS, heartbeat(leader));
    }

    private Membership assignFirstPartition(GroupReply joined) {
        Membership member = membership(joined, "host");
        byte[] assignment = ConsumerProtocol.encodeAssignment(List.of(new TopicPartition("t", 0)));
        ok(new GroupRequest.Sync("g", member, List.of(new GroupRequest.Entry(member.memberId(), assignment))));
        return member;
    }

    @Test
    void shouldDelayOnlyTheFirstRebalanceOfAnEmptyGroup() {
        settings = GroupFixtures.settings(Long.MAX_VALUE, 3000, 1 << 20);
        coordinator = load();
        var a = send(join("", "a", "range"));
        advance(2000);
        var b = send(join(newId(), "", "range"));
        advance(2900);
        assertFalse(a.isDone());
        assertEquals(
                "PreparingRebalance", ok(new GroupRequest.Describe("g")).group().state());
        advance(100);
        assertEquals(2, done(a).members().size());
        assertEquals(1, done(b).group().generation());

        ok(new GroupRequest.Leave("g", "", "a"));
        assertEquals(2, ok(join(done(b).memberId(), "", "range")).group().generation());

        ok(new GroupRequest.Leave("g", done(b).memberId(), ""));
        var c = send(join("", "c", "range"));
        assertFalse(c.isDone());
        ok(new GroupRequest.Leave("g", "", "c"));
        assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, done(c).code());
        assertEquals("Empty", ok(new GroupRequest.Describe("g")).group().state());
    }

    @Test
    void shouldEndTheInitialDelayAtTheRebalanceTimeout() {
        settings = GroupFixtures.settings(Long.MAX_VALUE, 3000, 1 << 20);
        coordinator = load();
        var first = send(join("", "first", "range"));
        for (int i = 0; i < REBALANCE_MS / 1000; i++) {
            assertFalse(send(join("", "member" + i, "range")).isDone());
            advance(1000);
        }
        // Nor has a session expired, although the wait was longer.
        assertEquals(1 + REBALANCE_MS / 1000, done(first).members().size());
    }

    @Test
    void shouldDeleteOffsetsOfTopicsThatNoMemberReads() {
        Membership member = assignFirstPartition(ok(join("", "host", "range")));
        GroupOffset read = commit(member, 1).offsets().get(0);
        GroupOffset unread = new GroupOffset("u", new UUID(3, 4), 0, 7, -1, "");
        ok(new GroupRequest.Commit("g", member, List.of(read, unread)));
        var both = new GroupRequest.DeleteOffsets("g", List.of(read, unread));
        assertEquals(List.of(read), expect(ErrorCode.NON_EMPTY_GROUP, both).offsets());
        assertEquals(List.of(1L, 7L), committed());
        ok(new GroupRequest.DeleteOffsets("g", List.of(unread)));
        coordinator = load();
        assertEquals(List.of(1L), committed());
        ok(heartbeat(member));

        ok(staticJoin(ConsumerProtocol.encodeSubscription(List.of("u"), 0)));
        assertEquals(List.of(unread), expect(ErrorCode.NON_EMPTY_GROUP, both).offsets());
        // A malformed subscription may name any topic.
        ok(staticJoin(new byte[] {0}));
        assertEquals(both.offsets(), expect(ErrorCode.NON_EMPTY_GROUP, both).offsets());

        ok(new GroupRequest.Leave("g", "", "host"));
        var protocols = List.of(new GroupRequest.Entry("sessioned", new byte[6]));
        ok(new GroupRequest.Join("g", "", "worker", "", SESSION_MS, REBALANCE_MS, "connect", protocols));
        assertEquals(List.of(), expect(ErrorCode.NON_EMPTY_GROUP, both).offsets());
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
    void shouldRemoveNoGroupThatHoldsRecords() {
        settings = GroupFixtures.settings(2 * HOUR_MS, 0, 1 << 20);
        coordinator = load();
        consumedTopics.put("t", TOPIC_ID);
        ok(commit(Membership.NONE, 1));

        advance(IdleTime.ABANDONED_MS);
        settings.memory().onRejected(false);
        advance(HOUR_MS);
        assertEquals(List.of(1L), committed());

        consumedTopics.clear();
        advance(HOUR_MS);
        assertEquals(List.of("g"), removed);
    }

    @Test
    void shouldStoreThatAGroupWithoutACommitHoldsRecords() {
        Membership early = stable("");
        assertEquals(List.of(), committed());
        consumedTopics.put("t", TOPIC_ID);
        ok(new GroupRequest.Leave("g", early.memberId(), ""));
        advance(HOUR_MS);
        coordinator = load();
        assertEquals(List.of(-1L), committed());

        ok(new GroupRequest.Delete("g"));
        Membership member = stable("");
        assertEquals(List.of(-1L), committed());
        ok(commit(member, 5));
        ok(new GroupRequest.Leave("g", member.memberId(), ""));
        assertEquals(List.of(5L), committed());
    }

    @Test
    void shouldHoldRecordsFromAGroupsFirstTransactionOn() {
        consumedTopics.put("t", TOPIC_ID);
        var transaction = new TransactionRef(7, (short) 0, 1);
        var commit = new GroupRequest.Commit(
                "g", Membership.NONE, commit(Membership.NONE, 5).offsets(), transaction);

        ok(commit);
        assertEquals(List.of(-1L), committed());
        coordinator.onMarker(7, false, nowMs);
        assertEquals(List.of(-1L), committed());
        ok(commit);
        coordinator.onMarker(7, true, nowMs);
        assertEquals(List.of(5L), committed());
    }

    @Test
    void shouldCountRetentionFromWhenTheLastMemberLeft() {
        settings = GroupFixtures.settings(2 * HOUR_MS, 0, 1 << 20);
        coordinator = load();
        ok(commit(stable(""), 1));
        advance(10 * HOUR_MS);
        advance(HOUR_MS);
        assertEquals(List.of(1L), committed());
        advance(HOUR_MS);
        assertEquals(List.of(), committed());
        assertEquals(List.of("g"), removed);
    }

    @Test
    void shouldKeepOffsetsForAWholeRetentionPeriodUnderACoordinatorWithAnotherClock() {
        settings = GroupFixtures.settings(2 * HOUR_MS, 0, 1 << 20);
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
        restart(1 << 20);
        ok(commit(Membership.NONE, 1));
        fill("old");
        assertEquals("nearly full", warnings.get(0));
        String message =
                expect(ErrorCode.GROUP_MAX_SIZE_REACHED, commitTo("old9999")).message();
        assertTrue(message.startsWith(GroupReply.FULL) && message.contains("group.memory.bytes"), message);
        assertEquals(message, warnings.get(warnings.size() - 1));
        assertEquals(2, settings.memory().rejections());

        ok(commit(stable(""), 2));
        IntStream.range(0, 5).forEach(i -> ok(new GroupRequest.Delete("old" + i)));
        ok(commitTo("old9999"));
        coordinator.close();
        assertEquals(0, settings.memory().usedBytes());
    }

    // 8 MiB is the default of a broker with a heap of 128 MiB.
    @Test
    void shouldHoldLongMetadataInAHundredPartitionsBesideOtherGroups() {
        restart(8 << 20);
        List<GroupOffset> offsets = IntStream.range(0, 100)
                .mapToObj(i -> new GroupOffset("t", TOPIC_ID, i, i, 0, "x".repeat(i == 7 ? 65_535 : 60_000 + i)))
                .toList();
        for (int from = 0; from < 100; from += 10) {
            ok(new GroupRequest.Commit("g", Membership.NONE, offsets.subList(from, from + 10)));
        }
        ok(commitTo("other"));
        restart(8 << 20);
        assertEquals(offsets, ok(new GroupRequest.FetchOffsets("g")).offsets());

        List<GroupOffset> more = IntStream.range(100, 110)
                .mapToObj(i -> new GroupOffset("t", TOPIC_ID, i, i, 0, "x".repeat(60_000)))
                .toList();
        expect(ErrorCode.GROUP_MAX_SIZE_REACHED, new GroupRequest.Commit("g", Membership.NONE, more));

        List<GroupOffset> shorter = IntStream.range(0, 100)
                .mapToObj(i -> new GroupOffset("t", TOPIC_ID, i, i, 0, "y".repeat(i % 2)))
                .toList();
        ok(new GroupRequest.Commit("g", Membership.NONE, shorter));
        assertEquals(shorter, ok(new GroupRequest.FetchOffsets("g")).offsets());
        assertTrue(settings.memory().usedBytes() < 4096);
    }

    @Test
    void shouldRemoveEstablishedGroupsOnlyAfterAWeekAndOnlyForRoom() {
        restart(1 << 20);
        ok(commit(Membership.NONE, 1));
        ok(commitTo("oldest"));
        advance(2 * HOUR_MS);
        int old = fill(GroupCoordinatorTest::name);
        advance(HOUR_MS);
        IntStream.range(0, old).forEach(i -> ok(commitTo(name(i))));
        for (int day = 0; day < 7; day++) {
            expect(ErrorCode.GROUP_MAX_SIZE_REACHED, commitTo("new"));
            // Each coordinator has another clock, and continues the idle times of the one before.
            nowMs = (day % 2 == 0 ? 1000 : -1000) * HOUR_MS;
            restart(1 << 20);
            ok(commit(Membership.NONE, 1));
            advance(24 * HOUR_MS);
        }
        restart(1 << 20);
        advance(HOUR_MS);
        assertEquals(List.of(), removed);

        ok(commitTo("new"));
        assertEquals("oldest", removed.get(0));
        assertTrue(removed.size() < old / 10, removed::toString);
        fill(i -> name(old + i));
        assertEquals(old + 1, removed.size());
        assertEquals(old + 1, settings.memory().removals());
        restart(1 << 20);
        assertEquals(List.of(1L), committed());
        expect(ErrorCode.GROUP_ID_NOT_FOUND, new GroupRequest.Describe("oldest"));
    }

    @Test
    @Tag("slow")
    @Tag("long")
    void shouldAdmitOtherGroupsDuringAFloodAndSimilarOnesAnHourLater() {
        Random random = new Random(1);
        List<IntFunction<String>> floods = List.of(
                i -> "console-consumer-" + i,
                i -> "run" + i,
                i -> new UUID(random.nextLong(), random.nextLong()).toString());
        for (IntFunction<String> ids : floods) {
            log.clear();
            removed.clear();
            restart(1 << 20);
            ok(commitTo("monthly"));
            advance(30 * 24 * HOUR_MS);
            int groups = fill(ids);
            String message = expect(ErrorCode.GROUP_MAX_SIZE_REACHED, commitTo(ids.apply(groups)))
                    .message();
            assertTrue(message.contains("many groups have ids like this one"), message);
            ok(commit(stable(""), 1));
            ok(commitTo("billing-2"));
            assertEquals(List.of(), removed);

            advance(Probation.FLOOD_IDLE_MS);
            removed.clear();
            restart(1 << 20);
            ok(commitTo(ids.apply(groups)));
            // The flood continues over a weekend.
            for (int hour = 1; hour < 72; hour++) {
                int first = hour * 1000;
                assertTrue(fill(i -> ids.apply(first + i)) > groups / 4);
                advance(HOUR_MS);
            }
            assertEquals(removed.size(), settings.memory().removals());
            List.of("monthly", "g", "billing-2").forEach(id -> ok(new GroupRequest.Describe(id)));
        }
    }

    @Test
    void shouldKeepTheEstablishedGroupsAmongThoseWithTheIdsOfAFlood() {
        restart(1 << 20);
        int groups = fill("job-");
        String early = "job-0";
        String returned = "job-" + (groups - 1);
        String moved = "job-" + (groups - 2);
        String ofEarlierRelease = "job-" + (groups - 3);
        String throwaway = "job-" + (groups - 4);
        ok(commitTo(throwaway));
        advance(Probation.LENGTH_MS);
        ok(commitTo(returned));
        log.add(GroupRecords.offset(
                ofEarlierRelease, commit(Membership.NONE, 1).offsets().get(0)));
        restart(1 << 20);
        ok(commitTo(moved));
        restart(1 << 20);
        advance(6 * 24 * HOUR_MS);

        fill(i -> "job-" + (groups + i));

        assertTrue(removed.contains(throwaway));
        List.of(early, returned, moved, ofEarlierRelease).forEach(id -> ok(new GroupRequest.Describe(id)));
    }

    @Test
    void shouldEstablishAGroupWhoseMemberStaysWithoutCommitting() {
        restart(1 << 20);
        fill("flood");
        Membership member = stable("");
        ok(commit(member, 1));
        for (long ms = 0; ms < Probation.LENGTH_MS; ms += SESSION_MS / 2) {
            advance(SESSION_MS / 2);
            ok(heartbeat(member));
        }
        advance(SESSION_MS);
        restart(1 << 20);
        advance(6 * 24 * HOUR_MS);

        fill(GroupCoordinatorTest::name);

        assertEquals(List.of(1L), committed());
    }

    @Test
    void shouldEndAFloodOfIdsWithoutAPatternAfterADayAndAHalf() {
        restart(1 << 20);
        fill(GroupCoordinatorTest::name);
        advance(Probation.OTHER_IDLE_MS - HOUR_MS);
        expect(ErrorCode.GROUP_MAX_SIZE_REACHED, commitTo("new"));
        advance(HOUR_MS);
        ok(commitTo("new"));
    }

    @Test
    void shouldAdmitOtherGroupsDuringAFloodOfJoins() {
        restart(1 << 20);
        for (int i = 0; i < 2000; i++) {
            coordinator.handle(floodJoin("flood-" + i, i % 2 == 0 ? "" : "member", 100), reply -> {}, nowMs);
        }
        assertTrue(settings.memory().rejections() > 0);
        ok(commit(stable(""), 1));
    }

    @Test
    void shouldRemoveAbandonedGroupsWhenAnotherCoordinatorLacksRoom() {
        ok(commitTo("old"));
        advance(IdleTime.ABANDONED_MS);
        settings.memory().onRejected(true);
        advance(HOUR_MS);
        assertEquals(List.of(), removed);
        settings.memory().onRejected(false);
        advance(HOUR_MS);
        assertEquals(List.of("old"), removed);
    }

    @Test
    @Tag("slow")
    void shouldRebalanceBesideFloodsAndReturnTheirMemory() {
        restart(1 << 20);
        Membership member = stable("");
        ok(commit(member, 1));
        int groups = fill("flood");
        long usedBytes = settings.memory().usedBytes();
        List<IntFunction<GroupRequest>> floods = List.of(
                i -> floodJoin("flood0", "", 0),
                i -> floodJoin("flood1", "member" + i, 100),
                i -> floodJoin("flood" + i % groups, "large" + i, 100_000),
                i -> floodJoin("new" + i, "member", 1000),
                i -> floodJoin("flood" + i % groups, "small" + i, 0));
        for (IntFunction<GroupRequest> flood : floods) {
            IntStream.range(0, 2000)
                    .mapToObj(flood)
                    .forEach(request -> coordinator.handle(request, reply -> {}, nowMs));
            assertTrue(settings.memory().usedBytes() <= 1 << 20);

            var joining = send(join("", "second", "range"));
            member = membership(ok(join(member.memberId(), "", "range")), "");
            ok(sync(member, membership(done(joining), "second")));
            ok(commit(member, 2));
            ok(new GroupRequest.Leave("g", "", "second"));
            member = membership(ok(join(member.memberId(), "", "range")), "");
            ok(sync(member, member));
        }
        IntStream.range(0, 3).forEach(i -> advance(HOUR_MS));
        assertTrue(settings.memory().usedBytes() <= usedBytes + (long) groups * "consumer".length());
    }

    @Test
    void shouldAdmitNewGroupsBesideOneThatTakesAllItCan() {
        restart(1 << 20);
        ok(commitTo("greedy"));
        for (int i = 0; i < 100; i++) {
            coordinator.handle(floodJoin("greedy", "member" + i, 20_000), reply -> {}, nowMs);
        }
        assertTrue(settings.memory().rejections() > 0);
        ok(commit(stable(""), 1));
    }

    @Test
    void shouldServeGroupsThatWereLoadedAboveTheLimit() {
        restart(16 << 20);
        ok(commit(Membership.NONE, 1));
        int groups = fill("old");
        restart(1 << 20);

        assertTrue(settings.memory().usedBytes() > 1 << 20);
        assertEquals(groups + 1, ok(new GroupRequest.ListGroups(0)).groups().size());
        Membership member = stable("");
        ok(new GroupRequest.Commit("g", member, List.of(new GroupOffset("u", new UUID(3, 4), 0, 7, -1, ""))));
        assertEquals(List.of(1L, 7L), committed());
        expect(ErrorCode.GROUP_MAX_SIZE_REACHED, commitTo("new"));
    }

    @Test
    void shouldKeepAnyOffsetsExactly() {
        long seed = TestSeed.from("seed");
        Random random = new Random(seed);
        long[] numbers = {-2, -1, 0, 125, 126, Integer.MIN_VALUE, Integer.MAX_VALUE, Long.MAX_VALUE};
        Map<Integer, GroupOffset> expected = new HashMap<>();
        for (int i = 0; i < 3000; i++) {
            int partition = random.nextBoolean() ? random.nextInt(300) : Integer.MAX_VALUE - random.nextInt(3);
            GroupOffset offset = new GroupOffset(
                    "t",
                    TOPIC_ID,
                    partition,
                    Math.max(-2, numbers[random.nextInt(numbers.length)]),
                    (int) numbers[random.nextInt(numbers.length)],
                    "é".repeat(random.nextInt(3) * 60));
            ok(new GroupRequest.Commit("g", Membership.NONE, List.of(offset)));
            expected.put(partition, offset);
            if (random.nextInt(3) == 0) {
                ok(new GroupRequest.DeleteOffsets("g", List.of(expected.remove(partition))));
            }
        }
        long usedBytes = settings.memory().usedBytes();
        restart(8 << 20);

        String replay = "replay with -Dseed=" + seed;
        assertEquals(
                Set.copyOf(expected.values()),
                Set.copyOf(ok(new GroupRequest.FetchOffsets("g")).offsets()),
                replay);
        assertEquals(usedBytes, settings.memory().usedBytes(), replay);
    }

    @Test
    void shouldNotRepeatMemberIdsAfterAReloadInTheSameEpoch() {
        String before = newId();
        coordinator = coordinator.successor();
        assertNotEquals(before, newId());
    }

    @Test
    void shouldRejectInvalidValuesAndSkipUnknownRecords() {
        expect(ErrorCode.INVALID_GROUP_ID, new GroupRequest.Describe(""));
        expect(ErrorCode.INVALID_REQUEST, commit(Membership.NONE, -3));
        expect(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, join("", ""));
        expect(ErrorCode.UNKNOWN_MEMBER_ID, join("invented", "", "range"));
        expect(ErrorCode.INVALID_SESSION_TIMEOUT, new GroupRequest.Join("g", "", "", "", 0, 0, "x", List.of()));
        // Each takes 65,536 bytes or a few more in a backup.
        for (String text : List.of("x".repeat(65_536), "\0".repeat(32_768), "\ud83d\ude00".repeat(10_923))) {
            expect(
                    ErrorCode.OFFSET_METADATA_TOO_LARGE,
                    new GroupRequest.Commit(
                            "g", Membership.NONE, List.of(new GroupOffset("t", TOPIC_ID, 0, 0, 0, text))));
        }
        assertEquals(List.of(), log);
        assertFalse(coordinator.replay(new GroupLog.Entry(new byte[] {0, 0, 0, 9}, null)));
        assertFalse(coordinator.replay(new GroupLog.Entry(new byte[] {0, 0, 0, 1, 127, 0, 0, 0}, null)));
    }

    /** Adds groups until one is rejected, and returns their number. */
    private int fill(String prefix) {
        return fill(i -> prefix + i);
    }

    /** Returns an id without a pattern. */
    private static String name(int number) {
        StringBuilder name = new StringBuilder();
        Integer.toString(number).chars().forEach(digit -> name.append((char) (digit - '0' + 'k')));
        return name.toString();
    }

    private int fill(IntFunction<String> ids) {
        int count = 0;
        while (done(send(commitTo(ids.apply(count)))).code() == ErrorCode.NONE) {
            count++;
        }
        return count;
    }

    private static GroupRequest commitTo(String group) {
        return new GroupRequest.Commit(
                group, Membership.NONE, commit(Membership.NONE, 1).offsets());
    }

    private static GroupRequest floodJoin(String group, String instanceId, int subscriptionBytes) {
        var protocols = List.of(new GroupRequest.Entry("range", new byte[subscriptionBytes]));
        return new GroupRequest.Join(group, "", instanceId, "", SESSION_MS, REBALANCE_MS, "consumer", protocols);
    }

    private Membership stable(String instanceId) {
        Membership member = membership(ok(join(instanceId.isEmpty() ? newId() : "", instanceId, "range")), instanceId);
        ok(sync(member, member));
        return member;
    }

    private String newId() {
        return expect(ErrorCode.MEMBER_ID_REQUIRED, join("", "", "range")).memberId();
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

    private static GroupRequest.Commit commit(Membership sender, long offset) {
        return new GroupRequest.Commit("g", sender, List.of(new GroupOffset("t", TOPIC_ID, 0, offset, -1, "")));
    }
}
