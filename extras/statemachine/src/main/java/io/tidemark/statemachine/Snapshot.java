package io.tidemark.statemachine;

import java.io.IOException;
import java.io.OutputStream;

/** A fixed view of a {@link StateMachine}, which another thread writes while commands continue. */
@FunctionalInterface
public interface Snapshot extends AutoCloseable {
    /** Writes the state. The stream is buffered and has no size limit. Closing it is optional. */
    void writeTo(OutputStream out) throws IOException;

    /** Releases the view. Called once, also after a failure. */
    @Override
    default void close() {}
}
