package io.tidemark.statemachine;

import io.tidemark.statemachine.core.SnapshotTask;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Supplier;

/** Restores a snapshot on trial, into a machine that is discarded afterwards. */
final class SpareMachine {
    private final Supplier<? extends StateMachine<?, ?>> factory;
    private final StateMachine<?, ?> running;

    SpareMachine(Supplier<? extends StateMachine<?, ?>> factory, StateMachine<?, ?> running) {
        this.factory = factory;
        this.running = running;
    }

    /** Takes the values of the snapshots topic from the snapshot's first chunk. */
    @SuppressWarnings({"ReferenceEquality", "try"})
    void verify(SnapshotTask snapshot, Supplier<byte[]> records) throws IOException {
        final StateMachine<?, ?> spare = Objects.requireNonNull(factory.get(), "the factory of spares returned null");
        if (spare == running) {
            throw new IllegalStateException(
                    "the factory of verifySnapshots returned the running machine; make it create a new one");
        }
        try (AutoCloseable unused = spare instanceof AutoCloseable closeable ? closeable : null) {
            if (spare instanceof PersistentStateMachine<?, ?> persistent) {
                persistent.open();
            }
            snapshot.restoreInto(spare, records);
        } catch (Exception e) {
            throw new IOException(
                    "a spare machine could not restore the snapshot, so it is not stored and nothing is trimmed:"
                            + " offset=" + snapshot.offset() + ", cause=" + e
                            + "; check that restore() reads what writeTo writes, and that writeTo flushes its streams",
                    e);
        }
    }
}
