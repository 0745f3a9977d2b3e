package io.tidemark.metadata.rebuild;

import static io.tidemark.metadata.image.TopicConfig.CLEANUP_POLICY;
import static io.tidemark.metadata.image.TopicConfig.RETENTION_BYTES;
import static io.tidemark.metadata.image.TopicConfig.RETENTION_MS;
import static io.tidemark.metadata.image.TopicConfig.SEGMENT_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Key;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.Inventory.EpochStart;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** R40, R41: brokers 1 and 2 repair the store without broker 3, which returns later. */
class AbsentBrokerTest {
    private static final PartitionId ID = new PartitionId(new UUID(1, 1), 0);
    private static final Key TOPIC_KEY = MetadataKeys.topic("t");
    private static final Key STATE_KEY = MetadataKeys.partitionState("t", ID);
    private static final int ABSENT = 3;

    private final Map<Key, byte[]> store = new HashMap<>();
    private final List<Inventory> inventories = new ArrayList<>();

    @SuppressWarnings("ImmutableEnumChecker") // Both states are immutable.
    enum Layout {
        ONLY_ON_THE_ABSENT_BROKER(1, List.of(3)),
        HELD(1, List.of(3, 1)),
        RESUMED(2, List.of(3, 1, 2));

        private final TopicState topic;
        private final PartitionState state;

