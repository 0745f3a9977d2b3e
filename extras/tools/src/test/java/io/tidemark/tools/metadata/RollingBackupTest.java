package io.tidemark.tools.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.log.TopicPartition;
import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.tools.CommandRun;
import io.tidemark.tools.Tidemark;
import io.tidemark.tools.cli.TextFiles;
import io.tidemark.tools.system.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the numbered steps of docs/operations/backup.md, with TLS for ZooKeeper. A host is a directory, and its service
 * is a broker in this JVM.
 */
@Tag("slow")
@Tag("long")
@Timeout(600)
class RollingBackupTest {
    private static final String BACKUP = "Back up without downtime";
    private static final List<String> HOSTS = List.of("h1", "h2", "h3");
    private static final Pattern STEP = Pattern.compile("(?m)^\\d\\. (.*)\n\n +```sh\n([^`]*)\n +```");
    private static final Pattern VARIABLE = Pattern.compile("(?m)^([A-Z]+)=\"?([^\"\n]*)");
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    private final Map<String, String> replacements = new HashMap<>();
    private final Map<String, String> variables = new HashMap<>();
    private final Map<String, CompletableFuture<Broker>> brokers = new HashMap<>();
    private final List<ChildProcess> jobs = new ArrayList<>();
    private final List<String> addresses = new ArrayList<>();

    @TempDir
    Path root;

    private record Step(List<String> hosts, List<String> commands) {}

    @AfterEach
    void stop() {
        jobs.forEach(ChildProcess::kill);
        brokers.values().forEach(broker -> {
            var unused = broker.thenAccept(Broker::abort);
        });
    }

    @Test
    void shouldRestoreTheStateOfTheLastCopy() throws Exception {
        install();
        HOSTS.forEach(this::start);
        brokers.values().forEach(Await::value);
        try (Client client = connect()) {
            client.admin().createTopic("orders", 1, 3);
            List<Step> steps = steps(BACKUP);
            for (String host : HOSTS) {
                change(client, "before-" + host);
                for (Step step : steps) {
                    follow(step, host);
                }
                Await.value(brokers.get(host));
            }
            change(client, "lost");
        }

        for (Step step : steps("Restore the cluster from rolling backups")) {
            for (String host : step.hosts()) {
                follow(step, host);
            }
        }

        try (Client client = connect()) {
            assertEquals(
                    3, client.admin().listConsumerGroupOffsets("g").get(ORDERS).offset());
            change(client, "restored");
        }
        assertEquals(List.of("before-h1", "before-h2", "before-h3", "restored"), ask("consume orders --max 4"));
        List<String> topics = ask("topic list");
        assertTrue(topics.contains("before-h3") && !topics.contains("lost"), topics::toString);
    }

    /** Creates a topic, stores a record and commits its offset, so that each copy differs from the previous one. */
    private static void change(Client client, String name) {
        client.admin().createTopic(name, 1, 3);
        try (Producer producer = client.producer()) {
            long offset =
                    producer.send("orders", null, name.getBytes(UTF_8)).join().offset();
            client.admin().alterConsumerGroupOffsets("g", Map.of(ORDERS, new OffsetAndMetadata(offset + 1)));
        }
    }

    private void install() throws IOException {
        VARIABLE.matcher(text(BACKUP)).results().forEach(found -> variables.put("$" + found.group(1), found.group(2)));
        HOSTS.forEach(host -> replacements.put(host + ":2181", "127.0.0.1:" + Ports.findFree(3)));
        replacements.put("scp ", "cp ");
        replacements.put("h3:/", root + "/h3/");
        replacements.put("chown -R tidemark", "chown -R $(id -u)");
        replacements.put("admin.properties", root + "/admin.properties");
        DevelopmentCa ca = DevelopmentCa.create(root.resolve("ca"));
        for (String host : HOSTS) {
            int port = Ports.findFree(1);
            addresses.add("127.0.0.1:" + port);
            Files.createDirectories(config(host).getParent());
            Files.write(
                    config(host),
                    List.of(
                            "broker.id=" + host.substring(1),
                            "host=127.0.0.1",
                            "port=" + port,
                            "lanes=1",
                            "segment.bytes=4MiB",
                            expand("data.directory $DATA", host),
                            expand("coordination=$ZK", host),
                            "coordination.tls.key.file=" + ca.issue(host),
                            "coordination.tls.trust.file=" + ca.trustStore()));
        }
        Files.writeString(root.resolve("admin.properties"), "bootstrap.servers=" + String.join(",", addresses));
    }

