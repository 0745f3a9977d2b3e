package io.tidemark.jmh;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.internal.support.LocalUri;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.jmh.cluster.LoopbackEtcd;
import io.tidemark.jmh.cluster.LoopbackPostgres;
import io.tidemark.jmh.cluster.LoopbackZooKeeper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** The coordination service of a benchmark: the user's, or one on this machine with a temporary data directory. */
record BenchedService(Function<CoordinationConfig, Coordination> opener, Runnable stop, Path directory)
        implements AutoCloseable {
    /** Starts {@code local}, {@code local-durable}, {@code zk}, {@code etcd} or {@code postgresql}, or uses a URI. */
    static BenchedService start(String backEnd) {
        Path directory;
        try {
            directory = Files.createTempDirectory("tidemark-jmh-");
        } catch (IOException failed) {
            throw new UncheckedIOException("cannot create a temporary directory", failed);
        }
        return switch (backEnd) {
            case "local", "local:", "local:memory" -> of(LocalStore.create(), directory);
            case "local-durable" -> of(LocalStore.open(directory.resolve("store")), directory);
            case "zk" -> {
                var server = LoopbackZooKeeper.start(directory);
                yield of("zk://127.0.0.1:" + server.getClientPort() + "/bench", server::close, directory);
            }
            case "etcd" -> {
                var server = LoopbackEtcd.start(directory);
                yield of(
                        server.uri(),
                        () -> server.process().destroyForcibly().onExit().join(),
                        directory);
            }
            case "postgresql" -> {
                var server = LoopbackPostgres.start(directory);
                yield of(server.uri("bench"), server::close, directory);
            }
            // JMH splits a parameter at its commas.
            default ->
                backEnd.startsWith("local:")
                        ? of(LocalStore.open(LocalUri.directory(Coordinations.parse(backEnd))), directory)
                        : of(backEnd.replace(';', ','), () -> {}, directory);
        };
    }

    private static BenchedService of(LocalStore store, Path directory) {
        return new BenchedService(store::connect, store::close, directory);
    }

    private static BenchedService of(String uri, Runnable stop, Path directory) {
        return new BenchedService(config -> Coordinations.open(uri, config), stop, directory);
    }

    /** Opens a client with the credentials and TLS settings of the system properties {@code coordination.*}. */
    Coordination open(String name) {
        Map<String, String> settings = new HashMap<>();
        for (String setting : CoordinationSecurity.SETTINGS) {
            String value = System.getProperty("coordination." + setting);
            if (value != null) {
                settings.put(setting, value);
            }
        }
        return opener.apply(CoordinationSecurity.from(settings)
                .applyTo(CoordinationConfig.builder().clientName(name))
                .build());
    }

    @Override
    public void close() {
        stop.run();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException failed) {
            throw new UncheckedIOException("directory cannot be removed: path=" + directory, failed);
        }
    }
}
