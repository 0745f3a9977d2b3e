package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.internal.TlsCache;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.helpers.MessageFormatter;

/** Embedded members on free loopback ports of this JVM. */
final class TestEnsemble implements AutoCloseable {
    /** A JUnit resource lock. Members miss their own timeouts when several ensembles compete for the cores. */
    static final String ONE_AT_A_TIME = "embedded ensemble";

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
        return start(uri(listed), config(id, directory(id), Optional.empty()));
    }

    CoordinationServer start(String uri, CoordinationServer.Config config) {
        running.put(config.id(), Coordinations.serve(uri, config).orElseThrow());
        return member(config.id());
    }

    CoordinationServer.Config config(int id, Path directory, Optional<String> clusterId) {
        return new CoordinationServer.Config(
                id, directory, security, Duration.ofSeconds(20), name(id), failure::complete, () -> clusterId);
    }

    CoordinationServer member(int id) {
        return running.get(id);
    }

    void up(Integer... ids) {
        List.of(ids).forEach(this::start);
        awaitJoined();
    }

    void stopAll() {
        List.copyOf(running.keySet()).forEach(this::stop);
    }

    /** Returns what a running member tells the others. */
    Greeting greeting(int id) {
        try {
            var member = new MemberList.Member(id, id, "127.0.0.1", ports.get(id - 1));
            return GreetingWire.ask(member, security.tls().map(TlsCache::new).orElse(null));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    void write(String key) {
        try (Coordination client = connect(security)) {
            Txn create = Txn.builder().create(Key.of(key), new byte[1]).build();
            assertInstanceOf(TxnResult.Committed.class, Await.value(client.commit(create)));
        }
    }

    boolean holds(String key) {
        try (Coordination client = connect(security)) {
            return Await.value(client.get(Key.of(key), ReadMode.LINEARIZABLE)).isPresent();
        }
    }

    void assertWaits(int id, String reason) {
        CoordinationServer member = member(id);
        Await.until(member::waitingFor, () -> member.waitingFor().contains(reason));
        assertFalse(member.joined().toCompletableFuture().isDone());
    }

    void awaitJoined() {
        running.values().forEach(member -> Await.done(member.joined()));
    }

    void stop(int id) {
        running.remove(id).close();
    }

    Coordination connect(CoordinationSecurity as) {
        var config = CoordinationConfig.builder().operationTimeout(Await.DEADLINE);
        return Coordinations.open(uri(ports), as.applyTo(config).build());
    }

    List<Thread> threads(int id) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getThreadGroup() instanceof MemberThreads group
                        && group.getName().equals(name(id)))
                .toList();
    }

    /** Returns the warnings and errors of the members' threads during an action, whatever the loggers' levels. */
    List<String> loggedDuring(Runnable action) {
        List<String> groups = running.keySet().stream().map(this::name).toList();
        List<String> lines = new CopyOnWriteArrayList<>();
        TurboFilter recorder = new TurboFilter() {
            @Override
            public FilterReply decide(
                    Marker marker, Logger logger, Level level, String format, Object[] values, Throwable thrown) {
                String group = Thread.currentThread().getThreadGroup().getName();
                if (format != null && level.isGreaterOrEqual(Level.WARN) && groups.contains(group)) {
                    lines.add(
                            level + " " + logger.getName() + ": " + MessageFormatter.basicArrayFormat(format, values));
                }
                return FilterReply.NEUTRAL;
            }
        };
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.addTurboFilter(recorder);
        try {
            action.run();
        } finally {
            context.getTurboFilterList().remove(recorder);
        }
        return lines;
    }

    private String name(int id) {
        return "member-" + ports.get(id - 1);
    }

    @Override
    public void close() {
        running.values().forEach(CoordinationServer::close);
    }
}
