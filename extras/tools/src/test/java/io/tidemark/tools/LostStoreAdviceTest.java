package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerStartException;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.testing.TestDeadline;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.Directories;
import io.tidemark.tools.system.Machine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows the messages about a store that is empty, or in which a new broker has created another cluster. */
@Timeout(300)
@Tag("slow")
class LostStoreAdviceTest {
    private static final Duration WAIT = TestDeadline.DEADLINE;
    private static final Pattern COMMAND = Pattern.compile("(?:`|run: )tidemark ([^`]*)");

    @TempDir
    Path root = Path.of("");

    private final List<Broker> brokers = new CopyOnWriteArrayList<>();
    private final List<ChildProcess> members = new ArrayList<>();
    private Duration startTimeout = WAIT;
    private String uri = "";

    @AfterEach
    void stop() {
        brokers.forEach(Broker::abort);
        members.forEach(ChildProcess::kill);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRebuildALocalStore(boolean isTaken) {
        Path store = root.resolve(isTaken ? "store" : "b1/coordination");
        uri = isTaken ? "local:" + store : "local:";
        fill(start(1), 1);
        stop();
        Directories.delete(store);
        if (isTaken) {
            start(2).close();
        }

        String advice = failToStart(1);
        if (advice.contains("delete what the store holds")) {
            Directories.delete(store);
        }
        commands(advice).forEach(LostStoreAdviceTest::run);

        assertEquals(1, send(start(1)));
    }

    @ParameterizedTest
    @EnumSource(names = {"ZK", "ETCD"})
    @Tag("long")
    void shouldRepairATakenStoreWhileTheBrokerRuns(Ensemble.Backend backend) {
        try (Launcher launcher = Launcher.of(root, Tidemark.class, "-Dzookeeper.preAllocSize=64")) {
            Ensemble service = new Ensemble(backend, launcher, 1).start();
            Runnable empty = () -> {
                service.member(1).kill();
                Directories.delete(launcher.home(service.name(1)));
                service.start();
            };
            uri = service.uri();
            Broker broker = start(1);
            fill(broker, 1);
            empty.run();
            Broker blank = start(2);
            awaitReason(broker, "delete what the store holds");
            String advice = broker.state().reason();

            blank.close();
            empty.run();
            commands(advice).forEach(LostStoreAdviceTest::run);

            awaitReason(broker, "registered:");
            assertEquals(1, send(broker));
        }
    }

    @Test
    void shouldRepairASingleEmbeddedMember() {
        shouldRepairAnEmbeddedEnsemble(1, "coordination");
    }

    @ParameterizedTest
    @CsvSource("3, coordination/zookeeper")
    @Tag("long")
    void shouldRepairAnEmbeddedEnsemble(int size, String lost) {
        uri = IntStream.range(0, size)
                .mapToObj(id -> "127.0.0.1:" + Ports.findFree(3))
                .collect(Collectors.joining(",", "zk+embedded://", "/shop"));
        fill(onEachHost(size, this::start).get(0), size);
        stop();
        IntStream.rangeClosed(1, size).forEach(id -> Directories.delete(data(id).resolve(lost)));

        // The last broker may find no quorum, because the others have failed.
        startTimeout = Duration.ofSeconds(30);
        List<String> failures = onEachHost(size, this::failToStart);
        startTimeout = WAIT;
        List<List<String>> advised = commands(failures.stream()
                .filter(failure -> failure.contains("likewise for every other member"))
                .findFirst()
                .orElseThrow(() -> new AssertionError(failures)));
        IntStream.rangeClosed(1, size).forEach(id -> serve(id, advised.get(0)));
        members.forEach(member -> member.awaitLine("ready member=", WAIT));
        run(advised.get(1));
        members.forEach(ChildProcess::terminate);
        members.forEach(member -> assertTrue(member.awaitEnd(WAIT)));

        Broker repaired = onEachHost(size, this::start).get(0);
        awaitReason(repaired, "registered:");
        assertEquals(1, send(repaired));
    }

    private void serve(int id, List<String> advised) {
        List<String> words = new ArrayList<>(advised);
        String own = Integer.toString(id);
        if (!words.set(words.indexOf("--id") + 1, own).equals(own)) {
            words.set(words.indexOf("--data") + 1, data(id).toString());
        }
        members.add(ChildProcess.start(
                new ChildProcess.Command("member-" + id, Tidemark.class, List.of(), words, root.resolve(id + ".log"))));
    }

    private static <T> List<T> onEachHost(int size, IntFunction<T> action) {
        List<CompletableFuture<T>> results = IntStream.rangeClosed(1, size)
                .mapToObj(id -> CompletableFuture.supplyAsync(() -> action.apply(id), task -> new Thread(task).start()))
                .toList();
        return results.stream().map(CompletableFuture::join).toList();
    }

    private static List<List<String>> commands(String advice) {
        return COMMAND.matcher(advice)
                .results()
                .map(found -> List.of(found.group(1).replace("'", "").split(" ", -1)))
                .toList();
    }

    private static void run(List<String> command) {
        CommandRun run = CommandRun.of(command.toArray(String[]::new));
        assertEquals(0, run.exitCode(), run.describe());
    }

    private static void awaitReason(Broker broker, String text) {
        Machine.await(
                text,
                WAIT,
                () -> broker.state().reason().contains(text),
                () -> broker.state().toString());
    }

    private Path data(int id) {
        return root.resolve("b" + id);
    }

    private String failToStart(int id) {
        return String.valueOf(
                assertThrows(BrokerStartException.class, () -> start(id)).getMessage());
    }

    private Broker start(int id) {
        Broker broker = Broker.start(BrokerConfig.builder()
                .brokerId(id)
                .port(0)
                .lanes(1)
                .segmentBytes(4 << 20)
                .startTimeout(startTimeout)
                .dataDirectory(data(id))
                .coordination(uri)
                .build());
        brokers.add(broker);
        return broker;
    }

    private static void fill(Broker broker, int replicas) {
        broker.client().admin().createTopic("t", 1, replicas);
        assertEquals(0, send(broker));
    }

    private static long send(Broker broker) {
        return broker.client().producer().send("t", null, new byte[1]).join().offset();
    }
}
