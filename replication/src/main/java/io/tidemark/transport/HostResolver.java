package io.tidemark.transport;

import io.netty.util.NetUtil;
import io.netty.util.concurrent.Promise;
import io.tidemark.log.thread.Runner;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Resolves host names without blocking the transport's thread, which owns this object. Each name has at most one lookup
 * in flight, on a thread of its own, so a slow name delays no other. Caching is left to the JVM.
 */
final class HostResolver {
    /** A blocking lookup of all addresses of a name. */
    @FunctionalInterface
    interface Lookup {
        InetAddress[] byName(String host) throws UnknownHostException;
    }

    private final String threadName;
    private final Lookup lookup;
    private final Executor owner;
    private final Map<String, List<Promise<List<InetAddress>>>> inFlight = new HashMap<>();

    HostResolver(String threadName, Lookup lookup, Executor owner) {
        this.threadName = threadName;
        this.lookup = lookup;
        this.owner = owner;
    }

    /** Returns null if the host needs a lookup. */
    static @Nullable InetAddress literal(String host) {
        return host.contains("%") ? null : NetUtil.createInetAddressFromIpAddressString(host);
    }

    /** Completes the promise on the owner's thread, unless it is cancelled first. */
    void resolve(String host, Promise<List<InetAddress>> result) {
        final List<Promise<List<InetAddress>>> waiting = inFlight.computeIfAbsent(host, key -> new ArrayList<>());
        if (waiting.isEmpty()) {
            start(host);
        }
        waiting.removeIf(Promise::isDone);
        waiting.add(result);
    }

    private void start(String host) {
        final Attempt attempt = new Attempt(host);
        try {
            attempt.runner.newThread(attempt::lookUp, attempt::deliver).start();
        } catch (OutOfMemoryError threadLimit) {
            fail(host, threadLimit);
        }
    }

    /** Its result must arrive, because no other lookup of the name starts before that. */
    private final class Attempt {
        private final Runner runner = new Runner(threadName);
        private final String host;
        private @Nullable List<InetAddress> addresses;

        Attempt(String host) {
            this.host = host;
        }

        void lookUp() {
            try {
                runner.step();
                addresses = List.of(lookup.byName(host));
            } catch (UnknownHostException e) {
                runner.fail(e);
            }
        }

        void deliver() {
            final List<InetAddress> found = addresses;
            if (found == null) {
                fail(host, Objects.requireNonNull(runner.failure()));
            } else {
                owner.execute(() -> takeWaiting(host).forEach(result -> result.trySuccess(found)));
            }
        }
    }

    private void fail(String host, Throwable cause) {
        owner.execute(() -> takeWaiting(host).forEach(result -> result.tryFailure(cause)));
    }

    private List<Promise<List<InetAddress>>> takeWaiting(String host) {
        final List<Promise<List<InetAddress>>> waiting = inFlight.remove(host);
        return waiting == null ? List.of() : waiting;
    }
}
