package io.tidemark.log.io.retry;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStoreException;
import io.tidemark.log.io.ObjectStoreException.Kind;
import io.tidemark.log.memory.BulkInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.agrona.collections.Hashing;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Repeats the failed requests of a store with growing pauses, and resumes a broken download where it stopped. A log
 * puts this around every store, so an application need not. An interrupt ends a pause. Thread-safe.
 *
 * <p>An {@link ObjectStoreException} that is not permanent is repeated until the timeout has nearly passed. Another
 * {@link IOException} gets three attempts, unless it comes from a file system or from {@code put}. A conditional write
 * is repeated with the same condition, so it takes effect at most once.
 *
 * <p>A pause lasts up to 1 s, or up to 4 s after throttling. Throttled conditional writes are repeated 1.1 s apart, so
 * a first open or a restore takes about 15 s at a provider that allows one write a second to a key. An upload above
 * 1 MiB gets three attempts. If no connection can be made to a store that has not replied yet, its address may be
 * wrong, and the attempts end after 2.5 s.
 */
public final class RetryingObjectStore implements ObjectStore {
    private static final int FEW_ATTEMPTS = 3;
    private static final long BRIEF_NS = MILLISECONDS.toNanos(2_500);
    private static final long PAUSE_NS_MIN = MILLISECONDS.toNanos(10);
    private static final long PAUSE_NS_MAX = MILLISECONDS.toNanos(1_000);
    private static final long THROTTLED_PAUSE_NS_MIN = MILLISECONDS.toNanos(250);
    private static final long THROTTLED_PAUSE_NS_MAX = MILLISECONDS.toNanos(4_000);

    /** Cloudflare R2 allows one write a second to one key. */
    private static final long WRITE_SPACING_NS = MILLISECONDS.toNanos(1_100);

    /** A larger upload gets few attempts, because a link may be unable to carry it at all. */
    private static final long SMALL_BYTES = 1 << 20;

    /**
     * A store with retries and a timeout of its own, which it can leave to its caller. This is no method of {@link
     * ObjectStore}, because a proxy that forwarded it would be bypassed.
     */
    public interface Adjustable extends ObjectStore {
        /**
         * Returns a view that sends each request once, and waits at least the timeout for progress. The view is valid
         * until this store closes, and is not closed itself.
         *
         * @param timeout may change between requests
         */
        ObjectStore singleAttempts(Supplier<Duration> timeout);
    }

    /** The time, which a test replaces. */
    interface Timer extends NanoClock {
        @Override
        default long nanoTime() {
            return SystemNanoClock.INSTANCE.nanoTime();
        }

        default void sleep(long ns) throws InterruptedException {
            NANOSECONDS.sleep(ns);
        }
    }

    private enum Operation {
        SMALL_PUT,
        LARGE_PUT,
        REPLACE,
        OTHER
    }

    @FunctionalInterface
    private interface Request<T> {
        T send() throws IOException;
    }

    private final ObjectStore owner;
    private final ObjectStore store;
    private final Supplier<Duration> timeout;
    private final Timer timer;
    private volatile boolean isBrief;

    /** Whether the last call has succeeded. Until one has, a store that is unreachable may have a wrong address. */
    private volatile boolean wasWorking;

    /** When the last throttled conditional write is sent again. Guarded by this. */
    private long lastWriteNs;

    /**
     * Wraps a store, which {@link #close} closes.
     *
     * @param timeout how long a call may make no progress; it is asked at each failure
     */
    public RetryingObjectStore(ObjectStore store, Supplier<Duration> timeout) {
        this(store, timeout, new Timer() {});
    }

    RetryingObjectStore(ObjectStore store, Supplier<Duration> timeout, Timer timer) {
        owner = store;
        this.store = store instanceof Adjustable adjustable && !Proxy.isProxyClass(store.getClass())
                ? adjustable.singleAttempts(timeout)
                : store;
        this.timeout = timeout;
        this.timer = timer;
        lastWriteNs = timer.nanoTime();
    }

    /**
     * Makes later calls give up after three attempts or 2.5 seconds, whichever is later, and repeat only an {@link
     * ObjectStoreException}. This suits a caller that reports a failure and then tries again by itself.
     */
    public void retryBriefly() {
        isBrief = true;
    }

    @Override
    public String location() {
        return owner.location();
    }

    @Override
    public void put(String key, long length, Content content) throws IOException {
        new Attempts(length > SMALL_BYTES ? Operation.LARGE_PUT : Operation.SMALL_PUT).run(() -> {
            store.put(key, length, content);
            return true;
        });
    }

    @Override
    public @Nullable String replace(String key, @Nullable String version, byte[] bytes) throws IOException {
        return new Attempts(Operation.REPLACE)
                .run(() -> Optional.ofNullable(store.replace(key, version, bytes)))
                .orElse(null);
    }

    @Override
    public @Nullable Versioned get(String key, int bytesMax) throws IOException {
        return new Attempts(Operation.OTHER)
                .run(() -> Optional.ofNullable(store.get(key, bytesMax)))
                .orElse(null);
    }

    @Override
    public @Nullable InputStream read(String key, long position, long length) throws IOException {
        final InputStream first =
                open(new Attempts(Operation.OTHER), key, position, length).orElse(null);
        return first == null ? null : new Download(first, key, position, length);
    }

