package io.tidemark.metadata;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.coordination.Entry;
import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.Endpoint;
import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.metadata.image.Tombstone;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.AcceptedRecords;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.RepairOutcome;
import io.tidemark.partition.Replica;
import io.tidemark.text.ConfigKeys;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the values in the coordination store: JSON objects, and numbers as decimal text. Thread-safe.
 *
 * <p>Unknown fields are ignored, so that an older broker can read what a newer one wrote. A missing, duplicate,
 * mistyped or out-of-range field causes a {@link MetadataFormatException}. Decoders use the key only in messages.
 */
public final class MetadataJson {
    static final JsonFactory FACTORY = new JsonFactory();
    private static final String NO_TOPIC = "{\"deletedTopicId\":\"";
    private static final int HEX = 16;

    private MetadataJson() {}

    public static byte[] encode(BrokerRegistration registration) {
        return object(json -> {
            json.writeNumberField("broker", registration.broker());
            json.writeNumberField("incarnation", registration.incarnation());
            json.writeNumberField("intactSince", registration.intactSince());
            json.writeNumberField("storedSince", registration.storedSince());
            if (registration.copiedAt() > 0) {
                json.writeNumberField("copiedAt", registration.copiedAt());
            }
            json.writeStringField("host", registration.host());
            json.writeNumberField("port", registration.port());
            json.writeNumberField("lanes", registration.lanes());
            json.writeStringField("rack", registration.rack());
            json.writeStringField("storageId", registration.storageId());
            json.writeStringField("status", registration.status().name());
            json.writeNumberField("schemaVersion", registration.schemaVersion());
            if (registration.partitionMemoryBytes() > 0) {
                json.writeNumberField("partitionMemoryBytes", registration.partitionMemoryBytes());
            }
            if (registration.fileNames() != FileNames.CASE_SENSITIVE) {
                json.writeStringField("fileNames", registration.fileNames().name());
            }
            if (registration.knowsLostEntries()) {
                json.writeBooleanField("knowsLostEntries", true);
            }
            if (!registration.release().isEmpty()) {
                json.writeStringField("release", registration.release());
            }
            RetentionRules retention = registration.retention();
            if (retention != null) {
                json.writeNumberField("retentionMs", retention.ageMaxMs());
                json.writeNumberField("retentionBytes", retention.bytesMax());
            }
            Endpoint kafka = registration.kafka();
            if (kafka != null) {
                json.writeStringField("kafkaHost", kafka.host());
                json.writeNumberField("kafkaPort", kafka.port());
            }
        });
    }

    public static BrokerRegistration decodeBroker(String key, byte[] value) {
        JsonFields fields = JsonFields.parse(FACTORY, key, value);
        return fields.build(() -> new BrokerRegistration(
                fields.intField("broker"),
                fields.longField("incarnation"),
                fields.longField("intactSince"),
                fields.longField("storedSince"),
                fields.text("host"),
                fields.intField("port"),
                fields.has("lanes") ? fields.intField("lanes") : 1,
                fields.text("rack"),
                fields.text("storageId"),
                fields.constant("status", BrokerRegistration.Status.class),
                fields.has("schemaVersion") ? fields.intField("schemaVersion") : 0,
                fields.has("kafkaPort") ? new Endpoint(fields.text("kafkaHost"), fields.intField("kafkaPort")) : null,
                fields.has("copiedAt") ? fields.longField("copiedAt") : 0,
                fields.has("partitionMemoryBytes") ? fields.longField("partitionMemoryBytes") : 0,
                fields.has("fileNames") ? fields.constant("fileNames", FileNames.class) : FileNames.CASE_SENSITIVE,
                fields.has("knowsLostEntries") && fields.booleanField("knowsLostEntries"),
                fields.has("release") ? fields.text("release") : "",
                fields.has("retentionMs")
                        ? new RetentionRules(fields.longField("retentionMs"), fields.longField("retentionBytes"))
                        : null));
    }

