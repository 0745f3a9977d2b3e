package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Embedded members on free loopback ports of this JVM. */
final class TestEnsemble implements AutoCloseable {
    final List<Integer> ports;
    final CompletableFuture<CoordinationException> failure = new CompletableFuture<>();
    private final Path root;
    private final CoordinationSecurity security;
    private final Map<Integer, CoordinationServer> running = new HashMap<>();

    TestEnsemble(Path root, int size, CoordinationSecurity security) {
        this(root, Stream.generate(TestEnsemble::threeFreePorts).limit(size).toList(), security);
    }

    TestEnsemble(Path root, List<Integer> ports, CoordinationSecurity security) {
        this.root = root;
        this.security = security;
        this.ports = ports;
    }

    static int threeFreePorts() {
        return FreePorts.range(3);
    }

    static String uri(List<Integer> ports) {
        return ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(",", "zk+embedded://", "/t"));
    }

    Path directory(int id) {
        return root.resolve("host-" + id);
    }

    CoordinationServer start(int id) {
        return start(id, ports);
    }

    CoordinationServer start(int id, List<Integer> listed) {
        var config = new CoordinationServer.Config(
                id, directory(id), security, Duration.ofSeconds(20), name(id), failure::complete);
        running.put(id, Coordinations.serve(uri(listed), config).orElseThrow());
        return running.get(id);
    }

    void awaitJoined() {
        running.values().forEach(member -> Await.done(member.joined()));
    }

    void stop(int id) {
        running.remove(id).close();
    }

    Coordination connect(CoordinationSecurity as) {
        var config = CoordinationConfig.builder().operationTimeout(Duration.ofSeconds(25));
        return Coordinations.open(uri(ports), as.applyTo(config).build());
    }

    List<Thread> threads(int id) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getThreadGroup() instanceof MemberThreads group
                        && group.getName().equals(name(id)))
                .toList();
    }

    private String name(int id) {
        return "member-" + ports.get(id - 1);
    }

    @Override
    public void close() {
        running.values().forEach(CoordinationServer::close);
    }
}
