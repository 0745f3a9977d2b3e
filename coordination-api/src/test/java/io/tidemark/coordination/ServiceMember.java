package io.tidemark.coordination;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The base class for a real server in its own process, alone or in a {@link ServiceEnsemble}. It keeps its ports and
 * data across a kill and restart. Not thread-safe.
 */
public abstract class ServiceMember implements AutoCloseable {
    private @Nullable ServiceProcess process;

    /** Prepares a server that does not run yet. */
    protected ServiceMember() {}

    /** Starts the process and does not wait. */
    public abstract void launch();

    /** Returns the client port, which is stable across restarts. */
    public abstract int port();

    /** Returns whether the server reports that it is serving. An ensemble member needs a leader for that. */
    protected abstract boolean serves();

    /** Returns whether the server reports that it is the leader. */
    public abstract boolean isLeader();

    /** Runs a program whose output is appended to a log. */
    protected final void launch(List<String> command, Path log) {
        ServiceProcess next = new ServiceProcess(command, log);
        process = next;
        next.start();
    }

    /** Waits until it serves. */
    public final void awaitServing() {
        if (!servesOrEnds()) {
            throw new AssertionError("the server has ended: port=" + port() + ", log=" + logText());
        }
    }

    /** Waits until it serves, and tells whether it does, or has ended instead. */
    protected final boolean servesOrEnds() {
        return requireRunning().awaitServing(this::serves);
    }

    /** Starts it, for the first time or after {@link #kill}, and waits until it serves. */
    public final void restart() {
        launch();
        awaitServing();
    }

    /** Starts it again if it was killed. */
    public final void ensureRunning() {
        if (!isRunning()) {
            restart();
        }
    }

    /** Whether it was started and not killed. */
    public final boolean isRunning() {
        return process != null;
    }

    /** Ends the process as SIGKILL does. The data stays. Nothing happens if it does not run. */
    public void kill() {
        ServiceProcess running = process;
        process = null;
        if (running != null) {
            running.kill();
        }
    }

    /** Pauses the server: its connections stay open, but it does not reply. */
    public final void pause() {
        requireRunning().pause();
    }

    /** Ends {@link #pause}. */
    public final void resume() {
        requireRunning().resume();
    }

    private ServiceProcess requireRunning() {
        ServiceProcess running = process;
        if (running == null) {
            throw new IllegalStateException("the server is stopped: port=" + port());
        }
        return running;
    }

    /** Returns the output of the process. */
    protected final String logText() {
        ServiceProcess last = process;
        return last == null ? "none" : last.logText();
    }

    @Override
    public final void close() {
        kill();
    }
}
