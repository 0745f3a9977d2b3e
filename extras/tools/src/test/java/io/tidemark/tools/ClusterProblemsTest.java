package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the commands say when the brokers know of a problem, or cannot do what was asked. */
@Tag("slow")
final class ClusterProblemsTest {
    private static final String FIRST_SEGMENT = "t-0/00000000000000000000.log";
    private static final int VALUE_BYTES = 10_000;
    private static final long LIMIT_BYTES = 300_000;

    @TempDir
    Path root;

    private final Coordination store = Coordinations.open("local:memory", CoordinationConfig.defaults());
    private final Map<Integer, Broker> brokers = new TreeMap<>();

    @AfterEach
    void close() {
        brokers.values().forEach(Broker::close);
        store.close();
    }

    @Test
    void shouldReportACorruptOnlyCopyUntilItsBatchIsDeleted() throws IOException {
        start(1, config -> config.scrubInterval(Duration.ofMillis(200)));
        start(2, config -> config);
        fill(List.of(1), 1, 5);
        try (RandomAccessFile file = new RandomAccessFile(segment(1).toFile(), "rw")) {
            file.seek(VALUE_BYTES * 5 / 2);
            file.write(1);
        }
        String problem =
                "a log is corrupt, and no other replica can replace it: broker=1, partitions=t-0 up to offset 2";

        CommandRun check = await("cluster describe --check", run -> run.exitCode() == 1);
        assertTrue(check.out().contains("unhealthy: " + problem), check.describe());
        assertEquals(0, run("cluster describe --check --ignore-corruption").exitCode());
        assertTrue(brokers.get(1).health().isReady());

        CommandRun copy = run("topic reassign start t --partition 0 --replicas 1,2 --wait 60");
        assertEquals(1, copy.exitCode(), copy.describe());
        assertTrue(copy.err().contains(problem) && !copy.err().contains("broker 2"), copy.describe());
        succeed("topic reassign cancel t");

        succeed("topic delete-records t --partition 0 --before 2");
        assertEquals(1, run("cluster describe --check").exitCode());
        succeed("topic delete-records t --partition 0 --before 3");
        succeed("cluster describe --check");
    }

    @Test
    void shouldFailTheCheckForAFullDiskBeforeAnyWrite() {
        start(1, config -> config);
        start(2, config -> config.reserveBytes(1L << 50));

        CommandRun check = await("cluster describe --check", run -> run.exitCode() == 1);
        assertTrue(check.out().contains("unhealthy: a broker's disk is full, so it rejects writes: broker=2"));
        assertFalse(check.out().contains("writes: broker=1"), check.describe());
    }

