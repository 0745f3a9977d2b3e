package io.tidemark.tools.backup;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupStatus;
import io.tidemark.backup.BackupVerification;
import io.tidemark.backup.Behind;
import io.tidemark.backup.Gap;
import io.tidemark.backup.Restore;
import io.tidemark.log.TopicPartition;
import io.tidemark.tools.cli.JsonText;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The JSON form of the results. Its lists are whole. */
final class BackupJson {
    private BackupJson() {}

    private interface Fields<T> {
        void write(JsonGenerator json, T item) throws IOException;
    }

    static void write(JsonGenerator json, BackupDescription backup) throws IOException {
        json.writeStartObject();
        point(json, backup, backup.isDamaged());
        json.writeEndObject();
    }

    static void write(JsonGenerator json, BackupDescription backup, BackupStatus status) throws IOException {
        json.writeStartObject();
        point(json, backup, backup.isDamaged() || !status.isReadable());
        json.writeStringField("restoredFrom", status.restoredFrom());
        json.writeStringField("succeededBy", status.succeededBy());
        strings(json, "notes", status.notes());
        strings(json, "problems", status.problems());
        json.writeEndObject();
    }

    static void writeChosen(JsonGenerator json, String clusterId) throws IOException {
        json.writeStartObject();
        json.writeStringField("chosen", clusterId);
        json.writeEndObject();
    }

    private static void point(JsonGenerator json, BackupDescription backup, boolean isDamaged) throws IOException {
        json.writeStringField("clusterId", backup.clusterId());
        json.writeStringField("location", backup.location());
        json.writeNumberField("sizeBytes", backup.sizeBytes());
        json.writeNumberField("keepMs", backup.keep().toMillis());
        JsonText.writeTime(json, "firstPoint", backup.firstPoint());
        JsonText.writeTime(json, "lastPoint", backup.lastPoint());
        JsonText.writeTime(json, "completeUpTo", backup.completeUpTo());
        strings(json, "topics", backup.topics());
        strings(json, "groups", backup.groups());
        strings(json, "excluded", backup.excluded());
        objects(json, "deleted", backup.deleted(), (out, topic) -> {
            out.writeStringField("topic", topic.name());
            JsonText.writeTime(out, "lastPoint", topic.lastPoint());
        });
        objects(json, "behind", backup.behind(), BackupJson::behind);
        objects(json, "gaps", backup.gaps(), BackupJson::gap);
        json.writeBooleanField("damaged", isDamaged);
    }

    static void write(JsonGenerator json, BackupVerification result) throws IOException {
        json.writeStartObject();
        json.writeStringField("clusterId", result.clusterId());
        json.writeNumberField("verifiedBytes", result.verifiedBytes());
        strings(json, "problems", result.problems());
        json.writeBooleanField("lastPointIntact", result.isLastPointIntact());
        objects(json, "lost", result.lost(), BackupJson::gap);
        json.writeEndObject();
    }

    /** Writes a plan with its result, which a dry run lacks. */
    static void write(JsonGenerator json, Restore plan, Restore.@Nullable Result result) throws IOException {
        json.writeStartObject();
        json.writeStringField("clusterId", plan.clusterId());
        objects(json, "topics", plan.topics(), BackupJson::topic);
        strings(json, "groups", plan.groups());
        objects(json, "behind", plan.behind(), BackupJson::behind);
        objects(json, "gaps", plan.gaps(), BackupJson::gap);
        strings(json, "notes", plan.notes());
        json.writeBooleanField("dryRun", result == null);
        json.writeNumberField("records", result == null ? 0 : result.records());
        objects(json, "lost", result == null ? List.of() : result.lost(), BackupJson::gap);
        json.writeEndObject();
    }

    private static void topic(JsonGenerator json, Restore.Topic topic) throws IOException {
        json.writeStringField("topic", topic.name());
        json.writeStringField("target", topic.target());
        JsonText.writeTime(json, "point", topic.point());
        json.writeNumberField("partitions", topic.partitions());
        json.writeNumberField("offsets", topic.offsets());
        json.writeNumberField("sizeBytes", topic.sizeBytes());
        json.writeBooleanField("resumed", topic.isResumed());
    }

    private static void behind(JsonGenerator json, Behind behind) throws IOException {
        partition(json, behind.partition());
        JsonText.writeTime(json, "completeUpTo", behind.completeUpTo());
        json.writeStringField("reason", behind.reason());
    }

    private static void gap(JsonGenerator json, Gap gap) throws IOException {
        partition(json, gap.partition());
        json.writeNumberField("fromOffset", gap.fromOffset());
        json.writeNumberField("toOffset", gap.toOffset());
        json.writeStringField("cause", gap.cause().name());
    }

    private static void partition(JsonGenerator json, @Nullable TopicPartition partition) throws IOException {
        if (partition == null) {
            json.writeNullField("topic");
            json.writeNullField("partition");
        } else {
            json.writeStringField("topic", partition.topic());
            json.writeNumberField("partition", partition.partition());
        }
    }

    private static void strings(JsonGenerator json, String name, List<String> values) throws IOException {
        json.writeArrayFieldStart(name);
        for (String value : values) {
            json.writeString(value);
        }
        json.writeEndArray();
    }

    private static <T> void objects(JsonGenerator json, String name, List<T> items, Fields<T> fields)
            throws IOException {
        json.writeArrayFieldStart(name);
        for (T item : items) {
            json.writeStartObject();
            fields.write(json, item);
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
