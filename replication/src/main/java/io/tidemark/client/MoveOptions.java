package io.tidemark.client;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Options of {@link Admin#rebalance}, {@link Admin#drainBrokers} and {@link Admin#setReplicationFactor}. Immutable. */
public final class MoveOptions {
    private final boolean isDryRun;
    private final long throttle;
    private final @Nullable Duration timeout;
    private final Consumer<MoveProgress> progress;

    private MoveOptions(boolean isDryRun, long throttle, @Nullable Duration timeout, Consumer<MoveProgress> progress) {
        this.isDryRun = isDryRun;
        this.throttle = throttle;
        this.timeout = timeout;
        this.progress = progress;
    }

    /** Returns options that make the changes, keep the cluster's throttle and have no time limit. */
    public static MoveOptions defaults() {
        return new MoveOptions(false, 0, null, ignored -> {});
    }

    /** Returns a copy that only checks and plans, if {@code value} is true. */
    public MoveOptions withDryRun(boolean value) {
        return new MoveOptions(value, throttle, timeout, progress);
    }

    /**
     * Returns a copy that sets the {@linkplain Admin#setReplicationThrottle replication throttle} during the operation.
     * If the operation fails while replicas are being copied, the throttle stays until it is repeated or cancelled.
     *
     * @param bytesPerSecond 1 or more; {@link Long#MAX_VALUE} for no limit
     */
    public MoveOptions withThrottle(long bytesPerSecond) {
        if (bytesPerSecond < 1) {
            throw new IllegalArgumentException("the throttle must be 1 or more: bytesPerSecond=" + bytesPerSecond);
        }
        return new MoveOptions(isDryRun, bytesPerSecond, timeout, progress);
    }

    /** Returns a copy that fails after this positive time. Reassignments that have started continue. */
    public MoveOptions withTimeout(Duration value) {
        if (value.isNegative() || value.isZero()) {
            throw new IllegalArgumentException("the timeout must be positive: timeout=" + value);
        }
        return new MoveOptions(isDryRun, throttle, value, progress);
    }

    /** Returns a copy that reports each change of the progress on the calling thread. */
    public MoveOptions withProgress(Consumer<MoveProgress> listener) {
        return new MoveOptions(isDryRun, throttle, timeout, Objects.requireNonNull(listener, "listener"));
    }

    /** Returns whether the operation changes nothing. */
    public boolean isDryRun() {
        return isDryRun;
    }

    /** Returns the throttle in bytes per second, or empty to keep the cluster's. */
    public OptionalLong throttle() {
        return throttle == 0 ? OptionalLong.empty() : OptionalLong.of(throttle);
    }

    /** Returns the time limit, or empty if there is none. */
    public Optional<Duration> timeout() {
        return Optional.ofNullable(timeout);
    }

    /** Returns the receiver of progress reports. */
    public Consumer<MoveProgress> progress() {
        return progress;
    }
}
