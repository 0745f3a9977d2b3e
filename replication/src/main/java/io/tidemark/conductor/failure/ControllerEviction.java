package io.tidemark.conductor.failure;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.controller.ClusterImage;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.Replica;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the key of a controller that was found dead, so that the next one is elected before its session ends. The
 * versions that this takes are read as soon as somebody is controller, and not when everybody waits for the next one.
 * Owned by the conductor.
 */
final class ControllerEviction {
    /** Pause after an attempt. */
    static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(250);

    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final FailureDetector.Events events;
    private @Nullable Seat prepared;
    private long preparedTerm = -1;
    private boolean isInFlight;
    private long nextNs;

    /** The controller's key and the number of its term, as they were read. */
    private record Seat(Optional<Entry> key, Optional<Entry> epoch) {}

    /**
     * Deposes nobody yet.
     *
     * @param coordination the service
     * @param calls carries results to the conductor
     * @param events who is told
     */
    ControllerEviction(Coordination coordination, CoordinationCalls calls, FailureDetector.Events events) {
        this.coordination = coordination;
        this.calls = calls;
        this.events = events;
    }

    /**
     * Prepares for the death of a controller. Returns at once if that was done.
     *
     * @param controller the broker that is controller, {@link ClusterImage#NO_CONTROLLER} if none is known
     * @param term its epoch
     */
    void prepare(int controller, long term) {
        if (controller == ClusterImage.NO_CONTROLLER || term == preparedTerm) {
            return;
        }
        preparedTerm = term;
        prepared = null;
        read(
                ReadMode.LOCAL,
                seat -> {
                    if (preparedTerm == term) {
                        prepared = seat;
                    }
                },
                failure -> {
                    // It is read when it is needed.
                });
    }

    /**
     * Deletes the key of a dead controller, unless that was just tried.
     *
     * @param process the dead process
     * @param witnesses who found it dead besides this broker
     * @param nowNs now
     * @return count of things done
     */
    int depose(Replica process, Set<Replica> witnesses, long nowNs) {
        if (isInFlight || nextNs - nowNs > 0) {
            return 0;
        }
        isInFlight = true;
        nextNs = nowNs + RETRY_NS;
        Seat known = prepared;
        prepared = null;
        if (known != null && isHeldBy(process, known)) {
            // If it is old, the transaction finds that out.
            delete(process, witnesses, known, () -> readAndDelete(process, witnesses));
        } else {
            readAndDelete(process, witnesses);
        }
        return 1;
    }

    private void readAndDelete(Replica process, Set<Replica> witnesses) {
        read(
                ReadMode.LINEARIZABLE,
                seat -> {
                    if (isHeldBy(process, seat)) {
                        delete(process, witnesses, seat, () -> isInFlight = false);
                    } else {
                        isInFlight = false;
                    }
                },
                this::failed);
    }

    /** Both at once: whichever of them is the older one, the transaction checks both. */
    private void read(ReadMode mode, Consumer<Seat> then, Consumer<Throwable> failed) {
        CompletableFuture<Optional<Entry>> key =
                coordination.get(MetadataKeys.CONTROLLER, mode).toCompletableFuture();
        CompletableFuture<Optional<Entry>> epoch =
                coordination.get(MetadataKeys.CONTROLLER_EPOCH, mode).toCompletableFuture();
        calls.then(key.thenCombine(epoch, Seat::new), then, failed);
    }

    private boolean isHeldBy(Replica process, Seat seat) {
        if (seat.key().isEmpty() || seat.epoch().isEmpty()) {
            return false;
        }
        Entry key = seat.key().get();
        try {
            return process.equals(MetadataJson.decodeController(key.key().path(), key.value()));
        } catch (MetadataFormatException broken) {
            events.attemptFailed(broken);
            return false;
        }
    }

    /** The key goes only if it is still the one that was read, in the same term. */
    private void delete(Replica process, Set<Replica> witnesses, Seat seat, Runnable changed) {
        Txn.Builder txn = Txn.builder();
        seat.key().ifPresent(key -> txn.delete(MetadataKeys.CONTROLLER, key.version()));
        seat.epoch().ifPresent(epoch -> txn.check(MetadataKeys.CONTROLLER_EPOCH, epoch.version()));
        calls.then(
                coordination.commit(txn.build()),
                result -> {
                    if (result.isCommitted()) {
                        isInFlight = false;
                        events.deposed(process, witnesses);
                    } else {
                        changed.run();
                    }
                },
                this::failed);
    }

    private void failed(Throwable cause) {
        isInFlight = false;
        events.attemptFailed(cause);
    }
}
