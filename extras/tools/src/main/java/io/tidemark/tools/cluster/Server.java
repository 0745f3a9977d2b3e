package io.tidemark.tools.cluster;

import io.tidemark.coordination.fixture.LinkProxy;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.CommandFailure;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A restartable process and the proxies in front of it. Brokers treat a refused connection as proof that a process has
 * exited, so the proxies refuse connections only between its exit and its next start.
 */
public final class Server {
    /** The limit for starts, stops and recovery. It allows for a busy machine. */
    public static final Duration TIMEOUT = Duration.ofMinutes(4);

    private final String name;
    private final String readyPrefix;
    private final Supplier<ChildProcess> starter;
    private volatile List<LinkProxy> proxies = List.of();
    private volatile @Nullable ChildProcess running;

    Server(String name, String readyPrefix, Supplier<ChildProcess> starter) {
        this.name = name;
        this.readyPrefix = readyPrefix;
        this.starter = starter;
    }

    /** Sets the proxies that forward to this server. Call it before the first start. */
    public void setProxies(List<LinkProxy> proxies) {
        this.proxies = List.copyOf(proxies);
    }

    public void start() {
        try {
            proxies.forEach(LinkProxy::listen);
        } catch (UncheckedIOException e) {
            throw new CommandFailure(String.valueOf(e.getMessage()), e);
        }
        running = starter.get();
    }

    /** Waits for the line that a broker or a ZooKeeper server prints when it is ready. */
    public void awaitReady(Duration timeout) {
        process().awaitLine(readyPrefix, timeout);
    }

    public ChildProcess process() {
        return Objects.requireNonNull(running);
    }

    /** Sends SIGKILL and waits for the exit. */
    public void kill() {
        ChildProcess child = expectExit();
        child.kill();
        awaitExit(child);
    }

    /** Sends SIGTERM and waits for the exit. */
    public void terminate() {
        ChildProcess child = expectExit();
        child.terminate();
        awaitExit(child);
    }

    private synchronized ChildProcess expectExit() {
        requireNoCrash();
        ChildProcess child = process();
        running = null;
        return child;
    }

    private void awaitExit(ChildProcess child) {
        if (!child.awaitEnd(TIMEOUT)) {
            throw new CommandFailure(name + " did not exit; " + child.tail());
        }
        proxies.forEach(LinkProxy::refuse);
    }

    public synchronized void requireNoCrash() {
        ChildProcess child = running;
        if (child != null && !child.isAlive()) {
            throw new CommandFailure(name + " exited unexpectedly; " + child.tail());
        }
    }
}
