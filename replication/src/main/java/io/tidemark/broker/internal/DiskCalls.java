package io.tidemark.broker.internal;

import io.tidemark.conductor.DiskProgress;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.concurrent.Agent;

/**
 * A broker's file system, which counts the calls that each thread begins. A thread that waits for a monitor also gets
 * the calls of its owner: retention, for example, holds a log's flush lock for one fsync per segment. Thread-safe.
 */
public final class DiskCalls extends ForwardingFileSystem implements DiskProgress {
    /** Bounds the search for the owners, which a deadlock would make endless. */
    private static final int OWNERS_MAX = 3;

    private final Map<Object, Thread> agents = new ConcurrentHashMap<>();
    private final Map<Thread, AtomicLong> calls = new ConcurrentHashMap<>();
    private final Runnable count = this::count;

    public DiskCalls(FileSystem disk) {
        super(disk);
    }

    /** Records which thread runs an agent. */
    public void assign(Agent agent, Thread thread) {
        agents.put(agent, thread);
    }

    @Override
    protected Path translate(Path path) {
        count();
        return path;
    }

    @Override
    public FileHandle open(Path path, OpenMode mode) throws IOException {
        FileHandle file = super.open(path, mode);
        try {
            return new CountedFile(file, count);
        } catch (OutOfMemoryError shortage) {
            // The caller must get the open file, even if its calls are not counted.
            return file;
        }
    }

    private void count() {
        AtomicLong own = calls.get(Thread.currentThread());
        if (own != null) {
            own.incrementAndGet();
        }
    }

    /** The first call for a thread starts its count, so that a disk call never allocates one. */
    @Override
    public long of(Object worker) {
        Thread thread = worker instanceof Thread given ? given : agents.get(worker);
        return thread == null ? 0 : callsOf(thread, OWNERS_MAX);
    }

    private long callsOf(Thread thread, int ownersLeft) {
        long total = 0;
        try {
            if (!calls.containsKey(thread)) {
                calls.keySet().removeIf(known -> !known.isAlive());
            }
            total = calls.computeIfAbsent(thread, first -> new AtomicLong()).get();
            if (ownersLeft > 0 && thread.getState() == Thread.State.BLOCKED) {
                ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.getId());
                for (Thread other : agents.values()) {
                    if (info != null && other.getId() == info.getLockOwnerId()) {
                        return total + callsOf(other, ownersLeft - 1);
                    }
                }
            }
            return total;
        } catch (OutOfMemoryError | LinkageError unknown) {
            // A runtime image may lack java.management.
            return total;
        }
    }
}
