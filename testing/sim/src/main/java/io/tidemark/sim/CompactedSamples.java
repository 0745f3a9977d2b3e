package io.tidemark.sim;

import io.tidemark.coordination.Entry;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.Inventory.Sample;
import io.tidemark.metadata.InventoryJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.PartitionId;
import java.io.ByteArrayOutputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Recognizes a hold that follows from a limit of R39: compaction has removed every sample that could distinguish a
 * lagging replica from a second history. That can happen in any compacted topic, including the brokers' own.
 */
final class CompactedSamples {
    private static final Pattern COMPACTED = Pattern.compile("\"cleanup\\.policy\":\"[^\"]*compact");
    private static final Pattern RISKS = Pattern.compile("may be lost: ([^;]*);");
    private static final Pattern TAIL = Pattern.compile("broker (\\d+) has \\d+ records from offset (\\d+)"
            + " that (?:cannot be compared with .*|(?:are|may be) committed, and that the chosen log lacks)");

    private final SimCluster cluster;
    private final String log;
    private final Map<Integer, LogSummary> reported = new HashMap<>();

    private CompactedSamples(SimCluster cluster, String topic, PartitionId id) {
        this.cluster = cluster;
        this.log = topic + "-" + id.partition();
        for (SimBroker broker : cluster.brokers()) {
            reportOf(broker.id, id).ifPresent(summary -> reported.put(broker.id, summary));
        }
    }

    /** Returns whether that limit explains every risk for which a partition is held. */
    static boolean explainHold(SimCluster cluster, Entry state) {
        var key = MetadataKeys.partitionOf(state.key()).orElseThrow();
        String topic = cluster.store().text(MetadataKeys.topic(key.topic()).path());
        Matcher risks = RISKS.matcher(state.valueText());
        // The repair goes by the topic's min ISR if that is lower than the partition's.
        boolean canSplit = SeenRecord.parse(state.valueText()).canSplit() || topic.contains("\"minIsr\":1,");
        if (!COMPACTED.matcher(topic).find() || !canSplit || !risks.find()) {
            return false;
        }
        Map<Integer, Long> tails = new HashMap<>();
        for (String risk : risks.group(1).split(", and (?=broker )", -1)) {
            Matcher tail = TAIL.matcher(risk);
            if (!tail.matches()) {
                return false;
            }
            tails.put(Integer.parseInt(tail.group(1)), Long.parseLong(tail.group(2)));
        }
        CompactedSamples samples = new CompactedSamples(cluster, key.topic(), key.id());
        return samples.reported.keySet().stream()
                .filter(chosen -> !tails.containsKey(chosen))
                .anyMatch(chosen -> tails.entrySet().stream()
                        .allMatch(tail -> samples.cannotConfirm(tail.getKey(), tail.getValue(), chosen)));
    }

    /** Every replica samples the first batch of an epoch, so the files must show that compaction has changed it. */
    private boolean cannotConfirm(int lagging, long from, int chosen) {
        LogSummary own = Objects.requireNonNull(reported.get(lagging));
        LogSummary other = Objects.requireNonNull(reported.get(chosen));
        boolean startsCommonEpoch = !own.epochs().isEmpty()
                && !other.epochs().isEmpty()
                && own.epochAt(from).epoch() == other.epochAt(from).epoch()
                && Math.max(own.epochAt(from).offset(), other.epochAt(from).offset()) == from;
        boolean hasCommonSample = own.samples().stream()
                .map(Sample::offset)
                .filter(offset -> offset >= from)
                .anyMatch(offset -> other.samples().stream().anyMatch(sample -> sample.offset() == offset));
        return startsCommonEpoch && !hasCommonSample && !(hasWholeBatch(lagging, from) && hasWholeBatch(chosen, from));
    }

    private boolean hasWholeBatch(int broker, long offset) {
        return cluster.broker(broker).batchesOf(log).stream()
                .filter(batch -> batch.base() <= offset && offset < batch.next())
                .anyMatch(batch -> batch.ids().size() == batch.next() - batch.base());
    }

    /** Reads the inventory that the repair has left in the store. */
    private Optional<LogSummary> reportOf(int broker, PartitionId id) {
        String report = cluster.store().text("/brokers/reports/" + broker);
        if (report.isEmpty()) {
            return Optional.empty();
        }
        String key = "/brokers/inventories/" + broker;
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        int parts = Integer.parseInt(report.split(" ", 2)[0]);
        for (int i = 0; i < parts; i++) {
            Entry part = cluster.store().entries().get(key + "-" + i);
            bytes.writeBytes(Objects.requireNonNull(part).value());
        }
        return InventoryJson.decompress(key, bytes.toByteArray()).logs().stream()
                .filter(summary -> summary.id().equals(id))
                .findAny();
    }
}
