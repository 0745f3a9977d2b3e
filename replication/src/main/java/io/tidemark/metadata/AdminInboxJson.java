package io.tidemark.metadata;

import com.fasterxml.jackson.core.JsonFactory;
import io.tidemark.controller.PartitionChanges;
import io.tidemark.text.Spelling;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * An admin request in Kafka's JSON format: {@code
 * {"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[4,5,6]}]}}. A preferred leader election has no
 * replicas, and applies to all partitions if it has no {@code partitions} field.
 *
 * @param problems one message per malformed entry; the valid entries still apply
 */
public record AdminInboxJson(PartitionChanges changes, boolean isForAll, List<String> problems) {
    private static final JsonFactory FACTORY = new JsonFactory();

    public AdminInboxJson {
        problems = List.copyOf(problems);
    }

    /**
     * Parses a reassignment request. The key or file name is used in messages only.
     *
     * @throws MetadataFormatException if the document as a whole is malformed
     */
    public static AdminInboxJson reassignments(String key, byte[] value) {
        JsonFields fields = JsonFields.parse(FACTORY, key, value);
        return read(
                fields,
                PartitionChanges.Kind.REASSIGN,
                entry -> new PartitionChanges.Target(
                        entry.text("topic"), entry.intField("partition"), entry.brokers("replicas")));
    }

    /** Parses a preferred leader election request; otherwise like {@link #reassignments}. */
    public static AdminInboxJson elections(String key, byte[] value) {
        JsonFields fields = JsonFields.parse(FACTORY, key, value);
        // A misspelled list must not select all partitions.
        if (Spelling.nearest("partitions", fields.names(), 2).isEmpty()) {
            return new AdminInboxJson(
                    new PartitionChanges(PartitionChanges.Kind.ELECT_PREFERRED, List.of()), true, List.of());
        }
        return read(
                fields,
                PartitionChanges.Kind.ELECT_PREFERRED,
                entry -> new PartitionChanges.Target(entry.text("topic"), entry.intField("partition"), List.of()));
    }

    private static AdminInboxJson read(
            JsonFields fields, PartitionChanges.Kind kind, Function<JsonFields, PartitionChanges.Target> target) {
        List<PartitionChanges.Target> targets = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (Object element : fields.list("partitions")) {
            try {
                PartitionChanges.Target one = target.apply(fields.inner("partitions", element, "expected objects"));
                if (one.partition() < 0) {
                    problems.add("no such partition: key=" + fields.key() + ", topic=" + one.topic() + ", partition="
                            + one.partition());
                } else {
                    targets.add(one);
                }
            } catch (MetadataFormatException broken) {
                int entry = targets.size() + problems.size() + 1;
                problems.add("entry " + entry + " of " + fields.key() + ": " + broken.problem());
            }
        }
        return new AdminInboxJson(new PartitionChanges(kind, targets), false, problems);
    }
}
