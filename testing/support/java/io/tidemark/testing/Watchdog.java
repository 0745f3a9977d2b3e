package io.tidemark.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Halts the JVM when a test has run for {@code test.halt.seconds}, after printing its name and a thread dump. Jupiter's
 * own timeout does not cover jqwik, ArchUnit, static initializers or a test that ignores the interrupt.
 */
public final class Watchdog implements TestExecutionListener {
    private final long limitSeconds = Long.getLong("test.halt.seconds", 600);

    /** For each running test or container, when it or something in it last started or finished. */
    private final Map<UniqueId, Long> progressNs = new HashMap<>();

    private boolean isWatching;

    public Watchdog() {}

    @Override
    public synchronized void executionStarted(TestIdentifier test) {
        if (!isWatching) {
            isWatching = true;
            Thread thread = new Thread(this::watch, "test-watchdog");
            thread.setDaemon(true);
            thread.start();
        }
        progressNs.put(test.getUniqueIdObject(), System.nanoTime());
        noteProgress(test.getUniqueIdObject());
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        progressNs.remove(test.getUniqueIdObject());
        noteProgress(test.getUniqueIdObject());
    }

    private void noteProgress(UniqueId test) {
        long nowNs = System.nanoTime();
        progressNs.replaceAll((running, lastNs) -> test.hasPrefix(running) ? nowNs : lastNs);
    }

    private synchronized void watch() {
        long limitNs = TimeUnit.SECONDS.toNanos(limitSeconds);
        while (true) {
            long nowNs = System.nanoTime();
            long oldestNs = progressNs.values().stream().min(Long::compare).orElse(nowNs);
            if (nowNs - oldestNs >= limitNs) {
                halt(oldestNs);
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, oldestNs + limitNs - nowNs);
            } catch (InterruptedException e) {
                // A test that interrupts other threads must not end the watch.
            }
        }
    }

    private void halt(long sinceNs) {
        // Surefire buffers System.err, and a halt would lose it.
        PrintStream err = new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8);
        try {
            progressNs.forEach((test, lastNs) -> {
                if (lastNs == sinceNs
                        && progressNs.keySet().stream().allMatch(id -> id.equals(test) || !id.hasPrefix(test))) {
                    err.println("a test hangs, so its JVM is halted: seconds=" + limitSeconds + ", test=" + test);
                }
            });
            for (ThreadInfo thread : ManagementFactory.getThreadMXBean().dumpAllThreads(false, false)) {
                String lock = thread.getLockName() == null ? "" : " on " + thread.getLockName();
                String owner = thread.getLockOwnerName() == null ? "" : " held by " + thread.getLockOwnerName();
                err.println('"' + thread.getThreadName() + "\" " + thread.getThreadState() + lock + owner);
                for (StackTraceElement frame : thread.getStackTrace()) {
                    err.println("\tat " + frame);
                }
            }
            ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
        } finally {
            Runtime.getRuntime().halt(1);
        }
    }
}
