package io.tidemark.coordinator.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.TopicPartition;
import io.tidemark.testing.TestSeed;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Entry;
import io.tidemark.wire.GroupRequest.Reconcile;
import io.tidemark.wire.RebalanceMark;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The {@code range} assignor. A member's id is one letter, and "aab" lists the targets of partitions 0 to 2. */
class TargetsTest {
    private final Map<String, MemberShare> members = new LinkedHashMap<>();
    private final Map<String, List<String>> subscriptions = new TreeMap<>();
    private final Map<String, List<PartitionSlot>> topics = new TreeMap<>();

    @Test
    void shouldStartWithConsecutiveRanges() {
        grow("t", 8);
        List.of("c", "a", "b").forEach(id -> subscribe(id, "t"));
        settle();
        assertEquals("aaabbbcc", targets("t"));
    }

    @Test
    void shouldMoveOnlyTheShareOfAMemberThatJoinsOrLeaves() {
        grow("t", 12);
        grow("u", 12);
        List.of("a", "c", "d").forEach(id -> subscribe(id, "t", "u"));
        settle();
        subscribe("b", "t", "u");
        settle();
        assertEquals("aaabcccbdddb", targets("t"));
        leave("a");
        settle();
        assertEquals("bcdbcccbdddb", targets("t"));
        assertEquals(targets("t"), targets("u"));
    }

    @Test
    void shouldLeaveTheRemainderWithTheMemberThatHasIt() {
        grow("t", 1);
        subscribe("b", "t");
        settle();
        subscribe("a", "t");
        settle();
        assertEquals("b", targets("t"));
    }

    @Test
    void shouldGiveUpAnAwaitedPartitionBeforeAnOwnedOne() {
        grow("t", 6);
        List.of("a", "b", "c").forEach(id -> subscribe(id, "t"));
        settle();
        leave("a");
        assign();
        assertEquals("bcbbcc", targets("t"));
        subscribe("d", "t");
        assign();
        assertEquals("ddbbcc", targets("t"));
    }

    @Test
    void shouldKeepAnAwaitedPartitionForItsMember() {
        grow("t", 3);
        subscribe("a", "t");
        settle();
        subscribe("c", "t");
        assign();
        assertEquals("aac", targets("t"));
        topics.get("t").get(2).isRevoked = true;
        subscribe("d", "t");
        assign();
        assertEquals("adc", targets("t"));
    }

