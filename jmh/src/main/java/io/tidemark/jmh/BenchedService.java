package io.tidemark.jmh;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.jmh.cluster.LoopbackEtcd;
import io.tidemark.jmh.cluster.LoopbackZooKeeper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.apache.zookeeper.server.embedded.ZooKeeperServerEmbedded;

/** A coordination service started on this machine for a benchmark, with a temporary data directory. */
abstract class BenchedService implements AutoCloseable {
    private final Path directory;

    private BenchedService(Path directory) {
        this.directory = directory;
    }

    /** Starts {@code local}, {@code local-durable}, {@code zk} or {@code etcd}. */
    static BenchedService start(String backEnd) {
        try {
            Path directory = Files.createTempDirectory("tidemark-jmh-");
            return switch (backEnd) {
                case "local" -> new Local(directory, LocalStore.create());
                case "local-durable" -> new Local(directory, LocalStore.open(directory.resolve("store")));
                case "zk" -> new Zk(directory);
                case "etcd" -> new Etcd(directory);
                default -> throw new IllegalArgumentException("unknown back end: backEnd=" + backEnd);
            };
        } catch (IOException failed) {
            throw new UncheckedIOException("cannot create a temporary directory", failed);
        }
    }

    /** Opens a client, which the caller must close. */
    abstract Coordination open(String name);

    abstract void stop();

    @Override
    public void close() {
        stop();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException failed) {
            throw new UncheckedIOException("directory cannot be removed: path=" + directory, failed);
        }
    }

    private static CoordinationConfig config(String name) {
        return CoordinationConfig.builder().clientName(name).build();
    }

    /** An in-process store. */
    private static final class Local extends BenchedService {
        private final LocalStore store;

        Local(Path directory, LocalStore store) {
            super(directory);
            this.store = store;
        }

        @Override
        Coordination open(String name) {
            return store.connect(config(name));
        }

        @Override
        void stop() {
            store.close();
        }
    }

    /** An in-process ZooKeeper server that fsyncs each transaction. */
    private static final class Zk extends BenchedService {
        private final ZooKeeperServerEmbedded server;

        Zk(Path directory) {
            super(directory);
            server = LoopbackZooKeeper.start(directory);
        }

        @Override
        Coordination open(String name) {
            return Coordinations.open("zk://127.0.0.1:" + server.getClientPort() + "/bench", config(name));
        }

        @Override
        void stop() {
            server.close();
        }
    }

    /** An etcd child process that fsyncs each transaction. */
    private static final class Etcd extends BenchedService {
        private final LoopbackEtcd server;

        Etcd(Path directory) {
            super(directory);
            server = LoopbackEtcd.start(directory);
        }

        @Override
        Coordination open(String name) {
            return Coordinations.open(server.uri(), config(name));
        }

        @Override
        void stop() {
            server.process().destroyForcibly().onExit().join();
        }
    }
}