    @Test
    void shouldLeadFromAConsumersErrorAndAnUnreadableLogToAHealthyCluster() throws IOException {
        start(1, config -> config.scrubInterval(Duration.ZERO));
        fill(List.of(1), 1, 10);
        try (RandomAccessFile file = new RandomAccessFile(segment(1).toFile(), "rw")) {
            file.seek(VALUE_BYTES * 5 / 2);
            file.write(1);
        }
        assertTrue(run("consume t").err().contains("'tidemark cluster describe' has the remedy"));
        assertTrue(run("cluster describe").out().contains("t-0 up to offset 2"));

        brokers.remove(1).close();
        Files.delete(segment(1));
        start(1, config -> config);
        await(
                "cluster describe --check",
                run -> run.exitCode() == 1 && run.out().contains("t-0 (not readable)"));
        await("cluster describe --check --ignore-corruption", run -> run.exitCode() == 0);

        brokers.remove(1).close();
        CommandRun salvage =
                CommandRun.of("log", "salvage", segment(1).getParent().toString());
        assertEquals(0, salvage.exitCode(), salvage.describe());
        start(1, config -> config);
        await(
                "cluster describe --ignore-corruption --check",
                run -> run.exitCode() == 1 && run.out().contains("elect-unclean"));
        succeed("topic elect-unclean t --accept-loss");
        await("cluster describe --check", run -> run.exitCode() == 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepALeaderWithOlderRecordsUntilTheyAreGivenUp(boolean isSizeLimit) {
        start(1, config -> isSizeLimit ? config.dataBytesMax(LIMIT_BYTES) : config.retentionBytes(LIMIT_BYTES));
        start(2, config -> config);
        fill(List.of(1, 2), 1, 100);
        Await.until(() -> "the other leader", () -> !Files.exists(segment(1)) && state().leader() == 2);
        // All brokers now have the same settings, and this process has never led.
        brokers.remove(1).close();
        start(1, config -> config);

        CommandRun check = await(
                "cluster describe --check",
                run -> run.exitCode() == 0 && run.out().contains("warning: "));
        assertTrue(check.out().contains("older records that other replicas keep: broker=1, partitions=t-0"));
        int epoch = state().leaderEpoch();
        for (String command : List.of("topic elect-preferred", "topic elect-preferred t")) {
            CommandRun election = succeed(command);
            assertTrue(election.out().contains("older records topic=t partition=0 fromOffset=0"), election.describe());
            assertTrue(election.err().contains("the leader stays"), election.describe());
        }
        succeed("cluster rebalance");
        assertEquals(epoch, state().leaderEpoch());
        assertTrue(Files.exists(segment(2)));

        CommandRun election = succeed("topic elect-preferred --delete-older-records");
        assertEquals(
                List.of("older", "deleted", "elected", "partitions=1"),
                election.outLines().stream().map(line -> line.split(" ", 2)[0]).toList());
        Await.until(() -> "the preferred leader", () -> state().leader() == 1);
        assertFalse(await("cluster describe --check", run -> run.exitCode() == 0)
                .out()
                .contains("warning"));
        assertEquals(epoch + 1, state().leaderEpoch());
    }

    @Test
    void shouldDeleteBelowMinIsrAndSayThatTheRecordsCanReturn() {
        start(1, config -> config);
        start(2, config -> config);
        fill(List.of(1, 2), 2, 5);
        brokers.remove(2).close();
        Await.until(() -> "a smaller ISR", () -> state().isBelowMinIsr());

        succeed("topic delete-records t --partition 0 --before 0");
        CommandRun deletion = run("topic delete-records t --partition 0 --before 3");
        assertEquals(1, deletion.exitCode(), deletion.describe());
        assertTrue(deletion.err().contains("can return"), deletion.describe());
        assertFalse(deletion.err().contains("outcome unknown"), deletion.describe());
        CommandRun repeated = succeed("topic delete-records t --partition 0 --before 2");
        assertTrue(repeated.out().contains("logStartOffset=3"), repeated.describe());
        assertTrue(repeated.err().contains("can return"), repeated.describe());
    }

    private void start(int id, UnaryOperator<BrokerConfig.Builder> settings) {
        BrokerConfig.Builder config = BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(root.resolve("broker-" + id))
                .coordination("local:memory");
        brokers.put(id, Broker.start(settings.apply(config).build(), store));
    }

    /** Writes one record per batch. */
    private void fill(List<Integer> replicas, int minIsr, int records) {
        try (Client client = Client.connect(brokers.get(1).address());
                Producer producer = client.producer()) {
            client.admin()
                    .createTopic(NewTopic.builder("t")
                            .assignment(List.of(replicas))
                            .minIsr(minIsr)
                            .setting("segment.bytes", "65536")
                            .build());
            for (int i = 0; i < records; i++) {
                producer.send("t", 0, null, new byte[VALUE_BYTES]).join();
            }
        }
    }

    private Path segment(int broker) {
        return root.resolve("broker-" + broker).resolve(FIRST_SEGMENT);
    }

    private PartitionDescription state() {
        try (Client client = Client.connect(brokers.get(1).address())) {
            return client.admin().describeTopic("t").partitions().get(0);
        }
    }

    private CommandRun await(String command, Predicate<CommandRun> condition) {
        CommandRun[] last = {run(command)};
        Await.until(() -> last[0].describe(), () -> {
            last[0] = run(command);
            return condition.test(last[0]);
        });
        return last[0];
    }

    private CommandRun succeed(String command) {
        CommandRun run = run(command);
        assertEquals(0, run.exitCode(), run.describe());
        return run;
    }

    private CommandRun run(String command) {
        return CommandRun.of((command + " --brokers " + brokers.get(1).address()).split(" "));
    }
}
