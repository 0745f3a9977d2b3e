package io.tidemark.tools.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.statemachine.Codec;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import io.tidemark.tools.CommandRun;
import io.tidemark.tools.Tidemark;
import io.tidemark.tools.system.ChildProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of docs/operations/backup.md for a service with one embedded broker. */
@Tag("slow")
@Order(1)
class RestoreGuideTest {
    private static final String DATA = "/var/lib/orders/tidemark";
    private static final Topic<String> INVOICES = Topic.of("invoices", ValueCodec.utf8());
    private static final Codec<Integer> NUMBER =
            Codec.of(number -> new byte[] {number.byteValue()}, bytes -> (int) bytes[0]);

    private final Map<String, String> replacements = new HashMap<>();
    private ChildProcess job;

    @TempDir
    Path root;

    private static final class Sum implements StateMachine<Integer, Integer> {
        private int sum;

        @Override
        public Integer apply(long offset, long timeMs, Integer amount) {
            sum += amount;
            return sum;
        }

        @Override
        public Snapshot snapshot() {
            int copy = sum;
            return out -> out.write(copy);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            sum = in.read();
        }
    }

    @AfterEach
    void stop() {
        if (job != null) {
            job.kill();
        }
    }

    @Test
    void shouldRestoreADeletedTopicAndAnEarlierPoint() throws IOException {
        try (Broker broker = start();
                Client client = broker.client()) {
            send(client, "pears");
            follow("Turn it on");
            replacements.put("2026-03-01T11:59:00Z", Instant.now().toString());
            send(client, "plums");
            follow("Turn it on");
            follow("Watch it");
            int port = Ports.findFree(1);
            replacements.put("drill", root.resolve("drill").toString());
            replacements.put("19092", Integer.toString(port));
            replacements.put("127.0.0.1:19092", "127.0.0.1:" + port);
            follow("Try a restore");
            client.admin().deleteTopic("invoices");

            follow("Restore a deleted topic");
            follow("Restore an earlier point");

            assertEquals(List.of("pears", "plums"), run("tidemark consume invoices --max 2 $ADMIN"));
            assertEquals(List.of("pears"), run("tidemark consume invoices.before --max 1 $ADMIN"));
            try (Producer producer = client.producer()) {
                assertEquals(
                        1,
                        Await.value(producer.send("invoices.before", null, new byte[1]))
                                .offset());
            }
        }
    }

    @Test
    void shouldContinueAServiceWhoseDirectoryIsLost() throws IOException {
        try (Broker broker = start();
                Client client = broker.client();
                Replicated<Integer, Integer> machine = machine(broker)) {
            send(client, "pears");
            assertEquals("0 pears", firstHandled(client));
            send(client, "plums");
            // The second snapshot trims the commands.
            for (int amount : List.of(1, 2)) {
                Await.value(machine.submit(amount));
                Await.value(machine.snapshot());
            }
            Await.value(machine.submit(4));
            follow("Turn it on");
        }
        Files.move(Path.of(root + DATA), root.resolve("lost"));
        int port = Ports.findFree(1);
        replacements.put("9092", Integer.toString(port));
        replacements.put("127.0.0.1:9092", "127.0.0.1:" + port);

        follow("Restore a service with embedded brokers");

        try (Broker broker = start();
                Client client = broker.client();
                Replicated<Integer, Integer> machine = machine(broker)) {
            assertEquals("1 plums", firstHandled(client));
            assertEquals(15, Await.value(machine.submit(8)));
        }
    }

    private Broker start() {
        Broker broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(Path.of(root + DATA))
                .coordination("local:")
                .lanes(1)
                .build());
        replacements.put("$ADMIN", "--brokers=" + broker.address());
        return broker;
    }

    private static Replicated<Integer, Integer> machine(Broker broker) {
        return Replicated.builder("sum", broker).start(new Sum(), NUMBER, NUMBER);
    }

    private static void send(Client client, String value) {
        client.admin()
                .createTopic(
                        NewTopic.builder("invoices").partitions(1).ifNotExists().build());
        try (Producer producer = client.producer()) {
            Await.value(producer.send(INVOICES, "customer-7", value));
        }
    }

    /** Runs the listener until it has handled a record. Its close commits the offset. */
    private static String firstHandled(Client client) {
        List<String> handled = new CopyOnWriteArrayList<>();
        Listener listener = client.listen(INVOICES, "billing")
                .start(message -> handled.add(message.record().offset() + " " + message.value()));
        try (listener) {
            Await.until(() -> "a record", () -> !handled.isEmpty());
        }
        return handled.get(0);
    }

    private void follow(String heading) throws IOException {
        List<String> commands = BackupGuideTest.section("backup.md", heading)
                .filter(line -> line.startsWith("tidemark ") || line.startsWith("mkdir ") || line.startsWith("kill "))
                .toList();
        assertFalse(commands.isEmpty(), heading);
        for (String command : commands) {
            if (command.endsWith(" &")) {
                job = ChildProcess.start(new ChildProcess.Command(
                        "broker", Tidemark.class, List.of("-Xmx128m"), arguments(command), root.resolve("broker.log")));
                job.awaitLine("ready broker=", Await.DEADLINE);
            } else if (command.startsWith("mkdir ")) {
                Files.createDirectories(Path.of(arguments(command).get(1)));
            } else if (command.startsWith("kill ")) {
                job.terminate();
                assertTrue(job.awaitEnd(Await.DEADLINE), job::tail);
            } else {
                run(command);
            }
        }
    }

    private List<String> run(String command) {
        CommandRun run = CommandRun.of(arguments(command).toArray(String[]::new));
        assertEquals(0, run.exitCode(), command + ": " + run.describe());
        return run.outLines();
    }

    private List<String> arguments(String command) {
        return Stream.of(command.replace(" &", "").split(" "))
                .skip(1)
                .map(word -> word.startsWith("/") ? root + word : replacements.getOrDefault(word, word))
                .toList();
    }
}
