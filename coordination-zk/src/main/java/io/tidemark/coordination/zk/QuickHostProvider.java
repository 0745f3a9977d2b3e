package io.tidemark.coordination.zk;

import io.tidemark.coordination.internal.support.RetryPause;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.StaticHostProvider;

/**
 * ZooKeeper's default host provider with a backoff in place of the pause of 1 s after each round. The first pauses are
 * short, because the client already waits up to a second before each attempt, and a short TTL cannot afford more. For
 * the same reason it skips servers whose names do not resolve promptly. Thread-safe.
 */
final class QuickHostProvider implements HostProvider {
    private static final Duration FIRST_PAUSE = Duration.ofMillis(100);

    private final Supplier<ZkAddress> address;
    private final StaticHostProvider.Resolver resolver;
    private final CountDownLatch stopped = new CountDownLatch(1);
    /** Guarded by this, as are the next two fields. */
    private final RetryPause pause = new RetryPause(FIRST_PAUSE, FIRST_PAUSE);

    private int attemptsInRound;
    private ZkAddress used;
    private volatile HostProvider servers;

    QuickHostProvider(Supplier<ZkAddress> address, StaticHostProvider.Resolver resolver) {
        this.address = address;
        this.resolver = resolver;
        used = address.get();
        servers = provider(used, resolver);
    }

    private static HostProvider provider(ZkAddress address, StaticHostProvider.Resolver resolver) {
        return new StaticHostProvider(
                new ConnectStringParser(address.servers()).getServerAddresses(),
                address.serverCount() > 1 ? new BoundedResolver(resolver) : resolver);
    }

    @Override
    public int size() {
        return servers.size();
    }

    @Override
    public InetSocketAddress next(long spinDelay) {
        long pauseNs = nextPauseNs();
        if (spinDelay > 0) {
            var unused = Uninterruptibly.await(Duration.ofNanos(pauseNs), stopped::await);
        }
        HostProvider current = followAddress();
        InetSocketAddress next = current.next(0);
        for (int skipped = 1; skipped < size() && next.isUnresolved(); skipped++) {
            next = current.next(0);
        }
        return next;
    }

    /** Counts an attempt, and returns the pause before it. */
    synchronized long nextPauseNs() {
        if (attemptsInRound++ < size()) {
            return 0;
        }
        attemptsInRound = 1;
        return pause.nextNs();
    }

    private synchronized HostProvider followAddress() {
        ZkAddress current = address.get();
        if (!current.equals(used)) {
            used = current;
            servers = provider(current, resolver);
        }
        return servers;
    }

    /** Resets the backoff. {@link #onConnected} does not, because the server may still reject the login. */
    synchronized void onAccepted() {
        attemptsInRound = 0;
        pause.reset();
    }

    /** Ends all pauses, so that the client's thread can stop. */
    void stop() {
        stopped.countDown();
    }

    @Override
    public void onConnected() {
        servers.onConnected();
    }

    @Override
    public boolean updateServerList(Collection<InetSocketAddress> serverAddresses, InetSocketAddress currentHost) {
        // The list comes from the supplier. True makes the client disconnect: see RevisionClient.moveToNextServer.
        return true;
    }
}
