package io.tidemark.tools;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IncrementalRebalanceListener;
import io.tidemark.client.Listener;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.Topic;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.ValueCodec;
import io.tidemark.client.internal.support.RetryTopics;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.log.TopicPartition;
import io.tidemark.security.Right;
import io.tidemark.security.SecurityConfig;
import io.tidemark.tools.system.Terminal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands for groups, dead letters and transactions, and their admin calls, against one broker. */
@Tag("slow")
final class GroupCommandsTest {
    private static final TopicPartition FIRST = new TopicPartition("jobs", 0);

    private Broker broker;
    private Client client;

    @BeforeEach
    void start(@TempDir Path directory) {
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory)
                .coordination("local:memory")
                .build());
        client = broker.client();
        client.admin().createTopic("jobs", 2, 1);
        IntStream.range(0, 10).forEach(this::send);
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    @Test
    void shouldCommitExactlyWhatWasPrinted() {
        List<String> printed = new ArrayList<>(succeed("consume --topic jobs --group g --max 3"));
        assertTrue(succeed("group describe g").get(0).endsWith("coordinator=1 members=0 lag=7"));
        printed.addAll(succeed("consume --topic jobs --group g --max 7"));

        assertEquals("0123456789", printed.stream().sorted().collect(Collectors.joining()));
        assertEquals(List.of(), succeed("consume --topic jobs --group g --timeout 0.1"));
        assertTrue(succeed("group describe g --json")
                .get(0)
                .contains("\"partition\":1,\"committed\":5,\"end\":5,\"lag\":0,\"member\":null}"));
        send(10);
        assertEquals(List.of("10"), succeed("consume --topic jobs --group g --from end --max 1"));
    }

    @Test
    void shouldNameTheGroupThatHoldsTheMostRecords() {
        succeed("topic alter jobs --config retention.consumed.ms=0");
        assertLastLine("found no group of the topic, which keeps its records until one has consumed them");

        succeed("consume --topic jobs --group slow --max 3");
        String run = "group slow holds the most records of topic jobs; run its consumers";
        assertLastLine(run);

        OffsetAndMetadata end = new OffsetAndMetadata(5);
        client.admin().alterConsumerGroupOffsets("fast", Map.of(FIRST, end, new TopicPartition("jobs", 1), end));
        assertTrue(succeed("topic describe jobs --long --json")
                .get(0)
                .contains("\"slowestGroup\":\"slow\",\"slowestGroupLag\":7"));
        assertLastLine(run + ". If it is no longer needed, stop it and delete its offsets with"
                + " Admin.deleteConsumerGroupOffsets or `tidemark group delete slow --topic jobs`; its unread records"
                + " are then deleted");

        succeed("group delete slow --topic jobs");
        assertLastLine("every group has consumed all records");
    }

    private void assertLastLine(String expected) {
        List<String> lines = succeed("topic describe jobs --long");
        assertEquals(expected, lines.get(lines.size() - 1));
    }

    @Test
    void shouldCommitNothingWhenTheOutputFails() {
        PrintStream closed = new PrintStream(OutputStream.nullOutputStream());
        closed.close();
        Terminal terminal = new Terminal(InputStream.nullInputStream(), closed, closed, false, /* isPiped= */ false);

        assertEquals(1, Tidemark.run(terminal, arguments("consume --topic jobs --group g")));
        assertEquals(Map.of(), client.admin().listConsumerGroupOffsets("g"));
    }

    @Test
    void shouldWarnThatAPipeCanHoldCommittedRecords() throws IOException, InterruptedException {
        List<String> command = Processes.java(List.of("-XX:TieredStopAtLevel=1"), Tidemark.class.getName())
                .command();
        command.addAll(List.of(arguments("consume --topic jobs --group g --timeout 0.1")));
        Process piped = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(piped.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, piped.waitFor(), output);
        assertTrue(output.startsWith("warning: records are committed once they are in the pipe"), output);

        assertEquals(
                "",
                CommandRun.of(arguments("consume --topic jobs --group h --timeout 0.1"))
                        .err());
    }

    @Test
    void shouldCountWaitingRecordsAndSpareThemInAReset() throws InterruptedException {
        CountDownLatch failures = new CountDownLatch(10);
        Listener listener = client.listen(Topic.of("jobs", ValueCodec.utf8()), "g")
                .transactional()
                .retryAfter(Duration.ofHours(1))
                .start(message -> {
                    failures.countDown();
                    throw new IOException("down");
                });
        failures.await();
        listener.close();

        assertEquals(2, succeed("group reset-offsets g --to end").size());
        await("the count", () -> succeed("group describe g").get(0).endsWith(" waiting=10"));
        assertTrue(succeed("group describe g --json").get(0).contains("\"waiting\":10,\"members\""));
    }

    @Test
    void shouldShowTheLagAsWaitingToACallerThatMayNotRead(@TempDir Path directory) {
        broker.close();
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory)
                .coordination("local:memory")
                .security(SecurityConfig.builder()
                        .authorizer((principal, right, type, name) -> right == Right.DESCRIBE)
                        .build())
                .build());
        client = broker.client();
        String retries = RetryTopics.nameOf("jobs", "g");
        client.admin().createTopic(retries, 1, 1);
        client.producer().send(retries, null, new byte[1]).join();
        client.admin().alterConsumerGroupOffsets("g", Map.of(new TopicPartition(retries, 0), new OffsetAndMetadata(0)));

        assertTrue(succeed("group describe g").get(0).endsWith(" lag=1 waiting=1"));
    }

    @Test
    void shouldShowWhoAssignsAndWhichPartitionsAreMoving() {
        ConsumerConfig config = ConsumerConfig.builder().groupId("g").build();
        try (Consumer busy = client.consumer(config);
                Consumer added = client.consumer(config);
                Consumer plain = client.consumer(config)) {
            busy.subscribe(List.of("jobs"), new IncrementalRebalanceListener() {});
            await("records", () -> !busy.poll(Duration.ofMillis(5)).isEmpty());
            added.subscribe(List.of("jobs"), new IncrementalRebalanceListener() {});
            added.poll(Duration.ZERO);
            await("the join", () -> succeed("group describe g").get(0).contains("members=2"));
            var members = client.admin().describeConsumerGroup("g").members();
            String target = members.get(1).memberId();
            assertEquals(
                    List.of(
                            "assignedBy=coordinator assignor=range",
                            "moving=jobs-1 from=" + members.get(0).memberId() + " to=" + target),
                    succeed("group describe g").subList(6, 8));
            String json = succeed("group describe g --json").get(0);
            assertTrue(json.contains("\"assignedBy\":\"coordinator\",\"assignor\":\"range\""), json);
            assertTrue(json.endsWith("\"movingTo\":\"" + target + "\"}]}"), json);

            plain.subscribe("jobs");
            plain.poll(Duration.ZERO);
            await("the join", () -> succeed("group describe g").get(0).contains("members=3"));
            String line = succeed("group describe g").get(7);
            assertTrue(line.matches("assignedBy=leader assignor=range reason=member .* has no Incremental.*"), line);
        }
    }

    @Test
    void shouldResetOffsets() {
        client.admin().deleteRecords("jobs", 0, 1);
        assertReset("--topic jobs --to end", 5);
        assertReset("--to beginning --dry-run", 5);
        assertReset("--shift-by -2", 3);
        assertReset("--shift-by " + Long.MAX_VALUE, 5);
        assertReset("--shift-by " + Long.MIN_VALUE, 1);
        assertReset("--to 1970-01-01T00:00:03Z", 2);
        assertReset("--to 2100-01-01T00:00:00+01:00", 5);
        assertReset("--to beginning", 1);
        assertReset("--to 4 --partition 1", 1);
        assertEquals(List.of("9"), succeed("consume --topic jobs --partition 1 --group g --max 1"));
        assertEquals(List.of("3"), succeed("consume --topic jobs --partition 1 --from 1 --group g --max 1"));
    }

    @Test
    void shouldPrintCommandsThatUndoAReset() {
        succeed("group reset-offsets g --topic jobs --partition 1 --to 2 --execute");
        var before = client.admin().listConsumerGroupOffsets("g");

        for (String options : List.of("--topic jobs --to end", "--partition 1 --shift-by -1")) {
            CommandRun run = CommandRun.of(arguments("group reset-offsets g " + options));
            assertNotEquals(before, client.admin().listConsumerGroupOffsets("g"));
            run.err()
                    .lines()
                    .filter(line -> line.startsWith("  tidemark "))
                    .forEach(line -> succeed(line.substring("  tidemark ".length())));
            assertEquals(before, client.admin().listConsumerGroupOffsets("g"), run.describe());
        }
        assertFails("group reset-offsets g --to end --execute --dry-run", 2, "either --execute or --dry-run");
    }

    @Test
    void shouldListAndDeleteGroups() {
        assertEquals(List.of("[]"), succeed("group list --json"));
        assertEquals(List.of(), client.admin().describeInternalTopics());
        for (String group : List.of("h", "b", "a")) {
            succeed("group reset-offsets " + group + " --topic jobs --to end");
        }
        succeed("group delete b");
        assertEquals(List.of("a", "h"), succeed("group list"));
        succeed("group delete a --topic jobs");
        assertEquals(Map.of(), client.admin().listConsumerGroupOffsets("a"));
        client.admin().deleteTopic("jobs");
        client.admin().createTopic("jobs", 2, 1);
        assertEquals(Map.of(), client.admin().listConsumerGroupOffsets("h"));
    }

    @Test
    void shouldChangeOnlyUnreadTopicsOfAnActiveGroup() {
        client.admin().createTopic("old", 1, 1);
        succeed("group reset-offsets g --topic old --to end");
        try (Consumer member = client.consumer(
                ConsumerConfig.builder().groupId("g").groupInstanceId("one").build())) {
            member.subscribe("jobs");
            assertFalse(member.poll(DEADLINE).isEmpty());

            assertFails("group delete g --topic jobs", 1, "members that read the topic: group=g, topic=jobs");
            succeed("group delete g --topic old");
            assertEquals(Map.of(), client.admin().listConsumerGroupOffsets("g"));

            List<String> lines = succeed("group describe g");
            assertTrue(lines.get(1).endsWith("instance=one partitions=2"), lines::toString);
            assertTrue(lines.get(3).matches("jobs +0 +- +5 +5 +\\w\\S+"), lines::toString);
            assertFails("group delete g", 1, "the group has members");
            assertFails("group reset-offsets g --topic jobs --to end", 1, "the group has members");
            assertFails("consume --topic jobs --partition 0 --group g", 1, "only current members");
        }
    }

    @Test
    void shouldListDescribeAndAbortATransaction() {
        assertFails("transaction describe missing", 1, "transactionalId=missing");
        try (Producer producer =
                client.producer(ProducerConfig.builder().transactionalId("a\nb").build())) {
            producer.beginTransaction();
            producer.send("jobs", 1, null, "open".getBytes(UTF_8)).join();

            assertTrue(succeed("transaction list --open").get(0).startsWith("id=a\\nb state=Ongoing started=2"));
            assertEquals(
                    "topic=jobs partition=1",
                    succeed("transaction describe a\nb").get(1));
            assertTrue(succeed("transaction describe a\nb --json")
                    .get(0)
                    .endsWith("[{\"topic\":\"jobs\",\"partition\":1}]}"));
            succeed("transaction abort a\nb");

            assertThrows(TidemarkException.class, producer::commitTransaction);
            producer.abortTransaction();
        }
        send(11);
        assertEquals(List.of(), succeed("transaction list --open"));
        assertTrue(succeed("transaction list --json").get(0).contains("\"started\":null"));
        assertEquals(List.of("11"), succeed("consume jobs --partition 1 --from 5 --max 1 --read-committed"));
    }

    @Test
    void shouldRejectInvalidInput() {
        assertFails("group delete g", 1, "unknown group");
        assertFails("group describe g", 1, "unknown group");
        assertFails("group describe " + "g".repeat(70_000), 1, "1 to 255");
        assertFails("group reset-offsets g --to end", 1, "unknown group");
        assertFails("group reset-offsets g", 2, "either --to or --shift-by");
        assertFails("group reset-offsets g --to yesterday", 2, "to=yesterday");
        assertFails("group reset-offsets g --topic jobs --to 6", 1, "endOffset=5");
        assertFails("consume --topic missing --group g", 1, "unknown topic");
        var unknown = Map.of(new TopicPartition("jobs", 2), new OffsetAndMetadata(0));
        assertThrows(UnknownTopicException.class, () -> client.admin().alterConsumerGroupOffsets("g", unknown));
        assertEquals(List.of(), succeed("group list"));
    }

    @Test
    void shouldNotCountMarkersAndAbortedRecordsAfterTheLastRecord() {
        try (Producer shop =
                client.producer(ProducerConfig.builder().transactionalId("shop").build())) {
            shop.beginTransaction();
            shop.send("jobs", 0, null, new byte[1]).join();
            shop.abortTransaction();
        }
        succeed("group reset-offsets g --topic jobs --partition 0 --to 4");

        Await.until(() -> "the lag", () -> succeed("group describe g").get(0).endsWith(" lag=6"));
    }

    @Test
    void shouldConsumeFromATime() {
        assertEquals(
                List.of("7", "8", "9"),
                succeed("consume jobs --from 1970-01-01T01:00:07+01:00 --max 3").stream()
                        .sorted()
                        .toList());
        assertFails("consume jobs --from 1970-01-01T00:00:07Z --group g", 2, "group reset-offsets");
    }

    @Test
    void shouldListDeadLettersAndMoveThemBack() {
        try (Listener listener = client.listen(Topic.of("jobs", ValueCodec.utf8()), "g")
                .attempts(1, Duration.ZERO)
                .deadLetters("dead")
                .transactional()
                .start(message -> {
                    if (message.record().partition() == 1) {
                        throw new IllegalStateException("odd\njob");
                    }
                })) {
            Await.until(() -> "the dead letters", () -> listener.status().deadLetters() == 5);
        }
        Await.until(
                () -> "the last marker", () -> succeed("dead-letters list dead").size() == 5);
        String first = succeed("dead-letters list dead --max 1").get(0);
        assertTrue(
                first.endsWith("origin=jobs-1@0 group=g attempts=1 error=java.lang.IllegalStateException: odd\\njob"),
                first);
        assertTrue(succeed("dead-letters list dead --json").get(0).contains("\"deadLetter\":{\"topic\":\"jobs\""));

        assertFails("dead-letters resend dead --to missing", 1, "offset=0");
        assertFails("dead-letters resend jobs --to dead", 1, "not a dead letter");
        assertEquals(List.of("resent 1, deleted 0 from dead"), succeed("dead-letters resend dead --max 1 --keep"));
        assertEquals(List.of("resent 2, deleted 2 from dead"), succeed("dead-letters resend dead --max 2"));
        assertEquals(List.of("resent 3, deleted 3 from dead"), succeed("dead-letters resend dead"));
        assertEquals(List.of(), succeed("dead-letters list dead"));
        assertEquals(
                List.of("0\t1", "0\t1", "1\t3", "2\t5", "3\t7", "4\t9"),
                succeed("consume jobs --partition 1 --from 5 --max 6 --with-headers").stream()
                        .map(line -> line.replaceFirst("tidemark.origin=jobs 1 (\\d) \\d+ \\w+", "$1"))
                        .toList());
    }

    private void send(int number) {
        try (Producer producer = client.producer()) {
            producer.send(new ProducerRecord("jobs", Integer.toString(number).getBytes(UTF_8))
                            .withPartition(number % 2)
                            .withTimestamp(1000L * number))
                    .join();
        }
    }

    private void assertReset(String options, long expected) {
        succeed("group reset-offsets g " + options);
        assertEquals(
                expected,
                client.admin().listConsumerGroupOffsets("g").get(FIRST).offset(),
                options);
    }

    private void assertFails(String command, int exitCode, String message) {
        CommandRun run = CommandRun.of(arguments(command));
        assertEquals(exitCode, run.exitCode(), run.describe());
        assertTrue(run.err().contains(message), run.describe());
    }

    private List<String> succeed(String command) {
        CommandRun run = CommandRun.of(arguments(command));
        assertEquals(0, run.exitCode(), run.describe());
        return run.outLines();
    }

    private String[] arguments(String command) {
        return (command + " --brokers " + broker.address()).split(" ", -1);
    }
}
