package io.tidemark.statemachine;

import io.tidemark.statemachine.core.SnapshotTask;
import java.io.IOException;
import java.io.OutputStream;

/** A fixed view of a {@link StateMachine}, which another thread writes while commands continue. */
@FunctionalInterface
public interface Snapshot extends AutoCloseable {
    /**
     * Returns the view of a state that takes no bytes. Any other view that writes nothing may have forgotten to flush a
     * stream, so the host stores its snapshot, but logs a warning and does not trim the log for it.
     */
    static Snapshot empty() {
        return SnapshotTask.EMPTY;
    }

    /**
     * Writes the state. The stream is buffered and has no size limit. Closing it is optional, but flush any stream that
     * wraps it.
     */
    void writeTo(OutputStream out) throws IOException;

    /** Releases the view. Called once, also after a failure. */
    @Override
    default void close() {}
}
