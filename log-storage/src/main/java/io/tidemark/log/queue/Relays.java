package io.tidemark.log.queue;

import io.tidemark.log.DestinationStatus;
import io.tidemark.log.Log;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.StorageException;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.store.LogDirectories;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Mutex;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.SystemNanoClock;

/** The destinations of a queue, from its open to the close of its log. Thread-safe. */
@SuppressWarnings("try") // A Mutex is only entered and left.
public final class Relays {
    private static final long INTERRUPTED_WAIT_NS = TimeUnit.SECONDS.toNanos(1);

    private final Log log;
    private final LogContext context;
    private final QueueSpace space;
    private final long closeTimeoutNs;
    private final DeliveredFile file;
    /** Held to start, remove and close. The status needs no lock, because a destination may ask for it. */
    private final Mutex lock = new Mutex();

    private final Map<String, Delivered> progress = new ConcurrentHashMap<>();
    private final Map<String, Relay> running = new ConcurrentHashMap<>();
    private volatile boolean isClosed;

    public Relays(Log log, OpenLog core, QueueSpace space, Duration closeTimeout) {
        this.log = log;
        this.space = space;
        context = core.owners().context();
        closeTimeoutNs = TimeUnit.NANOSECONDS.convert(closeTimeout);
        file = new DeliveredFile(log, context.files().fileSystem(), directory());
        try {
            progress.putAll(file.take(log.positions().all()));
        } catch (final IOException e) {
            throw LogDirectories.failed("queue cannot be opened", directory(), e);
        }
    }

    public void start(RelayOptions options) {
        final String name = options.name();
        try (Mutex unused = enter()) {
            if (running.containsKey(name)) {
                throw new IllegalStateException("the destination has a relay already: directory=" + directory()
                        + ", destination=" + name + "; choose another name, or give that relay more workers");
            }
            space.postpone();
            final long position = register(name);
            final Delivered delivered = progress.computeIfAbsent(name, unknown -> new Delivered(position));
            final Relay relay = new Relay(log, space, options, delivered, new RelayHealth(context, name));
            running.put(name, relay);
            try {
                relay.start();
            } catch (final RuntimeException | Error e) {
                // No more threads can be created. The application may try again.
                stop(List.of(relay));
                running.remove(name);
                throw e;
            }
        }
    }

    /** Returns the position of a name. That of a new one is stored first, so that its messages are kept. */
    private long register(String name) {
        if (log.positions().committed(name).isEmpty()) {
            long start;
            do {
                // Repeated if another thread has deleted delivered messages before the commit.
                start = log.logStartOffset();
                log.positions().commit(name, start);
            } while (start < log.logStartOffset());
        }
        return log.positions().committed(name).orElseThrow();
    }

    public boolean remove(String name) {
        try (Mutex unused = enter()) {
            final Relay relay = running.get(name);
            if (relay != null) {
                stop(List.of(relay));
                running.remove(name);
                relay.finish();
            }
            progress.remove(name);
            final boolean wasKnown = log.positions().delete(name);
            space.free();
            return wasKnown;
        }
    }

    private Mutex enter() {
        Headroom.requireStack();
        // Checked before too, so that a destination does not wait for a close that waits for it.
        requireOpen();
        lock.enter();
        if (isClosed) {
            lock.close();
            requireOpen();
        }
        return lock;
    }

    private void requireOpen() {
        if (isClosed) {
            throw new IllegalStateException("queue is closed: directory=" + directory() + "; open it again");
        }
    }

    public Map<String, DestinationStatus> status() {
        final Map<String, DestinationStatus> all = new TreeMap<>();
        log.positions().all().forEach((name, position) -> {
            final Delivered delivered = progress.getOrDefault(name, new Delivered(position));
            final long backlog = delivered.countOpen(log.logStartOffset(), log.logEndOffset());
            final Optional<Duration> age = backlog == 0 ? Optional.empty() : ageOf(delivered);
            final Relay relay = running.get(name);
            all.put(
                    name,
                    relay == null
                            ? new DestinationStatus(false, backlog, age, false, Optional.empty(), 0, 0)
                            : relay.health().status(backlog, age));
        });
        return Collections.unmodifiableMap(all);
    }

    private Optional<Duration> ageOf(Delivered delivered) {
        final long nowMs = context.storeClock().wallClock().time();
        while (true) {
            final long offset = delivered.firstOpen(log.logStartOffset());
            try {
                return log.read(offset, 1).stream()
                        .findFirst()
                        .map(oldest -> Duration.ofMillis(Math.max(0, nowMs - oldest.timestampMs())));
            } catch (final OffsetOutOfRangeException e) {
                if (offset >= log.logStartOffset()) {
                    throw e;
                }
            } catch (final StorageException e) {
                // The relay reports it as its failure.
                return Optional.empty();
            }
        }
    }

    /** Stops the relays, stores their progress, and closes the log. */
    public void close() {
        if (isClosed && running.values().stream().anyMatch(Relay::isOwnThread)) {
            return;
        }
        Headroom.requireStack();
        try (Mutex unused = lock.enter();
                Log unusedLog = log) {
            if (!isClosed) {
                isClosed = true;
                stop(List.copyOf(running.values()));
                if (!log.isFailed()) {
                    running.values().forEach(Relay::finish);
                    space.free();
                    file.write(progress);
                }
            }
        } catch (final IOException e) {
            throw LogDirectories.failed("queue cannot store what its workers have delivered", directory(), e);
        }
    }

    private void stop(List<Relay> relays) {
        relays.forEach(Relay::stop);
        final long stoppedNs = SystemNanoClock.INSTANCE.nanoTime();
        final List<Relay> late = relays.stream()
                .filter(relay -> !relay.awaitEnd(stoppedNs, closeTimeoutNs))
                .toList();
        late.forEach(Relay::interrupt);
        final long interruptedNs = SystemNanoClock.INSTANCE.nanoTime();
        for (final Relay relay : late) {
            if (!relay.awaitEnd(interruptedNs, INTERRUPTED_WAIT_NS)) {
                relay.health().abandoned();
            }
        }
    }

    private Path directory() {
        return context.files().directory().resolveSibling("");
    }
}
