package io.tidemark.move;

import io.tidemark.coordination.Entry;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.MoveRecord;
import io.tidemark.metadata.StoreKeys;
import io.tidemark.metadata.StoreMarker;
import java.util.Locale;
import java.util.Optional;

/** Decides from the keys of both stores whether a live move may start. Throws {@link MoveFailure} if not. */
record MoveChecks(StoreContents source, StoreContents target) {
    /** The wire schema version of the first release whose brokers take part in a move. */
    private static final int FIRST_SCHEMA = 2;

    /** Returns the operation that has moved the source to the target, or empty if a new move may start. */
    Optional<String> committedOperation() {
        if (target.store().toLowerCase(Locale.ROOT).startsWith("local:")) {
            throw new MoveFailure("running brokers cannot move to a local store: target=" + target.store()
                    + "; stop the broker and move without --live");
        }
        String clusterId = source.requireClusterId(MoveFailure::new);
        Optional<StoreMarker> marker = source.marker();
        if (marker.isPresent()) {
            String operation = marker.get().operation();
            boolean isItsTarget = target.clusterId().equals(source.clusterId())
                    && target.marker()
                            .map(other -> other.operation().equals(operation))
                            .orElse(true);
            if (marker.get().isLive() && marker.get().moved() && isItsTarget) {
                return Optional.of(operation);
            }
            throw new MoveFailure(source.fenced());
        }
        if (!target.isTargetFor(clusterId)) {
            throw new MoveFailure(target.notEmpty("choose an unused path"));
        }
        MoveRecord.Phase phase = source.find(StoreKeys.MOVE)
                .map(last -> MoveRecord.decode(last).phase())
                .orElse(MoveRecord.Phase.ABORTED);
        if (!phase.isFinal() && phase != MoveRecord.Phase.CHECKING) {
            throw new MoveFailure("another move has just started: source=" + source.store() + "; wait for it to end");
        }
        source.entries().values().forEach(MoveChecks::checkRelease);
        return Optional.empty();
    }

    /** Returns whether the brokers must start the target before it can be read. Checks what it can without that. */
    boolean needsMembers() {
        return Store.isEmbedded(target.store())
                && source.marker().isEmpty()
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
}
