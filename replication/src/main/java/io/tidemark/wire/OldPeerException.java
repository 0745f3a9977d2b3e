package io.tidemark.wire;

import org.jetbrains.annotations.ApiStatus;

/** Thrown for a message whose schema version is below {@link Schema#OLDEST_VERSION}. Its sender is running. */
@ApiStatus.Internal
public final class OldPeerException extends WireFormatException {
    private static final long serialVersionUID = 1L;

    /** The text is shown on both sides of the connection. */
    public OldPeerException(int version) {
        super("releases before 0.9 are not supported: schemaVersion=" + version + ", required=" + Schema.OLDEST_VERSION
                + "; " + Schema.UPGRADE_STEP);
    }
}
