package io.tidemark.metadata;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.Inventory.EpochStart;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** The file format of an {@link Inventory}. */
public final class InventoryJson {
    private static final JsonFactory FACTORY = new JsonFactory();
    private static final int VERSION = 1;

    private InventoryJson() {}

    /** Encodes an inventory as indented JSON. */
    public static byte[] encode(Inventory inventory) {
        return MetadataJson.object(json -> {
            json.useDefaultPrettyPrinter();
            json.writeNumberField("inventoryVersion", VERSION);
            json.writeStringField("clusterId", inventory.clusterId());
            json.writeNumberField("brokerId", inventory.brokerId());
            json.writeNumberField("incarnation", inventory.incarnation());
            json.writeStringField("condition", inventory.condition().name());
            json.writeNumberField("controllerEpoch", inventory.controllerEpoch());
            json.writeArrayFieldStart("logs");
            for (LogSummary log : inventory.logs()) {
                writeLog(json, log);
            }
            json.writeEndArray();
            writeNames(json, "unidentified", inventory.unidentified());
            writeNames(json, "strays", inventory.strays());
        });
    }

    private static void writeNames(JsonGenerator json, String field, List<String> names) throws IOException {
        json.writeFieldName(field);
        json.writeArray(names.toArray(String[]::new), 0, names.size());
    }

    private static void writeLog(JsonGenerator json, LogSummary log) throws IOException {
        json.writeStartObject();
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
        json.writeEndObject();
    }

    /**
     * Decodes an inventory.
     *
     * @throws MetadataFormatException if it is malformed or has an unsupported version
     */
    public static Inventory decode(byte[] bytes) {
        JsonFields fields = JsonFields.parse(FACTORY, "inventory", bytes);
        int version = fields.intField("inventoryVersion");
        if (version != VERSION) {
            throw new MetadataFormatException(
                    "unsupported format: inventoryVersion=" + version + ", supported=" + VERSION);
        }
        return fields.build(() -> {
            Replica owner = new Replica(fields.intField("brokerId"), fields.longField("incarnation"));
            return new Inventory(
                    fields.text("clusterId"),
                    owner.broker(),
                    owner.incarnation(),
                    fields.constant("condition", Inventory.Condition.class),
                    fields.longField("controllerEpoch"),
                    objects(fields, "logs").map(InventoryJson::readLog).toList(),
                    fields.list("unidentified").stream().map(Object::toString).toList(),
                    fields.list("strays").stream().map(Object::toString).toList());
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
                ReplicaMetadata.decode(log.text("saved")));
    }

    private static Stream<JsonFields> objects(JsonFields fields, String name) {
        return fields.list(name).stream().map(element -> fields.inner(name, element, "expected an object"));
    }
}
