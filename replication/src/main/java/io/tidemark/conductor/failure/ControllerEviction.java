package io.tidemark.conductor.failure;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.partition.Replica;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Deletes a dead controller's key, so that the election need not wait for its session to expire. The key versions are
 * prefetched at the start of each term to shorten the failover.
 */
public final class ControllerEviction {
    static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(250);

    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final FailureDetector.Events events;
    private @Nullable ControllerKeys prepared;
    private long preparedTerm = -1;
    private boolean isInFlight;
    private long nextNs;

    private record ControllerKeys(Optional<Entry> key, Optional<Entry> epoch) {}

    public ControllerEviction(Coordination coordination, CoordinationCalls calls, FailureDetector.Events events) {
        this.coordination = coordination;
        this.calls = calls;
        this.events = events;
    }

    /** Prefetches the key versions, once per term. */
    void prepare(int controller, long term) {
        if (controller == ClusterImage.NO_CONTROLLER || term == preparedTerm) {
            return;
        }
        preparedTerm = term;
        prepared = null;
        read(
                ReadMode.LOCAL,
                keys -> {
                    if (preparedTerm == term) {
                        prepared = keys;
                    }
                },
                failure -> {
                    // The eviction reads the keys itself.
                });
    }

    /** Starts an eviction and returns 1, or 0 if one was just attempted. The witnesses exclude this broker. */
    public int evict(Replica process, Set<Replica> witnesses, long nowNs) {
        if (isInFlight || nextNs - nowNs > 0) {
            return 0;
        }
        isInFlight = true;
        nextNs = nowNs + RETRY_NS;
        ControllerKeys known = prepared;
        prepared = null;
        if (known != null && isHeldBy(process, known)) {
            // The transaction conflicts if the prefetched versions are stale.
            delete(process, witnesses, known, () -> readAndDelete(process, witnesses));
        } else {
            readAndDelete(process, witnesses);
        }
        return 1;
    }

    private void readAndDelete(Replica process, Set<Replica> witnesses) {
        read(
                ReadMode.LINEARIZABLE,
                keys -> {
                    if (isHeldBy(process, keys)) {
                        delete(process, witnesses, keys, () -> isInFlight = false);
                    } else {
                        isInFlight = false;
                    }
                },
                this::failed);
    }

    /** Reads both keys concurrently. Their order does not matter, because the transaction checks both. */
    private void read(ReadMode mode, Consumer<ControllerKeys> then, Consumer<Throwable> failed) {
        CompletableFuture<Optional<Entry>> key =
                coordination.get(MetadataKeys.CONTROLLER, mode).toCompletableFuture();
        CompletableFuture<Optional<Entry>> epoch =
                coordination.get(MetadataKeys.CONTROLLER_EPOCH, mode).toCompletableFuture();
        calls.then(key.thenCombine(epoch, ControllerKeys::new), then, failed);
    }

    private boolean isHeldBy(Replica process, ControllerKeys keys) {
        if (keys.key().isEmpty() || keys.epoch().isEmpty()) {
            return false;
        }
        Entry key = keys.key().get();
        try {
            return process.equals(MetadataJson.decodeController(key.key().path(), key.value()));
        } catch (MetadataFormatException broken) {
            events.attemptFailed(broken);
            return false;
        }
    }

    /** Deletes the key only if it and the controller epoch are unchanged. */
    private void delete(Replica process, Set<Replica> witnesses, ControllerKeys keys, Runnable changed) {
        Txn.Builder txn = Txn.builder();
        keys.key().ifPresent(key -> txn.delete(MetadataKeys.CONTROLLER, key.version()));
        keys.epoch().ifPresent(epoch -> txn.check(MetadataKeys.CONTROLLER_EPOCH, epoch.version()));
        calls.then(
                coordination.commit(txn.build()),
                result -> {
                    if (result.isCommitted()) {
                        isInFlight = false;
                        events.evicted(process, witnesses);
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
