package io.tidemark.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionState;
import java.util.List;
import java.util.Optional;

/**
 * The copy of a partition's metadata that a broker saves beside the log. Both values were once in the coordination
 * store, so a store that holds older ones has been rolled back.
 *
 * @param topic the newest topic state seen; copies are ordered by its revision
 * @param state the partition state as of the last change of the assignment, the declared loss or a hold (R40);
 *     copies are ordered by its epochs. Its leader and ISR are not kept current.
 */
public record ReplicaMetadata(TopicState topic, PartitionState state) {
    private static final String VERSION = "version=1";
    private static final String SOURCE = "tidemark.replica";

    /** Returns this copy with whatever is newer in the other. Elections and ISR changes alone change nothing. */
    public ReplicaMetadata updatedBy(ReplicaMetadata other) {
        boolean isSame = state.assignment().equals(other.state.assignment())
                && state.target().equals(other.state.target())
                && state.loss().equals(other.state.loss())
                && state.repair().isHeld() == other.state.repair().isHeld();
        return new ReplicaMetadata(
                other.topic.isNewerThan(topic) ? other.topic : topic,
                !isSame && other.state.isNewerThan(state) ? other.state : state);
    }

    /** Returns the text of the file. */
    public String encode() {
        return VERSION + "\n" + new String(MetadataJson.encode(topic), UTF_8) + "\n"
                + new String(MetadataJson.encode(state), UTF_8) + "\n";
    }

    /** Parses the text of the file; empty if it has a format that this version does not support. */
    public static Optional<ReplicaMetadata> decode(String text) {
        List<String> lines = text.lines().toList();
        if (lines.size() < 3 || !lines.get(0).equals(VERSION)) {
            return Optional.empty();
        }
        try {
            return Optional.of(new ReplicaMetadata(
                    MetadataJson.decodeTopic(SOURCE, lines.get(1).getBytes(UTF_8)),
                    MetadataJson.decodePartition(SOURCE, lines.get(2).getBytes(UTF_8))));
        } catch (MetadataFormatException unsupported) {
            return Optional.empty();
        }
    }
}
