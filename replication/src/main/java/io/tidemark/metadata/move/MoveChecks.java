package io.tidemark.metadata.move;

import io.tidemark.metadata.MoveRecord;
import io.tidemark.metadata.StoreKeys;
import io.tidemark.metadata.StoreMarker;
import java.util.Locale;
import java.util.Optional;

/** Decides from the keys of both stores whether a live move may start. Throws {@link MoveFailure} if not. */
record MoveChecks(StoreContents source, StoreContents target) {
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
        source.requireNoOutdatedBroker();
        return Optional.empty();
    }

    /** Returns whether the brokers must start the target before it can be read. Checks what it can without that. */
    boolean needsMembers() {
        return Store.isEmbedded(target.store())
                && source.marker().isEmpty()
                && committedOperation().isEmpty();
    }
}
