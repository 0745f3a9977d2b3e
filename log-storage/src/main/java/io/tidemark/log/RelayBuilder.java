package io.tidemark.log;

import io.tidemark.log.queue.RelayOptions;
import io.tidemark.log.queue.Relays;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The options for one destination of a {@link LogQueue}; see {@link LogQueue#relayBuilder}. Not thread-safe. */
public final class RelayBuilder {
    private static final int WORKERS_MAX = 1024;

    private final Relays relays;
    private final String name;
    private int batchMax = 100;
    private int workers = 1;
    private Duration backoffMin = Duration.ofMillis(100);
    private Duration backoffMax = Duration.ofSeconds(10);
    private int attempts;
    private @Nullable SetAsideHandler handler;

    RelayBuilder(Relays relays, String name) {
        this.relays = relays;
        this.name = Objects.requireNonNull(name, "name");
    }

    /**
     * Sets the most messages in one delivery; 100 by default. The relay does not wait to fill a batch. It also ends one
     * when the batches of its workers would fill a sixteenth of the heap.
     */
    public RelayBuilder batchMax(int messages) {
        batchMax = requireBetween("batchMax", messages, Integer.MAX_VALUE);
        return this;
    }

    /**
     * Delivers with several threads, 1 to 1,024, and so in no particular order. A batch that fails then holds up only
     * its own thread. After a crash, every message from the oldest undelivered one on is delivered again.
     */
    public RelayBuilder workers(int threads) {
        workers = requireBetween("workers", threads, WORKERS_MAX);
        return this;
    }

    /** Sets the pause after a failure, which doubles from {@code min} to {@code max}; by default 100 ms to 10 s. */
    public RelayBuilder backoff(Duration min, Duration max) {
        if (min.isNegative() || min.isZero() || min.compareTo(max) > 0) {
            throw new IllegalArgumentException("invalid backoff: destination=" + name + ", min=" + min + ", max=" + max
                    + "; use a min above 0 and up to max");
        }
        backoffMin = min;
        backoffMax = max;
        return this;
    }

    /**
     * Lets the relay pass a message that always fails. After a batch has failed this many times, its messages are
     * delivered one by one. One that fails as often alone goes to the handler. Without this, the relay never gives up.
     */
    public RelayBuilder setAside(int afterAttempts, SetAsideHandler setAsideHandler) {
        attempts = requireBetween("afterAttempts", afterAttempts, Integer.MAX_VALUE);
        handler = Objects.requireNonNull(setAsideHandler, "setAsideHandler");
        return this;
    }

    /** Starts the relay; see {@link LogQueue#relay}. */
    public void start(QueueDestination destination) {
        Objects.requireNonNull(destination, "destination");
        relays.start(new RelayOptions(name, destination, batchMax, workers, backoffMin, backoffMax, attempts, handler));
    }

    private int requireBetween(String option, int value, int max) {
        if (value < 1 || value > max) {
            throw new IllegalArgumentException(
                    "invalid option: destination=" + name + ", " + option + "=" + value + "; use 1 to " + max);
        }
        return value;
    }
}
