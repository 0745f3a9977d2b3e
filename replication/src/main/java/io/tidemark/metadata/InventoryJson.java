package io.tidemark.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.Inventory.EpochStart;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** The formats of an {@link Inventory}, in a file and in the coordination store. */
public final class InventoryJson {
    private static final JsonFactory FACTORY = new JsonFactory();
    private static final int VERSION = 1;

    private InventoryJson() {}

    /** Encodes an inventory as indented JSON. */
    public static byte[] encode(Inventory inventory) {
        return MetadataJson.object(json -> {
            json.useDefaultPrettyPrinter();
            writeHeader(json, inventory);
            json.writeArrayFieldStart("logs");
            for (LogSummary log : inventory.logs()) {
                json.writeStartObject();
                writeLog(json, log);
                json.writeEndObject();
            }
            json.writeEndArray();
        });
    }

    /** Encodes a header and each log as lines of JSON, with gzip. A reader then parses only one log at a time. */
    public static byte[] compress(Inventory inventory) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream lines = new GZIPOutputStream(bytes)) {
            lines.write(MetadataJson.object(json -> writeHeader(json, inventory)));
            for (LogSummary log : inventory.logs()) {
                lines.write('\n');
                lines.write(MetadataJson.object(json -> writeLog(json, log)));
            }
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return bytes.toByteArray();
    }

    /** Decodes the result of {@link #compress}, or throws {@link MetadataFormatException}. */
    public static Inventory decompress(String key, byte[] bytes) {
        try (BufferedReader lines = new BufferedReader(
                new InputStreamReader(new GZIPInputStream(new ByteArrayInputStream(bytes)), UTF_8))) {
            Function<String, JsonFields> parse = line -> JsonFields.parse(FACTORY, key, line.getBytes(UTF_8));
            return read(
                    parse.apply(String.valueOf(lines.readLine())),
                    header -> lines.lines().map(parse));
        } catch (IOException | UncheckedIOException corrupt) {
            throw new MetadataFormatException("an inventory is corrupt: key=" + key + "; restart its broker", corrupt);
        }
    }

    private static void writeHeader(JsonGenerator json, Inventory inventory) throws IOException {
        json.writeNumberField("inventoryVersion", VERSION);
        json.writeStringField("clusterId", inventory.clusterId());
        json.writeNumberField("brokerId", inventory.brokerId());
        json.writeNumberField("incarnation", inventory.incarnation());
        json.writeStringField("condition", inventory.condition().name());
        json.writeNumberField("controllerEpoch", inventory.controllerEpoch());
        writeNames(json, "unidentified", inventory.unidentified());
        writeNames(json, "strays", inventory.strays());
        writeNames(json, "deletedTopics", inventory.deletedTopics());
        if (inventory.memory().isPresent()) {
            Inventory.Memory memory = inventory.memory().get();
            json.writeNumberField("intactSince", memory.intactSince());
            json.writeNumberField("storedSince", memory.storedSince());
            json.writeBooleanField("isNew", memory.isNew());
            MetadataJson.writeReplicas(json, "brokers", memory.brokers());
            json.writeBooleanField("knowsHolds", memory.knowsHolds());
        }
    }

    private static void writeNames(JsonGenerator json, String field, List<?> names) throws IOException {
        json.writeFieldName(field);
        json.writeArray(names.stream().map(Object::toString).toArray(String[]::new), 0, names.size());
    }

    private static void writeLog(JsonGenerator json, LogSummary log) throws IOException {
        json.writeStringField("topic", log.topic());
        json.writeStringField("topicId", log.id().topicId().toString());
        json.writeNumberField("partition", log.id().partition());
        json.writeArrayFieldStart("epochs");
        for (EpochStart start : log.epochs()) {
            json.writeStartObject();
            json.writeNumberField("epoch", start.epoch());
            json.writeNumberField("offset", start.offset());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeNumberField("endOffset", log.endOffset());
        json.writeNumberField("highWatermark", log.highWatermark());
        json.writeStringField("problem", log.problem());
        json.writeStringField("saved", log.saved().map(ReplicaMetadata::encode).orElse(""));
        json.writeObjectFieldStart("samples");
        for (Inventory.Sample sample : log.samples()) {
            json.writeNumberField(Long.toString(sample.offset()), sample.checksum());
        }
        json.writeEndObject();
    }

    /**
     * Decodes an inventory.
     *
     * @throws MetadataFormatException if it is malformed or has an unsupported version
     */
    public static Inventory decode(byte[] bytes) {
        return read(JsonFields.parse(FACTORY, "inventory", bytes), fields -> objects(fields, "logs"));
    }

    private static Inventory read(JsonFields fields, Function<JsonFields, Stream<JsonFields>> logs) {
        int version = fields.intField("inventoryVersion");
        if (version != VERSION) {
            throw new MetadataFormatException(
                    "unsupported format: inventoryVersion=" + version + ", supported=" + VERSION);
        }
        return fields.build(() -> {
            Replica owner = new Replica(fields.intField("brokerId"), fields.longField("incarnation"));
            List<?> deleted = fields.has("deletedTopics") ? fields.list("deletedTopics") : List.of();
            return new Inventory(
                    fields.text("clusterId"),
                    owner.broker(),
                    owner.incarnation(),
                    fields.constant("condition", Inventory.Condition.class),
                    fields.longField("controllerEpoch"),
                    logs.apply(fields).map(InventoryJson::readLog).toList(),
                    fields.list("unidentified").stream().map(Object::toString).toList(),
                    fields.list("strays").stream().map(Object::toString).toList(),
                    deleted.stream().map(id -> UUID.fromString(id.toString())).toList(),
                    fields.has("brokers") ? Optional.of(readMemory(fields)) : Optional.empty());
        });
    }

    private static LogSummary readLog(JsonFields log) {
        TopicPartition name = new TopicPartition(log.text("topic"), log.intField("partition"));
        return new LogSummary(
                name.topic(),
                new PartitionId(log.uuid("topicId"), name.partition()),
                objects(log, "epochs")
                        .map(start -> new EpochStart(start.intField("epoch"), start.longField("offset")))
                        .toList(),
                log.longField("endOffset"),
                log.longField("highWatermark"),
                log.text("problem"),
                ReplicaMetadata.decode(log.text("saved")),
                log.has("samples") ? readSamples(log.objectField("samples")) : List.of());
    }

    private static Inventory.Memory readMemory(JsonFields fields) {
        return new Inventory.Memory(
                fields.replicas("brokers"),
                fields.longField("intactSince"),
                fields.longField("storedSince"),
                fields.booleanField("isNew"),
                fields.has("knowsHolds") && fields.booleanField("knowsHolds"));
    }

    private static List<Inventory.Sample> readSamples(JsonFields samples) {
        return samples.names().stream()
                .map(offset -> new Inventory.Sample(Long.parseLong(offset), samples.intField(offset)))
                .toList();
    }

    private static Stream<JsonFields> objects(JsonFields fields, String name) {
        return fields.list(name).stream().map(element -> fields.inner(name, element, "expected an object"));
    }
}
