package io.tidemark.broker;

import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.log.thread.Runner;
import io.tidemark.security.internal.BrokerSecurity;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reloads a broker's security files on a thread of its own, so that a slow mount delays nothing else. */
final class SecurityReloader implements RunningAgent {
    private static final Logger LOG = LoggerFactory.getLogger(SecurityReloader.class);

    private final BrokerSecurity security;
    private final Thread thread;
    private final Runner runner;
    private final Runnable reload;
    private final Runnable warn = this::warn;
    private volatile boolean isStopped;
    private @Nullable Throwable error;

    private SecurityReloader(String name, BrokerSecurity security) {
        this.security = security;
        this.runner = new Runner(name);
        this.thread = runner.newThread(this::run);
        this.reload = security::reload;
    }

    static SecurityReloader start(String name, BrokerSecurity security) {
        SecurityReloader started = new SecurityReloader(name, security);
        started.thread.start();
        return started;
    }

    private void run() {
        while (!isStopped) {
            try {
                runner.attempt(reload);
            } catch (RuntimeException | Error e) {
                error = e;
                runner.cleanUp(warn);
            }
            // Reloading may have consumed the wake-up, and an interrupt would end every later wait.
            if (!isStopped && !Thread.interrupted()) {
                LockSupport.parkNanos(security.config().reloadInterval().toNanos());
            }
        }
    }

    private void warn() {
        LOG.warn("could not reload the security files", error);
    }

    @Override
    public boolean hasEnded() {
        return !thread.isAlive();
    }

    @Override
    public void stop(Duration timeout) {
        isStopped = true;
        LockSupport.unpark(thread);
        Uninterruptibly.join(thread, timeout);
    }
}
