package io.tidemark.pipeline.append;

/** Reports an intact compacted log that has to be quarantined and copied from the leader again. */
public final class OutdatedReplicaException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    OutdatedReplicaException(String reason) {
        super(reason);
    }
}
