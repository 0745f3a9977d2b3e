package io.tidemark.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.AcceptedRecords;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.RepairOutcome;
import io.tidemark.partition.Replica;
import io.tidemark.wire.Schema;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiFunction;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetadataJsonTest {
    private static final String KEY = "/brokers/topics/t/x/partitions/0/state";
    private static final PartitionState STATE = new PartitionState(
            List.of(1, 2, 3),
            List.of(),
            List.of(),
            new Replica(1, 10),
            4,
            9,
            List.of(new Replica(1, 10)),
            List.of(new Replica(2, 20)),
            2,
            Durability.REPLICATED,
            7,
            List.of(),
            RecordLoss.NONE,
            Replica.NONE,
            AcceptedRecords.NONE,
            RepairOutcome.NONE);
    private static final String STATE_JSON = "{\"assignment\":[1,2,3],\"adding\":[],\"removing\":[],\"target\":[],"
            + "\"leader\":{\"broker\":1,\"incarnation\":10},\"leaderEpoch\":4,\"partitionEpoch\":9,"
            + "\"isr\":[{\"broker\":1,\"incarnation\":10}],\"elr\":[{\"broker\":2,\"incarnation\":20}],"
            + "\"minIsr\":2,\"durability\":\"REPLICATED\",\"controllerEpoch\":7}";

    @Test
    void shouldReadAStateThatListsTheLargestReplicas() {
        String ofRelease = STATE_JSON.replace("\"minIsr\"", "\"largest\":[2],\"minIsr\"");

        assertEquals(STATE, MetadataJson.decodePartition(KEY, ofRelease.getBytes(StandardCharsets.UTF_8)));
    }

    // Later versions depend on this format.
    @Test
    void shouldKeepTheStoredForm() {
        assertEquals(STATE_JSON, text(MetadataJson.encode(STATE)));
        assertEquals(
                "{\"broker\":3,\"incarnation\":12,\"intactSince\":5,\"storedSince\":4,"
                        + "\"host\":\"h\",\"port\":9092,\"lanes\":1,\"rack\":\"r\","
                        + "\"storageId\":\"s\",\"status\":\"LEAVING\",\"schemaVersion\":" + Schema.VERSION + "}",
                text(MetadataJson.encode(new BrokerRegistration(
                        3,
                        12,
                        5,
                        4,
                        "h",
                        9092,
                        1,
                        "r",
                        "s",
                        BrokerRegistration.Status.LEAVING,
                        Schema.VERSION,
                        null,
                        0,
                        0,
                        FileNames.CASE_SENSITIVE,
                        /* knowsLostEntries= */ false,
                        "",
                        null))));
        assertEquals(
                "{\"name\":\"t\",\"topicId\":\"00000000-0000-0001-0000-000000000002\",\"partitions\":3,"
                        + "\"replicationFactor\":2,\"minIsr\":1,\"durability\":\"FSYNCED\",\"revision\":0}",
                text(MetadataJson.encode(new TopicState("t", new UUID(1, 2), 3, 2, 1, Durability.FSYNCED))));
        assertEquals("{\"broker\":3,\"incarnation\":12}", text(MetadataJson.encodeController(new Replica(3, 12))));
        assertEquals("42", text(MetadataJson.encodeNumber(42)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {retention.ms=5} | "retention.ms":5
            {unclean.leader.election.enable=true} | "unclean.leader.election.enable":true
            {cleanup.policy=compact} | "retention.ms":-1,"retention.bytes":-1,"config":{"cleanup.policy":"compact"}
            {segment.bytes=14} | "config":{"segment.bytes":"1024"},"config2":{"segment.bytes":"14"}
            """)
    void shouldReadEachStoredFormOfSettings(String expected, String fields) {
        String plain = text(MetadataJson.encode(new TopicState("t", new UUID(1, 2), 3, 2, 1, Durability.REPLICATED)));
        byte[] stored = plain.replace("}", "," + fields + "}").getBytes(StandardCharsets.UTF_8);
        assertEquals(expected, MetadataJson.decodeTopic(KEY, stored).config().toString());
    }

    @Test
    void shouldStoreSettingsAsTheyWereSet() {
        TopicConfig config = new TopicConfig(Map.of(
                        "cleanup.policy", "delete,compact",
                        "compression.type", "zstd",
                        "delete.retention.ms", "" + Long.MAX_VALUE,
                        "retention.bytes", "-2",
                        "retention.ms", "" + Long.MAX_VALUE,
                        "segment.bytes", "14",
                        "unclean.leader.election.enable", "false"))
                .inheriting(List.of("segment.bytes"));
        TopicState topic = new TopicState("t", new UUID(1, 2), 3, 2, 1, Durability.REPLICATED).configured(config);
        assertEquals(topic, MetadataJson.decodeTopic(KEY, MetadataJson.encode(topic)));
    }

    // Beside its logs, a broker of release 0.2 saved only the settings that it knew.
    @Test
    void shouldPreferACompleteTopicToASavedCopyOfTheSameRevision() {
        TopicState topic = new TopicState("t", new UUID(1, 2), 3, 2, 1, Durability.REPLICATED);
        TopicState complete = topic.configured(new TopicConfig(Map.of("cleanup.policy", "none")));
        TopicState saved = topic.configured(new TopicConfig(Map.of("retention.ms", "-1", "retention.bytes", "-1")));
        assertTrue(complete.isNewerThan(saved));
        assertFalse(saved.isNewerThan(complete));
    }

    @Test
    void shouldStoreWhichPartitionsGrow() {
        GrowthScope scope = new GrowthScope(true, BigInteger.valueOf(0x11));
        TopicState topic =
                new TopicState("t", new UUID(1, 2), 6, 1, 2, Durability.REPLICATED, 4, TopicConfig.DEFAULT, scope);
        String json = text(MetadataJson.encode(topic));
        assertTrue(json.endsWith("\"revision\":4,\"grows\":true,\"fixedPartitions\":\"11\"}"), json);
        assertEquals(topic, MetadataJson.decodeTopic(KEY, MetadataJson.encode(topic)));
    }

    // These fields are written only when they differ from their defaults.
    @Test
    void shouldKeepTheStoredFormOfLossesAndSettings() {
        PartitionState lost = STATE.withUncleanLeader(new Replica(3, 30));
        String json = text(MetadataJson.encode(lost));
        assertTrue(json.endsWith("\"controllerEpoch\":7,\"lossEpoch\":5,\"lossFrom\":-1}"), json);
        assertEquals(lost, MetadataJson.decodePartition(KEY, MetadataJson.encode(lost)));
        TopicState topic = new TopicState(
                "t",
                new UUID(1, 2),
                3,
                2,
                1,
                Durability.REPLICATED,
                4,
                TopicConfig.DEFAULT.with(Map.of("retention.ms", "5", "unclean.leader.election.enable", "true")),
                GrowthScope.NONE);
        json = text(MetadataJson.encode(topic));
        assertTrue(
                json.endsWith("\"config2\":{\"retention.ms\":\"5\",\"unclean.leader.election.enable\":\"true\"}}"),
                json);
        assertEquals(topic, MetadataJson.decodeTopic(KEY, MetadataJson.encode(topic)));
        assertEquals(
                Map.of("retention.ms", "5", "unclean.leader.election.enable", "true"),
                topic.config().toMap());
    }

    @Property(tries = 300, seed = "20261205")
    @Tag("slow")
    void shouldReadPartitionsThatItWrote(
            @ForAll @IntRange(min = 1, max = 5) int replicas,
            @ForAll @IntRange(min = 0, max = 5) int inSync,
            @ForAll @IntRange(min = 1, max = 4) int minIsr,
            @ForAll @LongRange(min = 0) long incarnation,
            @ForAll @IntRange(min = 0) int epoch) {
        List<Integer> assignment = new ArrayList<>();
        List<Replica> isr = new ArrayList<>();
        List<Replica> elr = new ArrayList<>();
        for (int i = 0; i < replicas; i++) {
            assignment.add(i * 7);
            (i < inSync ? isr : elr).add(new Replica(i * 7, incarnation));
        }
        PartitionState state = new PartitionState(
                assignment,
                List.of(100),
                List.of(0),
                isr.isEmpty() ? Replica.NONE : isr.get(0),
                epoch,
                epoch,
                isr,
                isr.size() < Math.min(minIsr, replicas) ? elr : List.of(),
                minIsr,
                Durability.FSYNCED,
                incarnation,
                PartitionState.targetOf(assignment, List.of(100), List.of(0)),
                RecordLoss.NONE,
                Replica.NONE,
                AcceptedRecords.NONE,
                RepairOutcome.NONE);

        assertEquals(state, MetadataJson.decodePartition(KEY, MetadataJson.encode(state)));
    }

    @Property(tries = 300, seed = "20261206")
    void shouldReadBrokersAndTopicsThatItWrote(
            @ForAll @Size(max = 20) String text,
            @ForAll @IntRange(min = 1, max = 65_535) int port,
            @ForAll @LongRange(min = 0) long incarnation) {
        // UTF-8 cannot represent an unpaired surrogate.
        String valid = new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
        BrokerRegistration broker = new BrokerRegistration(
                port,
                incarnation,
                incarnation / 2,
                incarnation / 3,
                valid,
                port,
                1,
                valid,
                valid,
                BrokerRegistration.Status.RUNNING,
                Schema.VERSION,
                null,
                0,
                0,
                FileNames.CASE_SENSITIVE,
                /* knowsLostEntries= */ false,
                "",
                null);
        TopicState topic = new TopicState(valid, new UUID(incarnation, port), port, port, port, Durability.REPLICATED);
        Replica controller = new Replica(port, incarnation);

        assertEquals(broker, MetadataJson.decodeBroker(KEY, MetadataJson.encode(broker)));
        assertEquals(topic, MetadataJson.decodeTopic(KEY, MetadataJson.encode(topic)));
        assertEquals(controller, MetadataJson.decodeController(KEY, MetadataJson.encodeController(controller)));
        assertEquals(incarnation, MetadataJson.decodeNumber(KEY, MetadataJson.encodeNumber(incarnation)));
    }

    // A newer broker may write more than this one knows.
    @Test
    void shouldIgnoreUnknownFields() {
        String more = STATE_JSON.replace("\"adding\"", "\"later\":{\"a\":[1,null,true,{}]},\"adding\"");

        assertEquals(STATE, MetadataJson.decodePartition(KEY, bytes(more)));
    }

    @Test
    void shouldNameKeyAndFieldOfBadPartition() {
        assertBad("field is missing: field=elr", STATE_JSON.replace("\"elr\"", "\"other\""));
        assertBad("expected an array: field=isr, value=7", STATE_JSON.replaceFirst("\"isr\":\\[[^]]*]", "\"isr\":7"));
        assertBad(
                "field is missing: field=leader.incarnation",
                STATE_JSON.replace("\"leader\":{\"broker\":1,\"incarnation\":10}", "\"leader\":{\"broker\":1}"));
        assertBad(
                "expected an object with broker and incarnation: field=leader, value=5",
                STATE_JSON.replace("\"leader\":{\"broker\":1,\"incarnation\":10}", "\"leader\":5"));
        assertBad(
                "expected a whole 64-bit number: field=leaderEpoch, value=1.5",
                STATE_JSON.replace("\"leaderEpoch\":4", "\"leaderEpoch\":1.5"));
        assertBad(
                "expected a whole 64-bit number: field=controllerEpoch, value=1E+30",
                STATE_JSON.replace("\"controllerEpoch\":7", "\"controllerEpoch\":1e30"));
        assertBad(
                "expected a 32-bit number: field=minIsr, value=3000000000",
                STATE_JSON.replace("\"minIsr\":2", "\"minIsr\":3000000000"));
        assertBad(
                "expected a whole 64-bit number: field=minIsr, value=null",
                STATE_JSON.replace("\"minIsr\":2", "\"minIsr\":null"));
        assertBad("not a string: field=minIsr, value=2", STATE_JSON.replace("\"minIsr\":2", "\"minIsr\":\"2\""));
        assertBad(
                "expected one of [REPLICATED, FSYNCING, FSYNCED]: field=durability, value=NONE",
                STATE_JSON.replace("REPLICATED", "NONE"));
        assertBad("expected a string: field=durability, value=1", STATE_JSON.replace("\"REPLICATED\"", "1"));
        assertBad("expected broker ids: field=assignment, value=-1", STATE_JSON.replace("[1,2,3]", "[1,2,-1]"));
    }

    // Fields that are right one by one but not together.
    @Test
    void shouldSayWhichRuleARecordBreaks() {
        assertBad(
                "invalid partition state: the leader must be in the ISR: leader=1@11, isr=[1@10]",
                STATE_JSON.replaceFirst("\"incarnation\":10", "\"incarnation\":11"));
        assertBad(
                "invalid partition state: minIsr must be at least 1",
                STATE_JSON.replace("\"minIsr\":2", "\"minIsr\":0"));
    }

    @Test
    void shouldRejectWhatIsNoJsonObject() {
        for (String text : new String[] {
            "", "[]", "7", "{", "{\"a\":}", "{\"a\":1,\"a\":2}", STATE_JSON + "x", STATE_JSON + "{}", "\u0000", "null"
        }) {
            MetadataFormatException e = assertThrows(
                    MetadataFormatException.class, () -> MetadataJson.decodePartition(KEY, bytes(text)), text);
            assertTrue(message(e).startsWith("bad stored value: key=" + KEY + ": "), message(e));
        }
        String deep = "{\"a\":" + "[".repeat(50) + "]".repeat(50) + "}";
        assertBad("nested deeper than 8 levels", deep);
    }

    @Test
    void shouldRejectBadBrokersTopicsAndNumbers() {
        assertBad(MetadataJson::decodeBroker, "field is missing: field=broker", "{}");
        assertBad(MetadataJson::decodeTopic, "field is missing: field=name", "{}");
        assertBad(
                MetadataJson::decodeTopic,
                "expected a UUID: field=topicId, value=7x",
                "{\"name\":\"t\",\"topicId\":\"7x\"}");
        assertBad(MetadataJson::decodeController, "field is missing: field=incarnation", "{\"broker\":1}");
        for (String text : new String[] {"", "x", "-1", "9223372036854775808", "1.0"}) {
            MetadataFormatException e = assertThrows(
                    MetadataFormatException.class, () -> MetadataJson.decodeNumber("/controller_epoch", bytes(text)));
            assertTrue(
                    message(e).startsWith("bad stored value: key=/controller_epoch, value=" + text + "; expected"),
                    message(e));
        }
        assertEquals(5, MetadataJson.decodeNumber("/controller_epoch", bytes("5\n")));
    }

    private static void assertBad(String part, String json) {
        assertBad(MetadataJson::decodePartition, part, json);
    }

    private static void assertBad(BiFunction<String, byte[], ?> decode, String part, String json) {
        MetadataFormatException e = assertThrows(MetadataFormatException.class, () -> decode.apply(KEY, bytes(json)));
        assertTrue(message(e).contains(part), message(e));
        assertTrue(message(e).startsWith("bad stored value: key=" + KEY + ": "), message(e));
        assertTrue(message(e).endsWith("restore or correct it"), message(e));
    }

    private static String message(MetadataFormatException e) {
        return String.valueOf(e.getMessage());
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