    private static String text(String heading) throws IOException {
        return BackupGuideTest.section("backup.md", heading).collect(Collectors.joining("\n"));
    }

    private static List<Step> steps(String heading) throws IOException {
        return STEP.matcher(text(heading))
                .results()
                .map(step -> new Step(
                        hostsOf(step.group(1)),
                        step.group(2).lines().map(String::strip).toList()))
                .toList();
    }

    private static List<String> hostsOf(String sentence) {
        List<String> named = Pattern.compile("`(h\\d)`")
                .matcher(sentence)
                .results()
                .map(host -> host.group(1))
                .toList();
        return named.isEmpty() ? List.of("operator") : named;
    }

    /** Inserts the page's variables, and moves every absolute path into the host's directory. */
    private String expand(String command, String host) {
        String line = command.replace("$NAME", host);
        for (var variable : variables.entrySet()) {
            line = line.replace(variable.getKey(), variable.getValue());
        }
        line = line.replace(" /", " " + root.resolve(host) + "/");
        for (var replacement : replacements.entrySet()) {
            line = line.replace(replacement.getKey(), replacement.getValue());
        }
        return line;
    }

    private void follow(Step step, String host) throws Exception {
        for (String command : step.commands()) {
            String line = expand(command, host);
            if (line.equals("systemctl start tidemark")) {
                start(host);
            } else if (line.equals("systemctl stop tidemark")) {
                Await.value(brokers.remove(host)).close();
            } else if (line.startsWith("until tidemark ")) {
                String[] check = arguments(line);
                Await.until(
                        () -> CommandRun.of(check).describe(),
                        () -> CommandRun.of(check).exitCode() == 0);
            } else if (line.endsWith(" &")) {
                jobs.add(ChildProcess.start(new ChildProcess.Command(
                        "member", Tidemark.class, List.of(), List.of(arguments(line)), root.resolve("member.log"))));
                jobs.get(0).awaitLine("ready member=", Await.DEADLINE);
            } else if (line.startsWith("kill ")) {
                jobs.get(0).terminate();
                assertTrue(jobs.get(0).awaitEnd(Await.DEADLINE));
            } else if (line.startsWith("tidemark ")) {
                run(line);
            } else {
                Process shell = new ProcessBuilder("bash", "-uc", line)
                        .directory(root.toFile())
                        .redirectErrorStream(true)
                        .start();
                String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
                assertEquals(0, shell.waitFor(), line + ": " + output);
            }
        }
    }

    private static String[] arguments(String line) {
        return line.replaceAll("^(until )?tidemark |(; do .*| &)$", "").split(" ", -1);
    }

    private static List<String> run(String line) {
        CommandRun run = CommandRun.of(arguments(line));
        assertEquals(0, run.exitCode(), line + ": " + run.describe());
        return run.outLines();
    }

    private List<String> ask(String command) {
        return run(command + " --brokers " + String.join(",", addresses));
    }

    private Client connect() {
        return Client.connect(String.join(",", addresses));
    }

    private Path config(String host) {
        return root.resolve(host).resolve("etc/tidemark/broker.properties");
    }

    private void start(String host) {
        BrokerConfig config = BrokerConfig.from(TextFiles.properties(config(host), "--config"));
        brokers.put(host, CompletableFuture.supplyAsync(() -> Broker.start(config), task -> new Thread(task).start()));
    }
}