    private Optional<InputStream> open(Attempts attempts, String key, long position, long length) throws IOException {
        return attempts.run(() -> Optional.ofNullable(store.read(key, position, length)));
    }

    @Override
    public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
        return new Attempts(Operation.OTHER).run(() -> store.list(prefix, afterKey, keysMax));
    }

    @Override
    public List<Listed> listDetails(String prefix, String afterKey, int keysMax) throws IOException {
        return new Attempts(Operation.OTHER).run(() -> store.listDetails(prefix, afterKey, keysMax));
    }

    @Override
    public void delete(String key) throws IOException {
        new Attempts(Operation.OTHER).run(() -> {
            store.delete(key);
            return true;
        });
    }

    @Override
    public void close() throws IOException {
        owner.close();
    }

    /** Returns the pause until this write's turn, which it takes unless the pause is above the limit. */
    private synchronized long reserveWrite(long pauseNsMax) {
        final long nowNs = timer.nanoTime();
        final long pauseNs = Math.max(0, lastWriteNs - nowNs) + WRITE_SPACING_NS;
        if (pauseNs <= pauseNsMax) {
            lastWriteNs = nowNs + pauseNs;
        }
        return pauseNs;
    }

    /** The attempts of one call. Used by one thread. */
    private final class Attempts {
        private final Operation operation;
        private final long startNs = timer.nanoTime();
        private int failures;

        Attempts(Operation operation) {
            this.operation = operation;
        }

        <T> T run(Request<T> request) throws IOException {
            while (true) {
                try {
                    final T result = request.send();
                    wasWorking = true;
                    return result;
                } catch (final IOException e) {
                    pauseOrThrow(e);
                }
            }
        }

        void pauseOrThrow(IOException failure) throws IOException {
            failures++;
            final Kind kind = failure instanceof ObjectStoreException known ? known.kind() : null;
            if (kind == null ? !mayRepeatUnknown(failure) : !mayRepeat(kind)) {
                throw failure;
            }
            final long leftNs = limitNs(kind) - (timer.nanoTime() - startNs);
            final long pauseNs = kind != Kind.THROTTLED
                    ? backoffNs(PAUSE_NS_MIN, PAUSE_NS_MAX)
                    : operation == Operation.REPLACE
                            ? reserveWrite(leftNs)
                            : backoffNs(THROTTLED_PAUSE_NS_MIN, THROTTLED_PAUSE_NS_MAX);
            if (pauseNs > leftNs) {
                wasWorking = false;
                throw failure;
            }
            try {
                timer.sleep(pauseNs);
            } catch (final InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted before another attempt: " + failure.getMessage());
            }
        }

        private boolean mayRepeat(Kind kind) {
            return kind != Kind.PERMANENT && (operation != Operation.LARGE_PUT || failures < FEW_ATTEMPTS);
        }

        /** Such a failure of {@code put} may be one of its content. */
        private boolean mayRepeatUnknown(IOException failure) {
            return !isBrief
                    && failures < FEW_ATTEMPTS
                    && (operation == Operation.REPLACE || operation == Operation.OTHER)
                    && !(failure instanceof InterruptedIOException
                            || failure instanceof NoSpaceException
                            || failure instanceof FileNotFoundException
                            || failure instanceof FileSystemException);
        }

        /** Leaves a tenth of the timeout to the last attempt, so that the caller gets its failure and not a timeout. */
        private long limitNs(@Nullable Kind kind) {
            final long fullNs = NANOSECONDS.convert(timeout.get()) / 10 * 9;
            final boolean endsEarly = isBrief || (kind == Kind.UNREACHABLE && !wasWorking);
            return endsEarly && failures >= FEW_ATTEMPTS ? Math.min(fullNs, BRIEF_NS) : fullNs;
        }

        /** Varies with the clock, so that logs that fail together do not try again together. */
        private long backoffNs(long firstNs, long lastNs) {
            final long ns = Math.min(firstNs << Math.min(failures - 1, 16), lastNs);
            return ns / 2 + Math.floorMod(Hashing.hash(timer.nanoTime()), ns / 2);
        }
    }

    /** A range that is opened again after a failure. Each byte that arrives renews the attempts. */
    private final class Download extends BulkInputStream {
        private final String key;
        private InputStream in;
        private long position;
        private long remaining;
        private boolean isClosed;

        Download(InputStream in, String key, long position, long length) {
            this.in = in;
            this.key = key;
            this.position = position;
            remaining = length;
        }

        @Override
        public int read(byte[] into, int from, int length) throws IOException {
            Objects.checkFromIndexSize(from, length, into.length);
            if (isClosed) {
                throw new IOException("the stream is closed");
            }
            if (length == 0 || remaining == 0) {
                return length == 0 ? 0 : -1;
            }
            final Attempts attempts = new Attempts(Operation.OTHER);
            while (true) {
                try {
                    final int count = in.read(into, from, length);
                    position += Math.max(0, count);
                    remaining -= Math.max(0, count);
                    return count;
                } catch (final IOException e) {
                    attempts.pauseOrThrow(e);
                    closeBroken();
                    // An object that was deleted meanwhile ends early.
                    in = open(attempts, key, position, remaining).orElseGet(InputStream::nullInputStream);
                }
            }
        }

        private void closeBroken() {
            try {
                in.close();
            } catch (final IOException alsoFailed) {
                // The next stream replaces it.
            }
        }

        @Override
        public void close() throws IOException {
            isClosed = true;
            in.close();
        }
    }
}
