package io.tidemark.move;

import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.MoveRecord;
import io.tidemark.metadata.StoreKeys;
import io.tidemark.metadata.StoreMarker;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Decides from the keys of both stores whether a live move may start. Throws {@link MoveFailure} if not. */
record MoveChecks(Store source, Map<Key, Entry> sourceKeys, Store target, Map<Key, Entry> targetKeys) {
    /** The wire schema version of the first release whose brokers take part in a move. */
    private static final int FIRST_SCHEMA = 2;

    String clusterId() {
        return clusterId(sourceKeys)
                .orElseThrow(() -> new MoveFailure("the store holds no cluster: store=" + source + ", missing="
                        + MetadataKeys.CLUSTER_ID + "; check the URI and its path"));
    }

    /** Returns the operation that has moved the source to the target, or empty if a new move may start. */
    Optional<String> committedOperation() {
        if (target.name().toLowerCase(Locale.ROOT).startsWith("local:")) {
            throw new MoveFailure("running brokers cannot move to a local store: target=" + target
                    + "; stop the broker and move without --live");
        }
        boolean isSameCluster = clusterId(targetKeys).equals(Optional.of(clusterId()));
        Optional<StoreMarker> targetMarker = marker(targetKeys);
        Optional<StoreMarker> marker = marker(sourceKeys);
        if (marker.isPresent()) {
            String operation = marker.get().operation();
            boolean isItsTarget = isSameCluster
                    && targetMarker
                            .map(other -> other.operation().equals(operation))
                            .orElse(true);
            if (marker.get().isLive() && marker.get().moved() && isItsTarget) {
                return Optional.of(operation);
            }
            throw new MoveFailure(
                    "cannot use store=" + source + ": " + marker.get().problem());
        }
        // A rejected broker of an earlier version leaves an unused cluster id.
        boolean isEmpty = targetKeys.keySet().stream().allMatch(MetadataKeys.CLUSTER_ID::equals);
        if (isSameCluster ? targetMarker.isEmpty() : !isEmpty) {
            throw new MoveFailure("the target is not empty: store=" + target + ", clusterId="
                    + clusterId(targetKeys).orElse("none") + ", keys=" + targetKeys.size()
                    + "; nothing was changed; choose an unused path");
        }
        Entry last = sourceKeys.get(StoreKeys.MOVE);
        MoveRecord.Phase phase = last == null
                ? MoveRecord.Phase.ABORTED
                : MoveRecord.decode(last).phase();
        if (!phase.isFinal() && phase != MoveRecord.Phase.CHECKING) {
            throw new MoveFailure("another move has just started: source=" + source + "; wait for it to end");
        }
        sourceKeys.values().forEach(MoveChecks::checkRelease);
        return Optional.empty();
    }

    /** Returns whether the brokers must start the target before it can be read. Checks what it can without that. */
    boolean needsMembers() {
        return Store.isEmbedded(target.name())
                && marker(sourceKeys).isEmpty()
                && committedOperation().isEmpty();
    }

    private static void checkRelease(Entry entry) {
        MetadataKeys.brokerOf(entry.key()).ifPresent(broker -> {
            if (MetadataJson.decodeBroker(entry.key().path(), entry.value()).schemaVersion() < FIRST_SCHEMA) {
                throw new MoveFailure("broker " + broker + " runs a release without live moves; nothing was changed;"
                        + " upgrade it, or stop all brokers and move without --live");
            }
        });
    }

    private static Optional<StoreMarker> marker(Map<Key, Entry> keys) {
        return StoreMarker.of(Optional.ofNullable(keys.get(MetadataKeys.CLUSTER_ID)));
    }

    private static Optional<String> clusterId(Map<Key, Entry> keys) {
        return Optional.ofNullable(keys.get(MetadataKeys.CLUSTER_ID)).map(StoreMarker::clusterIdOf);
    }
}
