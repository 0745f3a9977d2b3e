package io.tidemark.coordination.zk;

import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.function.Supplier;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.StaticHostProvider;

/**
 * ZooKeeper's default host provider with the pause after each round reduced from 1 s to 100 ms. The client already
 * waits up to a second before each attempt, and a short TTL cannot afford more. For the same reason it skips
 * servers whose names do not resolve promptly. Called on the client's threads.
 */
final class QuickHostProvider implements HostProvider {
    private static final long PAUSE_MS_MAX = 100;

    private final Supplier<ZkAddress> address;
    private final StaticHostProvider.Resolver resolver;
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
        ZkAddress current = address.get();
        if (!current.equals(used)) {
            used = current;
            servers = provider(current, resolver);
        }
        long pauseMs = Math.min(spinDelay, PAUSE_MS_MAX);
        InetSocketAddress next = servers.next(pauseMs);
        for (int skipped = 1; skipped < size() && next.isUnresolved(); skipped++) {
            next = servers.next(pauseMs);
        }
        return next;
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
