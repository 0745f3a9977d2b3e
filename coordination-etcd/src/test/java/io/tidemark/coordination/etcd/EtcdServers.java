package io.tidemark.coordination.etcd;

import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Real servers that cases use one after the other, each below a prefix of its own. Any thread. */
final class EtcdServers implements AutoCloseable {
    private final Path directory;
    private final Queue<EtcdServer> idle = new ConcurrentLinkedQueue<>();
    private final AtomicInteger started = new AtomicInteger();
    private final AtomicInteger prefixes = new AtomicInteger();

    /** Keeps the data of all servers below a directory, which the caller deletes. */
    EtcdServers(Path directory) {
        this.directory = directory;
    }

    /** Reserves a running server until {@link #giveBack}. */
    EtcdServer take() {
        EtcdServer server = idle.poll();
        if (server == null) {
            return EtcdServer.start(directory.resolve("etcd-" + started.incrementAndGet()));
        }
        server.ensureRunning();
        return server;
    }

    String newPrefix() {
        return "/contract/" + prefixes.incrementAndGet();
    }

    void giveBack(EtcdServer server) {
        idle.add(server);
    }

    @Override
    public void close() {
        idle.forEach(EtcdServer::close);
    }
}
