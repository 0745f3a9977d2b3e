package io.tidemark.log.archive.remote;

import io.tidemark.log.RemoteConfig;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.internal.Disks;
import io.tidemark.log.io.internal.StoreLocation;
import io.tidemark.log.thread.Runner;
import io.tidemark.log.thread.Signal;
import io.tidemark.log.thread.Workers;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/**
 * The threads that wait for object stores. They start on demand, and end when they are idle or the last user leaves.
 *
 * <p>Each store has a {@link Share} of each kind of work, so that a store that hangs holds only some of the threads.
 * The last 16 threads of a kind are for stores that have none. Thread-safe; its monitor guards the shares.
 */
public final class StoreThreads {
    /** Kinds of work that never wait for each other's threads. */
    public enum Kind {
        /** The steps of uploaders, which wait for their requests. */
        STEP(16),
        /** The steps of audits. */
        AUDIT(4),
        UPLOAD(32),
        DOWNLOAD(32);

        private final int commonThreads;

        Kind(int commonThreads) {
            this.commonThreads = commonThreads;
        }
    }

    static final int STORE_THREADS_MAX = 16;

    private static final int RESERVED_THREADS = 16;
    private static final int THREADS_MAX = Arrays.stream(Kind.values())
            .mapToInt(kind -> kind.commonThreads + RESERVED_THREADS)
            .sum();
    private static final Duration IDLE_TIME = Duration.ofMillis(100);

    /** A store may ignore interrupts. */
    private static final long JOIN_NS = 1_000_000_000;

    private final Map<Object, Share> shares = new HashMap<>();
    private final Map<Kind, int[]> busyByKind = new EnumMap<>(Kind.class);
    private final Signal ends = new Signal();
    private int users;
    private @Nullable Workers workers;

    /** Returns a value that is equal for the locations that probably hang together: those of one bucket or disk. */
    public static Object storeOf(RemoteConfig config) {
        final ObjectStore given = config.store();
        final String client = given == null ? "" : given.getClass().getName();
        if (!StoreLocation.isDirectory(config.location())) {
            final URI uri = URI.create(config.location());
            return Arrays.asList(client, uri.getScheme(), uri.getAuthority(), uri.getQuery());
        }
        Path path = Path.of(config.location());
        if (given != null) {
            return Arrays.asList(client, path.getParent());
        }
        final SystemFileSystem disk = new SystemFileSystem();
        while (!disk.exists(path) && path.getParent() != null) {
            path = path.getParent();
        }
        return Disks.of(disk, path);
    }

    /** Adds a user to a store's share. It calls {@link Share#leave} once. */
    public synchronized Share join(Kind kind, Object store) {
        if (workers == null) {
            workers = new Workers(
                    new Runner("tidemark-log-archive", StoreThreads::newThread), THREADS_MAX, IDLE_TIME, thrown -> {});
        }
        final Share share = shares.computeIfAbsent(List.of(kind, store), key -> new Share(kind));
        share.members++;
        users++;
        return share;
    }

    private static Thread newThread(@Nullable ThreadGroup group, Runnable task, String name) {
        final Thread thread = Runner.DETACHED.create(group, task, name);
        // Otherwise the thread would keep the class loader of the application that happened to start it.
        thread.setContextClassLoader(StoreThreads.class.getClassLoader());
        return thread;
    }

    private static void awaitEnd(Workers ending) {
        ending.shutDown();
        final long startNs = SystemNanoClock.INSTANCE.nanoTime();
        boolean isInterrupted = Thread.interrupted();
        try {
            for (int i = 0; i < THREADS_MAX; i++) {
                final Thread thread = ending.thread(i);
                if (thread != null && thread != Thread.currentThread()) {
                    TimeUnit.NANOSECONDS.timedJoin(thread, JOIN_NS - (SystemNanoClock.INSTANCE.nanoTime() - startNs));
                }
            }
        } catch (final InterruptedException e) {
            isInterrupted = true;
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** The threads that do one kind of work for one store. */
    public final class Share {
        /** The requests in flight, of all logs. */
        final List<StoreCalls.Call<?>> calls = new ArrayList<>(STORE_THREADS_MAX);

        /** When one of them last transferred something. */
        volatile long transferNs = SystemNanoClock.INSTANCE.nanoTime();

        /** When a {@link ClosePace} last gave up an upload. */
        volatile long tooSlowNs = transferNs - 1;

        private final Kind kind;

        /** The running tasks of this kind, of all stores. */
        private final int[] busy;

        private int members;
        private int running;

        private Share(Kind kind) {
            this.kind = kind;
            busy = busyByKind.computeIfAbsent(kind, key -> new int[1]);
        }

        /** Wakes its waiters when a task of any share has finished. */
        Signal ends() {
            return ends;
        }

        Object lock() {
            return StoreThreads.this;
        }

        /** Returns whether a task can start and leave {@code spare} threads to more urgent ones. */
        public boolean hasRoom(int spare) {
            synchronized (StoreThreads.this) {
                final int all = busy[0];
                return running == 0
                        ? all + spare < kind.commonThreads + RESERVED_THREADS
                        : running + spare < STORE_THREADS_MAX && all < kind.commonThreads;
            }
        }

        /** Starts a task for which there is room. Unless this throws, the task calls {@link #finished}. */
        public void execute(Runnable task) {
            synchronized (StoreThreads.this) {
                Objects.requireNonNull(workers).execute(task);
                running++;
                busy[0]++;
            }
        }

        /** Frees the calling task's place. */
        public void finished() {
            synchronized (StoreThreads.this) {
                running--;
                busy[0]--;
                ends.wakeAll();
            }
        }

        /** Removes a user. The last of all waits for the threads to end. Keeps the interrupt flag. */
        public void leave() {
            final Workers ending;
            synchronized (StoreThreads.this) {
                members--;
                shares.values().removeIf(share -> share.members == 0 && share.running == 0);
                ending = --users == 0 ? workers : null;
                workers = users == 0 ? null : workers;
            }
            if (ending != null) {
                awaitEnd(ending);
            }
        }
    }
}