    @Test
    void shouldShareEachTopicAmongItsOwnReaders() {
        grow("t", 4);
        grow("u", 4);
        grow("v", 2);
        List.of("b", "c").forEach(id -> subscribe(id, "t", "u", "v"));
        settle();
        subscribe("a", "t", "v");
        settle();
        assertEquals(List.of("bbca", "bbcc", "bc"), List.of(targets("t"), targets("u"), targets("v")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"t", "u"})
    void shouldMoveNothingForAddedPartitions(String first) {
        grow("t", 4);
        grow("u", 4);
        List.of("a", "b").forEach(id -> subscribe(id, "t", "u"));
        settle();
        grow(first, 6);
        settle();
        grow(first.equals("t") ? "u" : "t", 6);
        settle();
        assertEquals(List.of("aabbab", "aabbab"), List.of(targets("t"), targets("u")));
    }

    /** Each listener subscribes to its retry topic once it has seen that topic. The names sort before and after "t". */
    @ParameterizedTest
    @ValueSource(strings = {"retries", "t.retries"})
    void shouldNotMoveATopicForOneThatTheMembersAddLater(String added) {
        grow("t", 3);
        grow(added, 3);
        for (String id : List.of("c", "b", "a")) {
            subscribe(id, "t");
            settle();
        }
        assertEquals("cab", targets("t"));
        for (String id : List.of("a", "b", "c")) {
            subscribe(id, "t", added);
            settle();
            assertEquals("cab", targets("t"));
        }
        assertEquals("cab", targets(added));
    }

    @ParameterizedTest
    @ValueSource(strings = {"static", "classic Kafka consumer", "new Kafka consumer"})
    void shouldAssignConsecutiveRangesBesideAMemberThatMayRelyOnThem(String kind) {
        grow("t", 6);
        List.of("b", "c").forEach(id -> subscribe(id, "t"));
        settle();
        byte[] names = ConsumerProtocol.encodeSubscription(List.of("t"), 0);
        Entry assignor = new Entry(Reconcile.ASSIGNOR, Reconcile.RANGE.getBytes(UTF_8));
        subscriptions.put("a", List.of("t"));
        members.put(
                "a",
                switch (kind) {
                    case "static" -> new MemberShare(member("a", "host", marked("t")), Reconcile.RANGE);
                    case "classic Kafka consumer" ->
                        new MemberShare(member("a", "", new Entry(Reconcile.RANGE, names)), Reconcile.RANGE);
                    default -> new MemberShare(member("a", "", new Entry(Reconcile.NAMES, names), assignor), "");
                });
        settle();
        assertEquals("aabbcc", targets("t"));
    }

    @Test
    void shouldStayBalancedCoPartitionedAndStickyThroughRandomChanges() {
        Random random = new Random(TestSeed.get());
        List.of("t", "u", "v").forEach(topic -> grow(topic, 1));
        for (int round = 0; round < 3000; round++) {
            String id = Character.toString('a' + random.nextInt(7));
            switch (random.nextInt(8)) {
                case 0 -> List.of("t", "u").forEach(topic -> resize(topic, random));
                case 1 -> resize("v", random);
                case 2 -> subscribe(id, random.nextBoolean() ? "t" : "u", "v");
                case 3, 4 -> leave(id);
                default -> subscribe(id, "t", "u", "v");
            }
            assign();
            checkShares();
            if (random.nextBoolean()) {
                settle();
                checkJoinAndLeave(id);
            } else {
                slots().forEach(slot ->
                        slot.isRevoked |= slot.owner != null && slot.isMoving() && random.nextBoolean());
            }
        }
    }

    private void resize(String topic, Random random) {
        int partitions = topics.get(topic).size() + 1;
        if (partitions > 12 || random.nextInt(30) == 0) {
            topics.remove(topic);
            partitions = 1;
        }
        grow(topic, partitions);
    }

    private void checkShares() {
        Map<List<Object>, String> byLayout = new HashMap<>();
        topics.forEach((topic, slots) -> {
            List<String> readers = subscriptions.keySet().stream()
                    .filter(id -> subscriptions.get(id).contains(topic))
                    .toList();
            String targets = targets(topic);
            IntSummaryStatistics shares = readers.stream()
                    .mapToInt(id -> targets.length() - targets.replace(id, "").length())
                    .summaryStatistics();
            assertTrue(
                    readers.isEmpty() || (shares.getSum() == slots.size() && shares.getMax() - shares.getMin() <= 1),
                    readers + " get " + targets);
            assertEquals(byLayout.computeIfAbsent(List.of(readers, slots.size()), layout -> targets), targets);
        });
    }

    /** In a settled group, only the partitions of the member that comes or goes may move. */
    private void checkJoinAndLeave(String id) {
        assign();
        assertTrue(slots().stream().noneMatch(PartitionSlot::isMoving));
        MemberShare joined = members.containsKey(id) ? null : subscribe(id, "t", "u", "v");
        assign();
        assertTrue(slots().stream().allMatch(slot -> !slot.isMoving() || slot.target == joined));
        settle();
        if (joined != null) {
            leave(id);
            assign();
            assertTrue(slots().stream().allMatch(slot -> !slot.isMoving() || slot.owner == null));
        }
    }

    private void grow(String topic, int partitions) {
        List<PartitionSlot> slots = topics.computeIfAbsent(topic, name -> new ArrayList<>());
        IntStream.range(slots.size(), partitions)
                .forEach(number -> slots.add(new PartitionSlot(new TopicPartition(topic, number))));
    }

    private MemberShare subscribe(String id, String... names) {
        Member member = member(id, "", marked(names));
        MemberShare share = members.computeIfAbsent(id, absent -> new MemberShare(member, Reconcile.RANGE));
        share.onJoined(member, Reconcile.RANGE);
        subscriptions.put(id, List.of(names));
        return share;
    }

    private static Entry marked(String... names) {
        return new Entry(
                Reconcile.RANGE, ConsumerProtocol.encodeSubscription(List.of(names), 0, RebalanceMark.INCREMENTAL));
    }

    private static Member member(String id, String instanceId, Entry... protocols) {
        var join = new GroupRequest.Join("g", id, instanceId, "", 1, 1, "consumer", List.of(protocols));
        return new Member(id, join, Member.NO_BYTES);
    }

    private void leave(String id) {
        MemberShare left = members.remove(id);
        subscriptions.remove(id);
        slots().stream().filter(slot -> slot.owner == left).forEach(PartitionSlot::free);
    }

    private void assign() {
        Targets targets = new Targets(members.values());
        targets.assign(slots(), slot -> targets.topics().contains(slot.name.topic()));
    }

    private void settle() {
        assign();
        for (PartitionSlot slot : slots()) {
            slot.free();
            slot.owner = slot.target;
        }
    }

    private List<PartitionSlot> slots() {
        return topics.values().stream().flatMap(List::stream).toList();
    }

    private String targets(String topic) {
        return topics.get(topic).stream()
                .map(slot -> slot.target == null ? "-" : slot.target.member.id)
                .collect(Collectors.joining());
    }
}