    public static byte[] encode(TopicState topic) {
        return object(json -> {
            json.writeStringField("name", topic.name());
            json.writeStringField("topicId", topic.topicId().toString());
            json.writeNumberField("partitions", topic.partitions());
            json.writeNumberField("replicationFactor", topic.replicationFactor());
            json.writeNumberField("minIsr", topic.minIsr());
            json.writeStringField("durability", topic.durability().name());
            json.writeNumberField("revision", topic.revision());
            if (topic.growth().isEnabled()) {
                json.writeBooleanField("grows", true);
            }
            if (topic.growth().fixed().signum() > 0) {
                json.writeStringField("fixedPartitions", topic.growth().fixed().toString(HEX));
            }
            TopicConfig config = topic.config();
            if (!config.asSet().isEmpty()) {
                json.writeObjectFieldStart("config2");
                for (Map.Entry<String, String> setting : config.asSet().entrySet()) {
                    json.writeStringField(setting.getKey(), setting.getValue());
                }
                json.writeEndObject();
            }
            List<String> inherited =
                    config.asSet().keySet().stream().filter(config::isInherited).toList();
            if (!inherited.isEmpty()) {
                json.writeStringField("inherited", String.join(",", inherited));
            }
        });
    }

    public static TopicState decodeTopic(String key, byte[] value) {
        JsonFields fields = JsonFields.parse(FACTORY, key, value);
        return fields.build(() -> new TopicState(
                fields.text("name"),
                fields.uuid("topicId"),
                fields.intField("partitions"),
                fields.intField("replicationFactor"),
                fields.intField("minIsr"),
                fields.constant("durability", Durability.class),
                fields.intField("revision"),
                decodeConfig(fields),
                new GrowthScope(
                        fields.has("grows") && fields.booleanField("grows"),
                        fields.has("fixedPartitions")
                                ? new BigInteger(fields.text("fixedPartitions"), HEX)
                                : BigInteger.ZERO)));
    }

    /** Releases up to 0.9 stored settings in up to three forms, of which the latest is complete. */
    private static TopicConfig decodeConfig(JsonFields topic) {
        Map<String, String> overrides = new TreeMap<>();
        String field = topic.has("config2") ? "config2" : "config";
        if (topic.has(field)) {
            JsonFields settings = topic.objectField(field);
            TopicConfig.NAMES.stream().filter(settings::has).forEach(name -> overrides.put(name, settings.text(name)));
        } else {
            for (String name : List.of(TopicConfig.RETENTION_MS, TopicConfig.RETENTION_BYTES)) {
                topic.optionalLong(name).ifPresent(value -> overrides.put(name, Long.toString(value)));
            }
            if (topic.has(TopicConfig.UNCLEAN_ELECTION) && topic.booleanField(TopicConfig.UNCLEAN_ELECTION)) {
                overrides.put(TopicConfig.UNCLEAN_ELECTION, "true");
            }
        }
        TopicConfig config = new TopicConfig(overrides);
        return topic.has("inherited") ? config.inheriting(ConfigKeys.items(topic.text("inherited"))) : config;
    }

    /**
     * Encodes the placeholder for a deleted topic. The key is kept until the name is reused, so that a delayed write
     * for an earlier topic of that name cannot succeed.
     */
    public static byte[] encodeNoTopic(UUID topicId) {
        return (NO_TOPIC + topicId + "\"}").getBytes(StandardCharsets.UTF_8);
    }

    /** Returns whether the value came from {@link #encodeNoTopic}. */
    public static boolean isNoTopic(byte[] value) {
        return new String(value, StandardCharsets.UTF_8).startsWith(NO_TOPIC);
    }

    public static byte[] encode(Tombstone tombstone) {
        return object(json -> {
            json.writeStringField("topicId", tombstone.topicId().toString());
            json.writeStringField("name", tombstone.name());
            json.writeNumberField("deletedAtMs", tombstone.deletedAtMs());
        });
    }

