package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumerGroupDescription;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordPosition;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.testing.Sampled;
import io.tidemark.testing.TestSeed;
import io.tidemark.wire.GroupsTopic;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three worker processes are killed and replaced, while the brokers crash in turn and records keep arriving. */
@Tag("slow")
class ListenerFailoverTest {
    private static final int PARTITIONS = 6;
    private static final int ROUNDS = Boolean.getBoolean("tidemark.long") ? 9 : 1;

    private final List<Process> workers = new ArrayList<>();
    private final List<CompletableFuture<RecordPosition>> sends = new ArrayList<>();
    private Client client;
    private Producer producer;
    private int started;

    @TempDir
    Path root;

    @AfterEach
    void killWorkers() {
        workers.forEach(worker -> worker.destroyForcibly().onExit().join());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Sampled(first = 2)
    void shouldHandleEveryRecordOrMakeItADeadLetter(boolean isTransactional) throws IOException {
        Random random = new Random(TestSeed.get());
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(3);
            String addresses = cluster.addresses();
            try (Client connected = Client.connect(addresses)) {
                client = connected;
                producer = client.producer();
                for (String topic : List.of("in", "out")) {
                    client.admin().createTopic(topic, PARTITIONS, 3);
                    cluster.awaitSettled(topic);
                }
                for (int round = 0; round < ROUNDS; round++) {
                    while (workers.size() < 3) {
                        workers.add(startWorker(addresses, isTransactional));
                    }
                    int coordinator = sendUntilCommitted(3);
                    // The first round takes the group's coordinator.
                    int victim = round == 0 ? coordinator : 1 + random.nextInt(3);
                    send(200);
                    cluster.abort(victim);
                    workers.remove(random.nextInt(3)).destroyForcibly().onExit().join();
                    workers.add(startWorker(addresses, isTransactional));
                    cluster.expireSession(victim);
                    send(200);
                    cluster.start(victim);
                    await(
                            "full ISRs",
                            () -> Stream.of("in", "out", "dead", GroupsTopic.NAME)
                                    .flatMap(topic -> cluster.states(topic).values().stream())
                                    .allMatch(state -> state.isr().size() == 3));
                }
                sends.forEach(CompletableFuture::join);
                await("all commits", () -> committed() == sends.size());
                check(isTransactional);
            }
        }
    }

    /** Two of three workers handle batches. */
    private Process startWorker(String addresses, boolean isTransactional) throws IOException {
        return Processes.java(
                        List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
                        ListenerWorkerMain.class.getName(),
                        addresses,
                        Boolean.toString(isTransactional),
                        started++ % 3 == 1 ? "1" : "20")
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        root.resolve("workers.log").toFile()))
                .start();
    }

    private void send(int count) {
        for (int i = 0; i < count; i++) {
            int number = sends.size();
            sends.add(producer.send(ListenerCase.IN.record(null, "" + number).withPartition(number % PARTITIONS)));
        }
    }

    /** Keeps the workers busy until the group is stable and has progressed. Returns its coordinator. */
    private int sendUntilCommitted(int members) {
        int target = sends.size() + 300;
        await("progress of " + members + " members", () -> {
            send(1);
            sends.get(sends.size() - 1).join();
            if (committed() < target) {
                return false;
            }
            ConsumerGroupDescription group = client.admin().describeConsumerGroup("g");
            return group.state().equals("Stable") && group.members().size() == members;
        });
        return client.admin().describeConsumerGroup("g").coordinator();
    }

    private long committed() {
        return client.admin().listConsumerGroupOffsets("g").values().stream()
                .mapToLong(OffsetAndMetadata::offset)
                .sum();
    }

    /** Without transactions a record can be repeated, but its first copy is in order. */
    private void check(boolean isExact) {
        for (String topic : List.of("out", "dead")) {
            List<Integer> found = ListenerCase.values(ListenerCase.read(client, topic)).stream()
                    .map(Integer::valueOf)
                    .toList();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                int remainder = partition;
                Stream<Integer> mine = found.stream().filter(number -> number % PARTITIONS == remainder);
                assertIterableEquals(
                        IntStream.range(0, sends.size())
                                .filter(number -> number % PARTITIONS == remainder)
                                .filter(number -> ListenerWorkerMain.isPoison(number) == topic.equals("dead"))
                                .boxed()
                                .toList(),
                        (isExact ? mine : mine.distinct()).toList(),
                        "topic=" + topic + ", partition=" + partition);
            }
        }
    }
}
