package io.tidemark.metadata;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces the value of {@link MetadataKeys#CLUSTER_ID} in a store that brokers must not use.
 *
 * @param moved true in the source of a move; false in a store that is being written
 * @param clusterId the real cluster id
 * @param operation pairs the source of a move with its target
 * @param peer where the metadata went to or comes from; used in messages only
 */
public record StoreMarker(boolean moved, String clusterId, String operation, String peer) {
    private static final Pattern FORMAT =
            Pattern.compile("(moved|importing) cluster=(\\S+) operation=(\\S+) (?:to|from)=(.*)", Pattern.DOTALL);

    /** Returns the marker, or empty if the value is an ordinary cluster id. */
    public static Optional<StoreMarker> parse(String value) {
        Matcher match = FORMAT.matcher(value);
        return match.matches()
                ? Optional.of(
                        new StoreMarker(match.group(1).equals("moved"), match.group(2), match.group(3), match.group(4)))
                : Optional.empty();
    }

    /** Returns the stored form. */
    public byte[] encode() {
        return ((moved ? "moved" : "importing") + " cluster=" + clusterId + " operation=" + operation
                        + (moved ? " to=" : " from=") + peer)
                .getBytes(StandardCharsets.UTF_8);
    }

    /** Explains why the store cannot be used, and what to do. */
    public String problem() {
        return moved
                ? "the metadata was moved to another store: clusterId=" + clusterId + ", movedTo=" + peer
                        + "; use that store, and if 'tidemark metadata move' did not finish, run it again"
                : "the metadata in this store is incomplete: clusterId=" + clusterId + ", importingFrom=" + peer
                        + "; wait for 'tidemark metadata move', 'import' or 'rebuild' to finish, or run it again";
    }
}
