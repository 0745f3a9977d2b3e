package io.tidemark.statemachine;

import io.tidemark.statemachine.core.Checkpoint;
import io.tidemark.statemachine.core.Replica;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Has a {@link PersistentStateMachine} commit, and continues from its token. Apply thread only. */
final class Checkpoints {
    private static final long INTERVAL_NS = 2_000_000_000;

    private final Host<?, ?> host;
    private final Replica replica;
    private boolean isOpen;
    private byte @Nullable [] token;
    private @Nullable UUID topicId;
    private boolean hasFailed;

    // As of the last checkpoint.
    private long changes;
    private long snapshotOffset = -1;
    private long writtenNs = System.nanoTime();

    Checkpoints(Host<?, ?> host, Replica replica) {
        this.host = host;
        this.replica = replica;
    }

    /** Can be repeated. Comes before the first question to a broker, whose answer must be later than the token. */
    void open() {
        if (!isOpen) {
            isOpen = true;
            run(() -> token = host.machine.open());
        }
    }

    /** Returns whether the replica continues from a token. Only the first call can. */
    boolean resume(UUID id, long endOffset) {
        topicId = id;
        final byte[] stored = token;
        token = null;
        final boolean[] isResumed = {false};
        if (stored != null) {
            run(() -> isResumed[0] = Checkpoint.resume(replica, stored, id, endOffset));
        }
        return isResumed[0];
    }

    void beforeRestore() {
        if (host.machine.isPersistent()) {
            run(() -> host.machine.checkpoint(Checkpoint.ofRestore()));
        }
    }

    /** A snapshot also makes one due, so that the token of an idle machine stays above the log's start. */
    void writeIfDue(long nowNs) {
        if (nowNs - writtenNs >= INTERVAL_NS
                && (changes != host.machine.changes()
                        || snapshotOffset != replica.snapshots().lastOffset())) {
            write();
        }
    }

    /** Call it only between records that were applied whole. */
    void write() {
        if (host.machine.isPersistent() && !hasFailed && replica.isConsistent() && replica.nextOffset() > 0) {
            run(() -> host.machine.checkpoint(Checkpoint.of(replica, Objects.requireNonNull(topicId))));
        }
        changes = host.machine.changes();
        snapshotOffset = replica.snapshots().lastOffset();
        writtenNs = System.nanoTime();
    }

    private interface Step {
        void run() throws IOException;
    }

    /** Any failure stops the host, because the database may have rolled back. */
    private void run(Step step) {
        try {
            step.run();
        } catch (IOException e) {
            fail(e);
            throw new UncheckedIOException(e);
        } catch (RuntimeException | Error e) {
            fail(e);
            throw e;
        }
    }

    private void fail(Throwable cause) {
        hasFailed = true;
        host.applyRunner.fail(cause);
    }
}
