package io.tidemark.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.Entry;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces the value of {@link MetadataKeys#CLUSTER_ID} in a store that brokers must not write to.
 *
 * <p>The controller epoch of such a store gets a prefix that makes it unreadable. Otherwise a broker that predates the
 * marker would bind a new data directory to it as its cluster id.
 *
 * @param clusterId the real cluster id
 * @param operation pairs the source of a move with its target
 * @param peer where the metadata went to or comes from; brokers connect to it only if the move {@link #isLive}
 */
public record StoreMarker(Kind kind, String clusterId, String operation, String peer) {
    /** Starts the operation id of a live move. */
    public static final String LIVE = "live-";

    /** The operation id of a marker that is not paired with a source store. */
    public static final String IMPORT = "import";

    private static final String REPAIR = "the brokers, because the coordination service has gone back in time; round=";
    private static final String EPOCH_PREFIX = "fenced by 'tidemark metadata' (see /cluster/id):";
    private static final Pattern FORMAT = Pattern.compile(
            "(moved|moving|importing) cluster=(\\S+) operation=(\\S+) (?:to|from)=(.*)", Pattern.DOTALL);

    /** The state of a marked store. */
    public enum Kind {
        /** The store is being written. */
        IMPORTING,
        /** The source of a live move is frozen, and the move can still be aborted. */
        MOVING,
        /** The source of a committed move. */
        MOVED
    }

    /** Returns the marker of a repair (R38). Earlier releases take it for that of an interrupted rebuild. */
    public static StoreMarker ofRepair(String clusterId, long round) {
        return new StoreMarker(Kind.IMPORTING, clusterId, IMPORT, REPAIR + Long.toHexString(round));
    }

    public boolean isRepair() {
        return peer.startsWith(REPAIR);
    }

    /** Returns the marker, or empty if the value is an ordinary cluster id. */
    public static Optional<StoreMarker> parse(String value) {
        Matcher match = FORMAT.matcher(value);
        if (!match.matches()) {
            return Optional.empty();
        }
        Kind kind = Kind.valueOf(match.group(1).toUpperCase(Locale.ROOT));
        return Optional.of(new StoreMarker(kind, match.group(2), match.group(3), match.group(4)));
    }

    public static Optional<StoreMarker> of(Optional<Entry> clusterId) {
        return clusterId.map(Entry::valueText).flatMap(StoreMarker::parse);
    }

    /** Returns the real cluster id, also of a marked store. */
    public static String clusterIdOf(Entry clusterId) {
        return parse(clusterId.valueText()).map(StoreMarker::clusterId).orElseGet(clusterId::valueText);
    }

    /** Returns the controller epoch as a marked store holds it. */
    public static byte[] fencedEpoch(Optional<Entry> stored) {
        return (EPOCH_PREFIX + stored.map(Entry::valueText).orElse("").replace(EPOCH_PREFIX, "")).getBytes(UTF_8);
    }

    public static boolean isFenced(Entry epoch) {
        return epoch.valueText().startsWith(EPOCH_PREFIX);
    }

    /** Returns the stored controller epoch without the prefix; empty if the cluster never had a controller. */
    public static Optional<byte[]> epochOf(Entry stored) {
        String text = stored.valueText();
        return text.equals(EPOCH_PREFIX)
                ? Optional.empty()
                : Optional.of(text.replace(EPOCH_PREFIX, "").getBytes(UTF_8));
    }

    public boolean moved() {
        return kind == Kind.MOVED;
    }

    public boolean isLive() {
        return operation.startsWith(LIVE);
    }

    /** Returns whether {@link #peer} is a store with later metadata that a broker or client should try next. */
    public boolean isFollowed() {
        // On another host, the path of a local store would be created empty.
        return isLive() && kind != Kind.MOVING && !peer.toLowerCase(Locale.ROOT).startsWith("local:");
    }

    /** Returns the stored form. */
    public byte[] encode() {
        return (kind.name().toLowerCase(Locale.ROOT) + " cluster=" + clusterId + " operation=" + operation
                        + (kind == Kind.IMPORTING ? " from=" : " to=") + peer)
                .getBytes(UTF_8);
    }

    /** Explains why the store cannot be used, and what to do. */
    public String problem() {
        if (isRepair()) {
            return "the brokers are repairing the metadata, which has gone back in time: clusterId=" + clusterId
                    + "; start all brokers, and see their health or logs if they stay fenced";
        }
        return switch (kind) {
            case MOVED ->
                "the metadata was moved to another store: clusterId=" + clusterId + ", movedTo=" + peer
                        + "; use that store, and if 'tidemark metadata move' did not finish, run it again";
            case MOVING ->
                "the metadata is frozen for a live move: clusterId=" + clusterId + ", movingTo=" + peer
                        + "; wait for it, or end it with 'tidemark metadata move --abort'";
            case IMPORTING ->
                "the metadata in this store is incomplete: clusterId=" + clusterId + ", importingFrom=" + peer
                        + "; wait for 'tidemark metadata move', 'import' or 'rebuild' to finish, or run it again";
        };
    }
}