    public static Tombstone decodeTombstone(String key, byte[] value) {
        JsonFields fields = JsonFields.parse(FACTORY, key, value);
        return fields.build(
                () -> new Tombstone(fields.uuid("topicId"), fields.text("name"), fields.longField("deletedAtMs")));
    }

    public static byte[] encode(PartitionState state) {
        return encode(state, "");
    }

    /** Encodes a state for a broker. The reason is never stored. */
    public static byte[] encode(PartitionState state, String offlineReason) {
        return object(json -> {
            writeBrokers(json, "assignment", state.assignment());
            writeBrokers(json, "adding", state.adding());
            writeBrokers(json, "removing", state.removing());
            writeBrokers(json, "target", state.target());
            json.writeFieldName("leader");
            writeReplica(json, state.leader());
            json.writeNumberField("leaderEpoch", state.leaderEpoch());
            json.writeNumberField("partitionEpoch", state.partitionEpoch());
            writeReplicas(json, "isr", state.isr());
            writeReplicas(json, "elr", state.elr());
            json.writeNumberField("minIsr", state.minIsr());
            json.writeStringField("durability", state.durability().name());
            json.writeNumberField("controllerEpoch", state.controllerEpoch());
            if (!state.loss().isNone()) {
                json.writeNumberField("lossEpoch", state.loss().leaderEpoch());
                json.writeNumberField("lossFrom", state.loss().fromOffset());
            }
            if (!state.yieldedBy().isNone()) {
                json.writeFieldName("yieldedBy");
                writeReplica(json, state.yieldedBy());
            }
            if (!state.accepted().equals(AcceptedRecords.NONE)) {
                json.writeNumberField("acceptedEnd", state.accepted().endOffset());
                writeBrokers(json, "behind", state.accepted().behind());
            }
            writeRepair(json, state.repair());
            if (!offlineReason.isEmpty()) {
                json.writeStringField("offlineReason", offlineReason);
            }
        });
    }

    private static void writeRepair(JsonGenerator json, RepairOutcome repair) throws IOException {
        if (repair.isHeld()) {
            json.writeObjectFieldStart("held");
            json.writeStringField("reason", repair.reason());
            json.writeBooleanField("isSplit", repair.isSplit());
            writeBrokers(json, "failed", repair.failed());
            if (repair.before().isPresent()) {
                json.writeFieldName("before");
                json.writeRawValue(new String(encode(repair.before().get()), StandardCharsets.UTF_8));
            }
            json.writeEndObject();
        } else if (repair.source() >= 0) {
            json.writeNumberField("resumedFrom", repair.source());
        }
    }

    private static RepairOutcome readRepair(JsonFields state) {
        if (!state.has("held")) {
            return state.has("resumedFrom") ? RepairOutcome.resumed(state.intField("resumedFrom")) : RepairOutcome.NONE;
        }
        JsonFields held = state.objectField("held");
        Optional<PartitionState> before =
                held.has("before") ? Optional.of(readPartition(held.objectField("before"))) : Optional.empty();
        return new RepairOutcome(-1, held.text("reason"), held.booleanField("isSplit"), held.brokers("failed"), before);
    }

    /** Returns the reason that was encoded with a partition state, or an empty one. */
    public static String decodeOfflineReason(String key, byte[] value) {
        JsonFields fields = JsonFields.parse(FACTORY, key, value);
        return fields.has("offlineReason") ? fields.text("offlineReason") : "";
    }

    public static PartitionState decodePartition(String key, byte[] value) {
        return readPartition(JsonFields.parse(FACTORY, key, value));
    }

