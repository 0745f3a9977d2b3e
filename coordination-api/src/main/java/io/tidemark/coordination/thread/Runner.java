package io.tidemark.coordination.thread;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Creates the threads of one component and holds its first failure. Thread-safe.
 *
 * <p>Only the constructors and {@code newThread} allocate or load a class, so everything else works while the heap is
 * full. Create the tasks in advance too: a lambda allocates when it is first evaluated, and a string literal when it is
 * first used.
 */
public final class Runner implements ThreadFactory {
    /** A constructor of {@link Thread} or of a subclass. */
    @FunctionalInterface
    public interface Constructor {
        /** Returns an unstarted thread, in the caller's group if {@code group} is null. */
        Thread create(@Nullable ThreadGroup group, Runnable task, String name);
    }

    /**
     * Lets a test throw errors. A runner has a probe if it is created in a {@link ThreadGroup} that implements this
     * interface, or in a descendant of one. Its threads then join that group.
     */
    public interface Probe {
        /** Called before each step of a thread. */
        void beforeStep(String runnerName);

        /** Called before each attempt at a cleanup. */
        void beforeCleanup(String runnerName);
    }

    /** Creates threads that inherit no thread-local values. */
    public static final Constructor DETACHED = (group, task, name) -> new Thread(group, task, name, 0, false);

    private static final long PAUSE_NS = 20_000_000;
    private static final int CAUSES_MAX = 8;
    /** For throwables other than a lack of memory, which are unlikely to pass. */
    private static final int CLEANUP_ATTEMPTS_MAX = 3;

    static {
        // Resolves the classes that the handlers use, because a class loader allocates.
        final boolean unused = isOutOfMemory(new Error());
        pause(0);
    }

    private final String name;
    private final Constructor constructor;
    private final @Nullable ThreadGroup probeGroup;
    private final @Nullable Probe probe;
    private volatile @Nullable Thread newest;
    private volatile @Nullable Throwable failure;

    /** Creates a runner whose threads have the given name. */
    public Runner(String name) {
        this(name, Thread::new);
    }

    /** Creates a runner whose threads come from the given constructor. */
    public Runner(String name, Constructor constructor) {
        this.name = name;
        this.constructor = constructor;
        ThreadGroup group = Thread.currentThread().getThreadGroup();
        while (group != null && !(group instanceof Probe)) {
            group = group.getParent();
        }
        probeGroup = group;
        probe = (Probe) group;
    }

    /** Returns an unstarted daemon thread. What the body throws is recorded and goes to the thread's handler. */
    @Override
    public Thread newThread(Runnable body) {
        final Runnable reporting = () -> {
            try {
                body.run();
            } catch (final Throwable thrown) {
                fail(thrown);
                throw thrown;
            }
        };
        return create(reporting);
    }

    /**
     * Returns an unstarted daemon thread, which runs the body, records what it throws, and then always runs {@link
     * #cleanUp}. The cleanup reads {@link #failure()} to learn how the body ended.
     */
    public Thread newThread(Runnable body, Runnable cleanup) {
        return create(() -> run(body, cleanup));
    }

    private Thread create(Runnable task) {
        final Thread thread = constructor.create(probeGroup, task, name);
        thread.setDaemon(true);
        newest = thread;
        return thread;
    }

    private void run(Runnable body, Runnable cleanup) {
        try {
            body.run();
        } catch (final Throwable thrown) {
            fail(thrown);
        }
        cleanUp(cleanup);
    }

    /** Marks the start of a step, inside the {@code try} that handles its errors. Only a {@link Probe} notices. */
    public void step() {
        if (probe != null) {
            probe.beforeStep(name);
        }
    }

    /**
     * Runs a step that can be repeated. Rethrows anything but a lack of memory.
     *
     * @return false, after a pause, if it ran out of memory
     */
    public boolean attempt(Runnable step) {
        try {
            step();
            step.run();
            return true;
        } catch (final Throwable thrown) {
            if (!isOutOfMemory(thrown)) {
                throw thrown;
            }
            pause();
            return false;
        }
    }

    /**
     * Runs a cleanup that can be repeated, and never throws. It is repeated after a pause for as long as it runs out of
     * memory. After any other throwable it is tried twice more, and the last one is recorded as a failure.
     *
     * @return whether it completed
     */
    public boolean cleanUp(Runnable cleanup) {
        int attempts = 0;
        while (true) {
            try {
                if (probe != null) {
                    probe.beforeCleanup(name);
                }
                cleanup.run();
                return true;
            } catch (final Throwable thrown) {
                if (isOutOfMemory(thrown)) {
                    pause();
                } else if (++attempts == CLEANUP_ATTEMPTS_MAX) {
                    fail(thrown);
                    return false;
                }
            }
        }
    }

    /** Records a failure, unless there is an earlier one. */
    public synchronized void fail(Throwable thrown) {
        if (failure == null) {
            failure = thrown;
        }
    }

    /** Returns the first failure, or null. */
    public @Nullable Throwable failure() {
        return failure;
    }

    /** Returns whether the thread that was created last has started and not ended. */
    public boolean isAlive() {
        final Thread thread = newest;
        return thread != null && thread.isAlive();
    }

    /** Returns whether the throwable or one of its causes is an {@link OutOfMemoryError}. */
    public static boolean isOutOfMemory(Throwable thrown) {
        Throwable cause = thrown;
        for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++) {
            if (cause instanceof OutOfMemoryError) {
                return true;
            }
            cause = cause.getCause();
        }
        return false;
    }

    /** Gives the host time to free memory. Keeps the interrupt flag. */
    public static void pause() {
        pause(PAUSE_NS);
    }

    /** Parks the caller, even if it is interrupted, and keeps the flag. May return early, so it suits a loop. */
    public static void pause(long durationNs) {
        final boolean isInterrupted = Thread.interrupted();
        if (isInterrupted) {
            // Setting the flag also gave the thread a permit, with which no pause of a loop would ever park.
            LockSupport.parkNanos(1);
        }
        LockSupport.parkNanos(durationNs);
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Waits for a thread to end, unless it is null or the caller. Keeps the interrupt flag. */
    public static void join(@Nullable Thread thread) {
        boolean isInterrupted = false;
        while (thread != null && thread != Thread.currentThread() && thread.isAlive()) {
            try {
                thread.join();
            } catch (final InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