        Layout(int minIsr, List<Integer> replicas) {
            topic = new TopicState("t", ID.topicId(), 1, replicas.size(), minIsr, Durability.REPLICATED)
                    .configured(new TopicConfig(Map.of(RETENTION_MS, "1000")))
                    .withRevision(5);
            List<Replica> isr =
                    replicas.stream().map(broker -> new Replica(broker, 1)).toList();
            state = PartitionState.initial(replicas, isr, minIsr, Durability.REPLICATED, 1);
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepTheSettingsThatTheStoreKnows(Layout layout) {
        repair(layout.topic, layout.state);

        assertEquals(layout.topic.config(), topic().config());
    }

    @Test
    void shouldKeepAllRecordsIfNobodyKnowsTheSettings() {
        store.putAll(RebuildPlanner.repair(List.of(inventory(1, List.of(log(Optional.empty())))), store, Map.of(), 0)
                .values());

        assertEquals(Map.of(RETENTION_MS, "-1", RETENTION_BYTES, "-1"), settings());
    }

    @ParameterizedTest
    @CsvSource({
        "ONLY_ON_THE_ABSENT_BROKER, 0, retention.ms, 9000",
        "ONLY_ON_THE_ABSENT_BROKER, 1, retention.ms, 9000",
        "ONLY_ON_THE_ABSENT_BROKER, 3, retention.ms, 10",
        "ONLY_ON_THE_ABSENT_BROKER, 3, retention.ms, ''",
        "ONLY_ON_THE_ABSENT_BROKER, 2, cleanup.policy, compact",
        "ONLY_ON_THE_ABSENT_BROKER, 1, min.compaction.lag.ms, 9000",
        "HELD, 1, delete.retention.ms, 9000",
        "HELD, 0, retention.ms, 9000",
        "HELD, 1, retention.bytes, 9000",
        "RESUMED, 0, retention.ms, 9000",
        "RESUMED, 3, retention.ms, 9000",
        "RESUMED, 1, cleanup.policy, compact"
    })
    void shouldApplyNewerRetentionAndKeepOtherChanges(Layout layout, int changes, String setting, String value) {
        repair(layout.topic, layout.state);
        for (int i = 1; i <= changes; i++) {
            alter(SEGMENT_MS, Integer.toString(i));
        }
        TopicState before = topic();

        bringBack(changed(layout.topic, setting, value), layout.state);

        assertEquals(before.config().with(Map.of(setting, value)), topic().config());
        assertTrue(topic().isNewerThan(before));
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepRetentionThatWasSetAfterTheRepair(Layout layout) {
        repair(layout.topic, layout.state);
        alter(RETENTION_MS, "2000");
        alter(SEGMENT_MS, "1");

        TopicState newer = changed(layout.topic, RETENTION_MS, "9000");
        bringBack(newer.withRevision(newer.revision() + 10), layout.state);

        assertEquals(Map.of(RETENTION_MS, "2000", SEGMENT_MS, "1"), settings());
    }

    @ParameterizedTest
    @EnumSource
    void shouldIgnoreOlderRetention(Layout layout) {
        repair(changed(layout.topic, RETENTION_MS, "9000"), layout.state);
        alter(SEGMENT_MS, "1");

        bringBack(layout.topic, layout.state);

        assertEquals(Map.of(RETENTION_MS, "9000", SEGMENT_MS, "1"), settings());
    }

    @Test
    void shouldMergeEachSettingThatAReporterKnew() {
        Layout layout = Layout.HELD;
        repair(layout.topic, layout.state);
        alter(RETENTION_BYTES, "5000");

        bringBack(changed(changed(layout.topic, RETENTION_MS, "9000"), RETENTION_BYTES, "1"), layout.state);

        assertEquals(Map.of(RETENTION_MS, "9000", RETENTION_BYTES, "5000"), settings());
    }

    @Test
    void shouldWithdrawAStalePermissionForUncleanElections() {
        Layout layout = Layout.ONLY_ON_THE_ABSENT_BROKER;
        TopicState stale = changed(layout.topic, TopicConfig.UNCLEAN_ELECTION, "true");
        repair(stale, layout.state);
        alter(SEGMENT_MS, "1");

        bringBack(changed(stale, TopicConfig.UNCLEAN_ELECTION, "false"), layout.state);

        assertEquals("false", settings().get(TopicConfig.UNCLEAN_ELECTION));
    }

    @Test
    void shouldStoreTheRetentionBeforeThePartitionResumes() {
        Layout layout = Layout.ONLY_ON_THE_ABSENT_BROKER;
        repair(layout.topic, layout.state);
        alter(SEGMENT_MS, "1");

        Plan plan = bringBack(changed(layout.topic, RETENTION_MS, "9000"), layout.state);

        assertEquals(List.of(TOPIC_KEY, STATE_KEY), List.copyOf(plan.values().keySet()));
    }

    // Broker 1 has missed two changes before the store's backup. The absent one has missed the second, or knows a
    // third.
    @ParameterizedTest
    @CsvSource({"2000, 6, 3000", "-1, 8, -1"})
    void shouldNotTakeAnOutdatedReportForTheRestoredSettings(String late, int revision, String expected) {
        Layout layout = Layout.HELD;
        store.put(
                TOPIC_KEY,
                MetadataJson.encode(changed(layout.topic, RETENTION_MS, "3000").withRevision(7)));
        store.put(STATE_KEY, MetadataJson.encode(layout.state));
        store.put(MetadataKeys.brokerIncarnation(ABSENT), MetadataJson.encodeNumber(1));
        report(1, layout.topic, layout.state);
        store.putAll(RebuildPlanner.repair(inventories, store, Map.of(), 0).values());
        assertEquals(7, topic().revision());

        bringBack(changed(layout.topic, RETENTION_MS, late).withRevision(revision), layout.state);

        assertEquals(Map.of(RETENTION_MS, expected), settings());
    }

    @ParameterizedTest
    @EnumSource(names = {"ONLY_ON_THE_ABSENT_BROKER", "HELD"})
    void shouldApplyNewerRetentionOfABrokerThatReturnsInAnotherRepair(Layout layout) {
        repair(layout.topic, layout.state);
        alter(SEGMENT_MS, "1");
        report(ABSENT, changed(layout.topic, CLEANUP_POLICY, "compact"), layout.state);

        store.putAll(RebuildPlanner.repair(inventories, store, Map.of(), 0).values());

        assertEquals(Map.of(RETENTION_MS, "1000", CLEANUP_POLICY, "compact", SEGMENT_MS, "1"), settings());
    }

    @ParameterizedTest
    @EnumSource(names = {"ONLY_ON_THE_ABSENT_BROKER", "HELD"})
    void shouldApplyNewerRetentionToAnUnchangedTopicInAnotherRepair(Layout layout) {
        repair(layout.topic, layout.state);
        report(ABSENT, changed(layout.topic, RETENTION_MS, "-1"), layout.state);

        store.putAll(RebuildPlanner.repair(inventories, store, Map.of(), 0).values());

        assertEquals(Map.of(RETENTION_MS, "-1"), settings());
    }

    @Test
    void shouldSayThatLogsWithoutACommonSampleCannotBeCompared() {
        Layout layout = Layout.HELD;
        store.put(TOPIC_KEY, MetadataJson.encode(layout.topic));
        PartitionState alone = layout.state.withIsr(List.of(new Replica(ABSENT, 1)), List.of());
        store.put(STATE_KEY, MetadataJson.encode(alone));
        Optional<ReplicaMetadata> saved = Optional.of(new ReplicaMetadata(layout.topic, layout.state));
        inventories.add(inventory(1, List.of(log(saved))));
        LogSummary longer = new LogSummary("t", ID, List.of(new EpochStart(0, 0)), 20, 20, "", saved, List.of());
        inventories.add(inventory(ABSENT, List.of(longer)));

        Plan plan = RebuildPlanner.repair(inventories, store, Map.of(), 0);

        assertEquals(
                List.of("t-0: broker 1 has 9 records from offset 0 that cannot be compared with the chosen log,"
                        + " because compaction or retention has left no sampled batch in both"),
                plan.risks());
    }

    /** A missing directory looks the same whether it was empty, or had the late broker's records. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldTakeAReplicaWithoutALogForAPossibleCopyOfALateTail(boolean hasLog) {
        Layout layout = Layout.RESUMED;
        store.put(TOPIC_KEY, MetadataJson.encode(layout.topic));
        store.put(STATE_KEY, MetadataJson.encode(layout.state));
        store.put(MetadataKeys.brokerIncarnation(ABSENT), MetadataJson.encodeNumber(1));
        Optional<ReplicaMetadata> saved = Optional.of(new ReplicaMetadata(layout.topic, layout.state));
        LogSummary empty = new LogSummary("t", ID, List.of(), 0, 0, "", saved, List.of());
        inventories.add(inventory(1, List.of(empty)));
        inventories.add(inventory(2, hasLog ? List.of(empty) : List.of()));
        store.putAll(RebuildPlanner.repair(inventories, store, Map.of(), 0).values());
        assertTrue(state().loss().isNone());

        LogSummary longer = new LogSummary("t", ID, List.of(new EpochStart(0, 0)), 2, 0, "", saved, List.of());
        inventories.add(inventory(ABSENT, List.of(longer)));
        Amendment amendment = new Amendment(inventories, Set.of(ABSENT), store, ABSENT, Set.of());
        store.putAll(amendment.plan(Set.of(), 0).values());

        assertEquals(hasLog, state().loss().isNone());
    }

    @Test
    void shouldKeepAReassignmentWhileThePartitionIsHeld() {
        Layout layout = Layout.HELD;
        PartitionState moving = layout.state.withReplicas(List.of(3, 1), List.of(1, 2), layout.state.leader());
        repair(layout.topic, moving);

        assertTrue(state().repair().isHeld());
        assertEquals(List.of(), state().unmarkedIsr());
        assertEquals(List.of(2), state().adding());
        assertEquals(List.of(3), state().removing());
        assertEquals(List.of(1, 2), state().withUncleanLeader(new Replica(1, 1)).target());

        bringBack(layout.topic, moving);
        assertEquals(List.of(1, 2), state().target());
    }

    private void repair(TopicState topic, PartitionState state) {
        store.put(TOPIC_KEY, MetadataJson.encode(topic));
        store.put(STATE_KEY, MetadataJson.encode(state));
        store.put(MetadataKeys.brokerIncarnation(ABSENT), MetadataJson.encodeNumber(1));
        report(1, topic, state);
        report(2, topic, state);
        store.putAll(RebuildPlanner.repair(inventories, store, Map.of(), 0).values());
    }

    /** Changes the stored topic as the controller does. Only release 0.8 changes one that no replica has reported. */
    private void alter(String setting, String value) {
        TopicState next = changed(topic(), setting, value);
        int step = 200_000 + (setting.startsWith("retention.") ? 1_000 : 0);
        int revision = state().waitsForRepair() ? topic().revision() + step : next.revision();
        store.put(TOPIC_KEY, MetadataJson.encode(next.withRevision(revision)));
    }

    private Plan bringBack(TopicState topic, PartitionState state) {
        report(ABSENT, topic, state);
        Plan plan = new Amendment(inventories, Set.of(ABSENT), store, ABSENT, Set.of()).plan(Set.of(), 0);
        store.putAll(plan.values());
        return plan;
    }

    private void report(int broker, TopicState topic, PartitionState state) {
        LogSummary log = log(Optional.of(new ReplicaMetadata(topic, state)));
        inventories.add(inventory(broker, state.isReplica(broker) ? List.of(log) : List.of()));
    }

    private static LogSummary log(Optional<ReplicaMetadata> saved) {
        return new LogSummary("t", ID, List.of(new EpochStart(0, 0)), 9, 9, "", saved, List.of());
    }

    private static Inventory inventory(int broker, List<LogSummary> logs) {
        Optional<Inventory.Memory> memory = Optional.of(new Inventory.Memory(List.of(), 1, 1, true, true));
        return new Inventory(
                "cluster", broker, 2, Inventory.Condition.INTACT, 1, logs, List.of(), List.of(), List.of(), memory);
    }

    private static TopicState changed(TopicState topic, String setting, String value) {
        return topic.with(topic.minIsr(), topic.durability(), topic.config().with(Map.of(setting, value)));
    }

    private Map<String, String> settings() {
        return topic().config().asSet();
    }

    private TopicState topic() {
        return MetadataJson.decodeTopic("topic", Objects.requireNonNull(store.get(TOPIC_KEY)));
    }

    private PartitionState state() {
        return MetadataJson.decodePartition("state", Objects.requireNonNull(store.get(STATE_KEY)));
    }
}