    private static PartitionState readPartition(JsonFields fields) {
        List<Integer> assignment = fields.brokers("assignment");
        List<Integer> adding = fields.brokers("adding");
        List<Integer> removing = fields.brokers("removing");
        return fields.build(() -> new PartitionState(
                assignment,
                adding,
                removing,
                fields.replica("leader"),
                fields.intField("leaderEpoch"),
                fields.intField("partitionEpoch"),
                fields.replicas("isr"),
                fields.replicas("elr"),
                fields.intField("minIsr"),
                fields.constant("durability", Durability.class),
                fields.longField("controllerEpoch"),
                fields.has("target") ? fields.brokers("target") : PartitionState.targetOf(assignment, adding, removing),
                fields.has("lossEpoch")
                        ? new RecordLoss(fields.intField("lossEpoch"), fields.longField("lossFrom"))
                        : RecordLoss.NONE,
                fields.has("yieldedBy") ? fields.replica("yieldedBy") : Replica.NONE,
                fields.has("acceptedEnd")
                        ? new AcceptedRecords(fields.longField("acceptedEnd"), fields.brokers("behind"))
                        : AcceptedRecords.NONE,
                readRepair(fields)));
    }

    public static byte[] encodeController(Replica controller) {
        return object(json -> {
            json.writeNumberField("broker", controller.broker());
            json.writeNumberField("incarnation", controller.incarnation());
        });
    }

    public static Replica decodeController(String key, byte[] value) {
        JsonFields fields = JsonFields.parse(FACTORY, key, value);
        return fields.build(() -> new Replica(fields.intField("broker"), fields.longField("incarnation")));
    }

    public static byte[] encodeNumber(long number) {
        return Long.toString(number).getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns whether a broker's checkpoint is 0, which says that a rebuild has ended without that broker. */
    public static boolean isAbsenceMark(Optional<Entry> checkpoint) {
        return checkpoint.isPresent() && numberOf(checkpoint) == 0;
    }

    /** Decodes a counter, which is 0 while its key is absent. */
    public static long numberOf(Optional<Entry> stored) {
        return stored.map(entry -> decodeNumber(entry.key().path(), entry.value()))
                .orElse(0L);
    }

    public static long decodeNumber(String key, byte[] value) {
        String text = new String(value, StandardCharsets.UTF_8).strip();
        long number;
        try {
            number = Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw badNumber(key, text, e);
        }
        if (number < 0) {
            throw badNumber(key, text, null);
        }
        return number;
    }

    /** Decodes a rate in bytes per second. */
    public static long decodeRate(String key, byte[] value) {
        long rate = decodeNumber(key, value);
        if (rate == 0) {
            throw new MetadataFormatException("a rate must be at least 1 byte per second: key=" + key + ", value=0");
        }
        return rate;
    }

    private static MetadataFormatException badNumber(String key, String text, @Nullable NumberFormatException cause) {
        String message = "bad stored value: key=" + key + ", value=" + JsonFields.shorten(text)
                + "; expected a decimal number that is not negative; restore the key's value";
        return cause == null ? new MetadataFormatException(message) : new MetadataFormatException(message, cause);
    }

    static void writeBrokers(JsonGenerator json, String name, List<Integer> brokers) throws IOException {
        json.writeArrayFieldStart(name);
        for (int broker : brokers) {
            json.writeNumber(broker);
        }
        json.writeEndArray();
    }

    static void writeReplicas(JsonGenerator json, String name, List<Replica> replicas) throws IOException {
        json.writeArrayFieldStart(name);
        for (Replica replica : replicas) {
            writeReplica(json, replica);
        }
        json.writeEndArray();
    }

    private static void writeReplica(JsonGenerator json, Replica replica) throws IOException {
        json.writeStartObject();
        json.writeNumberField("broker", replica.broker());
        json.writeNumberField("incarnation", replica.incarnation());
        json.writeEndObject();
    }

    static byte[] object(Fields fields) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(256);
        try (JsonGenerator json = FACTORY.createGenerator(bytes)) {
            json.writeStartObject();
            fields.write(json);
            json.writeEndObject();
        } catch (IOException e) {
            // Writing to memory cannot fail.
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /** Writes the fields of an object. */
    interface Fields {
        void write(JsonGenerator json) throws IOException;
    }
}
