package io.tidemark.coordination;

import io.tidemark.coordination.fixture.Processes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A server in a process of its own, which can be killed, started again, and stopped for a while. It ends with this
 * process in any case: its guard, a shell, kills it when the pipe to this process closes. One controller for the
 * servers of all back ends. Not thread-safe.
 */
public final class ServiceProcess implements AutoCloseable {
    private static final Duration DEADLINE = Await.DEADLINE;
    private static final String WRITE_PID = "echo $$ > \"$0\"; exec \"$@\"";

    private final List<String> command;
    private final Path log;
    private final Path pidFile;
    private @Nullable Process process;

    /**
     * Prepares a process.
     *
     * @param command the program and its arguments
     * @param log where its output is appended
     */
    public ServiceProcess(List<String> command, Path log) {
        this.command = List.copyOf(command);
        this.log = log;
        this.pidFile = log.resolveSibling(log.getFileName() + ".pid");
    }

    /** Starts the process, for the first time or again. */
    public void start() {
        if (process != null) {
            throw new IllegalStateException("the process runs: command=" + command);
        }
        List<String> guarded = new ArrayList<>(List.of("sh", "-c", WRITE_PID, pidFile.toString()));
        guarded.addAll(command);
        try {
            Files.deleteIfExists(pidFile);
            process = Processes.start(Processes.guarded(guarded), log);
        } catch (IOException failed) {
            throw new UncheckedIOException("the process cannot be started: command=" + command, failed);
        }
    }

    /**
     * Waits until the server serves.
     *
     * @param serves whether it does
     * @return false if the process has ended instead
     */
    public boolean awaitServing(BooleanSupplier serves) {
        Await.until(
                () -> "the server serves; log=" + logText(),
                () -> serves.getAsBoolean() || !isAlive(),
                () -> LockSupport.parkNanos(10_000_000));
        return isAlive();
    }

    /** Whether the process was started and has not ended. */
    public boolean isAlive() {
        Process running = process;
        return running != null && running.isAlive();
    }

    /** Returns the output of the process. */
    public String logText() {
        try {
            return Files.readString(log);
        } catch (IOException failed) {
            return "unreadable: " + failed;
        }
    }

    /** Kills the process with SIGKILL, even if it is paused. Does nothing if it is not running. */
    public void kill() {
        Process running = process;
        process = null;
        if (running == null) {
            return;
        }
        try {
            running.getOutputStream().close();
            if (!running.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
                throw new AssertionError("the process does not end: pid=" + running.pid());
            }
        } catch (IOException failed) {
            throw new UncheckedIOException("the process cannot be ended: pid=" + running.pid(), failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while a process ended", interrupted);
        }
    }

    /** Pauses the process with SIGSTOP: its connections stay open, but it does not reply. */
    public void pause() {
        signal("-STOP");
    }

    /** Ends {@link #pause}. */
    public void resume() {
        signal("-CONT");
    }

    private void signal(String name) {
        try {
            Process kill = Processes.start(
                    new ProcessBuilder("kill", name, Files.readString(pidFile).strip()), log);
            if (!kill.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS) || kill.exitValue() != 0) {
                throw new AssertionError("no signal can be sent: signal=" + name + ", log=" + logText());
            }
        } catch (IOException failed) {
            throw new UncheckedIOException("no signal can be sent: signal=" + name, failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while a signal was sent", interrupted);
        }
    }

    @Override
    public void close() {
        kill();
    }
}
