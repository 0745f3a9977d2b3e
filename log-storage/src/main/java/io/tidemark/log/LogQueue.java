package io.tidemark.log;

import io.tidemark.log.queue.QueueSpace;
import io.tidemark.log.queue.Relays;
import io.tidemark.log.thread.Headroom;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * A durable queue in a local directory. It stores messages, delivers them to named destinations, and deletes those that
 * every destination has got:
 *
 * <pre>{@code
 * try (LogQueue queue = LogQueue.builder(Path.of("outbox")).open()) {
 *     queue.relay("uplink", 200, batch -> post(batch));
 *     queue.add("two pears".getBytes(UTF_8));
 * }
 * }</pre>
 *
 * <p>Delivery is at least once: a crash repeats the batch that was being delivered, and up to about 10 ms of earlier
 * deliveries. Thread-safe, also for virtual threads.
 *
 * <p>The directory is a standalone {@link Log} with a record for each message and a {@linkplain LogPositions position}
 * for each destination, so {@link Log#backup(Path, Path)} and {@link Log#salvage} apply to it. After a failed write or
 * fsync, adding and delivering fail until the queue is opened again.
 */
public final class LogQueue implements AutoCloseable {
    private final Log log;
    private final QueueSpace space;
    private final Relays relays;

    private LogQueue(Log log, Builder builder) {
        this.log = log;
        space = new QueueSpace(log, log.core(), builder.addTimeout, builder.dropsOldest);
        relays = new Relays(log, log.core(), space, builder.closeTimeout);
    }

    /** Returns a builder for the queue in a directory, which is created if it is missing. */
    public static Builder builder(Path dir) {
        return new Builder(Objects.requireNonNull(dir, "dir"));
    }

    /**
     * Adds a message, which survives a power failure when this returns. Concurrent calls share an fsync. While the
     * queue or the disk is full, it waits for the {@linkplain Builder#addTimeout timeout}.
     *
     * @return its offset, which the destinations see as {@link LogRecord#offset()}
     * @throws DiskFullException if there is still no space, or its subclass {@link SizeLimitException} at {@link
     *     Builder#bytesMax}; nothing was stored
     * @throws InvalidBatchException if it is larger than {@link LogConfig#batchBytesMax()}; nothing was stored
     * @throws InterruptedException if the caller is interrupted while it waits for space; nothing was stored
     * @throws IllegalStateException if the queue is closed; nothing was stored
     * @throws StorageException if a write or fsync has failed; the queue may then have the message
     */
    public long add(byte[] message) throws InterruptedException {
        final long offset = append(message);
        log.core().flusher().flushAppended(offset);
        return offset;
    }

    /**
     * Like {@link #add}, but does not wait for the fsync. The messages of one thread keep their order, and the array
     * may be reused at once. It does wait for space, unless the {@linkplain Builder#addTimeout timeout} is zero.
     *
     * @return the offset, once the message survives a power failure, or what {@code add} would throw. The rules for
     *     callbacks are those of {@link Log#whenDurable}
     */
    public CompletableFuture<Long> addAsync(byte[] message) {
        try {
            return whenDurable(append(message));
        } catch (final InterruptedException e) {
            Thread.currentThread().interrupt();
            return CompletableFuture.failedFuture(e);
        } catch (final StorageException | InvalidBatchException | IllegalStateException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private long append(byte[] message) throws InterruptedException {
        Objects.requireNonNull(message, "message");
        Headroom.requireStack();
        return space.append(message);
    }

    private CompletableFuture<Long> whenDurable(long offset) {
        try {
            return log.whenDurable(offset).thenApply(durable -> offset);
        } catch (final IllegalStateException closed) {
            // A close since the append has flushed the message, or else this throws.
            log.core().flusher().flushAppended(offset);
            return CompletableFuture.completedFuture(offset);
        }
    }

    /**
     * Starts a daemon thread that delivers the messages to a destination, in order, until the queue is closed. It
     * delivers only what survives a power failure, and repeats a batch with a backoff for as long as that fails.
     *
     * <p>A known name continues after what it has got. A new one begins with the oldest message that the queue still
     * has. The queue then keeps its messages, also in later runs, until the name is {@linkplain #remove removed}.
     *
     * @param name 1 to 249 characters from {@code A-Z a-z 0-9 . _ -}
     * @param batchMax see {@link RelayBuilder#batchMax}
     * @throws IllegalStateException if this name has a relay already, or the queue is closed
     */
    public void relay(String name, int batchMax, QueueDestination destination) {
        relayBuilder(name).batchMax(batchMax).start(destination);
    }

    /** Returns a builder for a {@linkplain #relay relay} with more options. */
    public RelayBuilder relayBuilder(String name) {
        return new RelayBuilder(relays, name);
    }

    /**
     * Forgets a destination, so that the queue keeps no message for it. A queue without any destination keeps all. If
     * the destination has a relay, this first stops that as {@link #close} does.
     *
     * @return whether the name was known
     */
    public boolean remove(String name) {
        return relays.remove(name);
    }

    /** Returns the state of every known destination, sorted by name. It reads one message for each. */
    public Map<String, DestinationStatus> status() {
        return relays.status();
    }

    /**
     * Returns how many messages were {@linkplain Builder#dropOldest dropped} since the open, before every destination
     * had got them. One that was being delivered at that moment counts too.
     */
    public long dropped() {
        return space.dropped();
    }

    /**
     * Waits for the deliveries in progress, stores what has been delivered, and closes the log. The backlog stays for
     * the next open. A delivery that outlasts the {@linkplain Builder#closeTimeout timeout} is interrupted, and the
     * next run repeats it unless it still succeeds within a second. Idempotent.
     *
     * @throws StorageException if not everything could be made durable; the queue is closed nevertheless
     */
    @Override
    public void close() {
        relays.close();
    }

    /** The options of a queue, which apply until it is closed. Not thread-safe. */
    public static final class Builder {
        private final Path dir;
        private long bytesMax = 1L << 30;
        private Duration addTimeout = Duration.ofSeconds(30);
        private Duration closeTimeout = Duration.ofSeconds(30);
        private boolean dropsOldest;
        private LogConfig logConfig = LogConfig.defaults();

        private Builder(Path dir) {
            this.dir = dir;
        }

        /**
         * Sets the size at which the queue is full; 1 GiB by default. A message takes about 70 bytes more than its
         * length. Space is freed in steps of up to an eighth of this size, or of 64 KiB if that is more.
         */
        public Builder bytesMax(long bytes) {
            if (bytes < 1) {
                throw new IllegalArgumentException(
                        "bytesMax=" + bytes + " is below 1; for no limit use LogConfig.UNLIMITED");
            }
            bytesMax = bytes;
            return this;
        }

        /** Sets how long an add waits for space; 30 s by default. With zero, it fails at once. */
        public Builder addTimeout(Duration timeout) {
            addTimeout = requireNotNegative("addTimeout", timeout);
            return this;
        }

        /**
         * Makes an add at {@link #bytesMax} delete the oldest messages instead of waiting, whether they were delivered
         * or not. {@link LogQueue#dropped()} counts them. A full disk drops nothing, because another program may have
         * filled it.
         */
        public Builder dropOldest() {
            dropsOldest = true;
            return this;
        }

        /** Sets how long a close waits for the deliveries in progress; 30 s by default. */
        public Builder closeTimeout(Duration timeout) {
            closeTimeout = requireNotNegative("closeTimeout", timeout);
            return this;
        }

        /**
         * Sets further settings of the log, such as {@code batchBytesMax} for messages above 1 MiB, or {@code
         * onCorruption}. The queue overrides {@code cleanupPolicy} and {@code durability}.
         */
        public Builder logConfig(LogConfig config) {
            logConfig = Objects.requireNonNull(config, "config");
            return this;
        }

        /**
         * Opens or creates the queue, and locks its directory until it is closed.
         *
         * @throws StorageException if the directory is in use, cannot be read or is corrupt
         */
        public LogQueue open() {
            return open(Log.openShared(dir, config(), storeConfig()));
        }

        /** Takes a log that has {@link #config()} and {@link #storeConfig()}. */
        LogQueue open(Log log) {
            try {
                return new LogQueue(log, this);
            } catch (final RuntimeException | Error e) {
                try {
                    log.close();
                } catch (final StorageException suppressed) {
                    e.addSuppressed(suppressed);
                }
                throw e;
            }
        }

        /** The queue flushes after the append itself, so that it can offer both forms of adding. */
        LogConfig config() {
            return logConfig.toBuilder()
                    .cleanupPolicy(CleanupPolicy.NONE)
                    .durability(LogDurability.PAGE_CACHE)
                    .build();
        }

        LogStoreConfig storeConfig() {
            return LogStoreConfig.builder().bytesMax(bytesMax).build();
        }

        private static Duration requireNotNegative(String option, Duration timeout) {
            if (timeout.isNegative()) {
                throw new IllegalArgumentException(option + "=" + timeout + " is negative; use zero not to wait");
            }
            return timeout;
        }
    }
}
