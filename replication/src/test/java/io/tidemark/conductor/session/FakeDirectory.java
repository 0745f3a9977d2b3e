package io.tidemark.conductor.session;

import io.tidemark.log.StorageException;
import io.tidemark.log.replica.MetadataCheckpoint;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** An in-memory {@link BrokerDirectory}. */
final class FakeDirectory implements BrokerDirectory {
    /** Runs once, when the next incarnation begins. */
    Runnable beforeBegin = () -> {};

    Optional<String> cluster = Optional.empty();
    long epoch = -1;
    MetadataCheckpoint checkpoint = MetadataCheckpoint.NONE;
    long incarnation = -1;
    long intactSince = -1;
    boolean mayBeCopy;

    @Nullable
    StorageException failure;

    @Override
    public Optional<String> clusterId() {
        return cluster;
    }

    @Override
    public boolean mayBeCopy() {
        return mayBeCopy;
    }

    @Override
    public CompletionStage<Kept> beginIncarnation(String clusterId, long newIncarnation, boolean missedCheckpoints) {
        Runnable action = beforeBegin;
        beforeBegin = () -> {};
        action.run();
        if (failure != null) {
            return CompletableFuture.failedStage(failure);
        }
        if (newIncarnation <= incarnation) {
            // Like the real directory, rejects a reused incarnation even if it never registered.
            return CompletableFuture.failedStage(new IllegalArgumentException("incarnation does not grow"));
        }
        cluster = Optional.of(clusterId);
        incarnation = newIncarnation;
        if (intactSince < 0) {
            intactSince = newIncarnation;
        }
        return CompletableFuture.completedStage(new Kept(intactSince, intactSince, 0));
    }

    @Override
    public CompletionStage<Void> recordLoss() {
        intactSince = -1;
        return CompletableFuture.completedStage(null);
    }

    @Override
    public long incarnation() {
        return incarnation;
    }

    @Override
    public long controllerEpoch() {
        return epoch;
    }

    @Override
    public void controllerEpochSeen(long newEpoch) {
        epoch = Math.max(epoch, newEpoch);
    }

    @Override
    public MetadataCheckpoint metadataCheckpoint() {
        return checkpoint;
    }

    @Override
    public void saveMetadataCheckpoint(MetadataCheckpoint next) {
        checkpoint = next;
    }
}
