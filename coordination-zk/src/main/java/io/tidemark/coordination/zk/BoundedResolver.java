package io.tidemark.coordination.zk;

import io.tidemark.coordination.internal.support.SystemSeam;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.apache.zookeeper.client.StaticHostProvider;

/**
 * Limits the wait for a name lookup, so that one slow name does not keep the client from the other servers. A slow
 * lookup continues, and the next attempt uses its result. Confined to the client's send thread.
 */
final class BoundedResolver implements StaticHostProvider.Resolver {
    private static final long WAIT_MS = 250;
    private static final Pattern IP_ADDRESS = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}|.*:.*");

    private final StaticHostProvider.Resolver blocking;
    private final Map<String, Future<InetAddress[]>> slowLookups = new HashMap<>();

    BoundedResolver(StaticHostProvider.Resolver blocking) {
        this.blocking = blocking;
    }

    @Override
    public InetAddress[] getAllByName(String host) throws UnknownHostException {
        if (IP_ADDRESS.matcher(host).matches()) {
            // Needs no lookup, and on a busy machine a new thread could miss the deadline.
            return blocking.getAllByName(host);
        }
        Future<InetAddress[]> earlier = slowLookups.remove(host);
        Future<InetAddress[]> lookup = earlier == null ? start(host) : earlier;
        try {
            return lookup.get(WAIT_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException slow) {
            slowLookups.put(host, lookup);
            throw unresolved(host, slow);
        } catch (ExecutionException failed) {
            throw unresolved(host, failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw unresolved(host, interrupted);
        }
    }

    private Future<InetAddress[]> start(String host) {
        FutureTask<InetAddress[]> lookup = new FutureTask<>(() -> blocking.getAllByName(host));
        SystemSeam.newDaemonThread(Thread.currentThread().getName() + "-resolver", lookup)
                .start();
        return lookup;
    }

    private static UnknownHostException unresolved(String host, Exception cause) {
        UnknownHostException failure = new UnknownHostException("name lookup failed or is slow: host=" + host);
        failure.initCause(cause);
        return failure;
    }
}
