package io.tidemark.tools.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.log.TopicPartition;
import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.testing.NeedsEtcd;
import io.tidemark.testing.OptionalProgram;
import io.tidemark.tools.CommandRun;
import io.tidemark.tools.Tidemark;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.system.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs the numbered steps of docs/operations/data-copies.md, with TLS for the embedded ZooKeeper. A host is a
 * directory, and its service is a broker process.
 */
@Tag("slow")
@Tag("long")
@Timeout(600)
class RollingBackupTest {
    private static final String BACKUP = "Rolling copies of the data directories";
    private static final String RESTORE = "Restore the cluster from rolling copies";
    private static final String EXTERNAL = "With an external store";
    private static final int RECORDS = 500;
    private static final List<String> HOSTS = List.of("h1", "h2", "h3");
    private static final Pattern STEP = Pattern.compile("(?m)^\\d\\. (.*)\n\n +```sh\n([^`]*)\n +```");
    private static final Pattern VARIABLE = Pattern.compile("(?m)^([A-Z]+)=\"?([^\"\n]*)");
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    private final Map<String, String> replacements = new HashMap<>();
    private final Map<String, String> variables = new HashMap<>();
    private final Map<String, ChildProcess> brokers = new HashMap<>();
    private final List<ChildProcess> jobs = new ArrayList<>();
    private final List<String> addresses = new ArrayList<>();
    private int starts;

    @TempDir
    Path root;

    private record Step(List<String> hosts, List<String> commands) {}

    @AfterEach
    void stop() {
        jobs.forEach(ChildProcess::kill);
        brokers.values().forEach(ChildProcess::kill);
    }

    @Test
    void shouldRestoreTheStateOfTheLastCopy() throws Exception {
        install("$ZK");
        backUpOneAtATime();
        List<Step> steps = steps(RESTORE);

        follow(steps.subList(0, steps.size() - 1));

        assertRestored();
    }

    @ParameterizedTest
    @EnumSource
    void shouldRestoreTheStateOfTheLastCopyIntoAnExternalStore(Ensemble.Backend backend) throws Exception {
        try (Launcher launcher = Launcher.of(root.resolve("store"), Tidemark.class, "-Dzookeeper.preAllocSize=64")) {
            installWith(backend, launcher);
            backUpOneAtATime();

            follow(steps(RESTORE).subList(0, 1));
            follow(steps(EXTERNAL));

            assertRestored();
        }
    }

    @Test
    @NeedsEtcd
    void shouldRestoreAStoppedClusterIntoAnExternalStoreWithoutConsent() throws Exception {
        try (Launcher launcher = Launcher.of(root.resolve("store"), Tidemark.class)) {
            installWith(Ensemble.Backend.ETCD, launcher);
            replacements.put("--lost-broker 1,2 --accept-data-loss ", "");
            startCluster();
            change("kept");
            for (String command : steps(BACKUP).get(1).commands()) {
                follow(List.of(new Step(HOSTS, List.of(command))));
            }
            awaitHealth();
            change("lost");

            follow(steps(RESTORE).subList(0, 1));
            follow(steps(EXTERNAL));

            awaitHealth();
            change("restored");
            assertEquals(records("kept", "restored"), ask("consume orders --max " + 2 * RECORDS));
        }
    }

    private void startCluster() throws Exception {
        HOSTS.forEach(this::start);
        brokers.values().forEach(broker -> broker.awaitLine("ready broker=", Await.DEADLINE));
        try (Client client = connect()) {
            client.admin().createTopic("orders", 1, 3);
        }
    }

    /** The topic {@code single} has a partition that is newer than the copy of its only broker. */
    private void backUpOneAtATime() throws Exception {
        startCluster();
        for (String host : HOSTS) {
            change("before-" + host);
            if (host.equals("h3")) {
                try (Client client = connect()) {
                    client.admin()
                            .createTopic(NewTopic.builder("single")
                                    .assignment(List.of(List.of(3), List.of(1)))
                                    .build());
                }
            }
            for (Step step : steps(BACKUP)) {
                follow(step, host);
            }
            brokers.get(host).awaitLine("ready broker=", Await.DEADLINE);
        }
        change("lost");
    }

    private void assertRestored() throws Exception {
        String[] election =
                arguments("topic elect-unclean single --accept-loss --brokers " + String.join(",", addresses));
        Await.until(
                () -> CommandRun.of(election).describe(),
                () -> CommandRun.of(election).exitCode() == 0);
        awaitHealth();
        try (Client client = connect()) {
            assertEquals(
                    3 * RECORDS,
                    client.admin().listConsumerGroupOffsets("g").get(ORDERS).offset());
        }
        change("restored");
        assertEquals(
                records("before-h1", "before-h2", "before-h3", "restored"), ask("consume orders --max " + 4 * RECORDS));
        List<String> topics = ask("topic list");
        assertTrue(topics.contains("before-h3") && !topics.contains("lost"), topics::toString);
    }

    private void awaitHealth() throws Exception {
        List<Step> steps = steps(RESTORE);
        follow(steps.subList(steps.size() - 1, steps.size()));
    }

    /** Creates a topic, stores records and commits their offset, so that each copy differs from the previous one. */
    private void change(String name) {
        try (Client client = connect();
                Producer producer = client.producer()) {
            client.admin().createTopic(name, 1, 3);
            var sent = records(name).stream()
                    .map(value -> producer.send("orders", null, value.getBytes(UTF_8)))
                    .toList();
            long end = sent.stream()
                    .mapToLong(result -> result.join().offset() + 1)
                    .reduce(0, Math::max);
            client.admin().alterConsumerGroupOffsets("g", Map.of(ORDERS, new OffsetAndMetadata(end)));
        }
    }

    private static List<String> records(String... changes) {
        return Stream.of(changes)
                .flatMap(name -> IntStream.range(0, RECORDS).mapToObj(i -> name + "-" + i))
                .toList();
    }

    private void installWith(Ensemble.Backend backend, Launcher launcher) throws IOException {
        if (backend == Ensemble.Backend.POSTGRESQL) {
            OptionalProgram.require(
                    LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        }
        String uri = new Ensemble(backend, launcher, 1).start().uri();
        variables.put("$NEW", uri.replaceFirst("/tidemark(\\?|$)", "/restored$1"));
        install(uri);
    }

    private void install(String coordination) throws IOException {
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
            List<String> lines = new ArrayList<>(List.of(
                    "broker.id=" + host.substring(1),
                    "host=127.0.0.1",
                    "port=" + port,
                    "lanes=1",
                    "segment.bytes=4MiB",
                    expand("data.directory $DATA", host),
                    expand("coordination=" + coordination, host)));
            if (coordination.equals("$ZK")) {
                lines.add("coordination.tls.key.file=" + ca.issue(host));
                lines.add("coordination.tls.trust.file=" + ca.trustStore());
            }
            Files.write(config(host), lines);
        }
        Files.writeString(root.resolve("admin.properties"), "bootstrap.servers=" + String.join(",", addresses));
    }

    private static String text(String heading) throws IOException {
        return BackupGuideTest.section("data-copies.md", heading).collect(Collectors.joining("\n"));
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

    private void follow(List<Step> steps) throws Exception {
        for (Step step : steps) {
            for (String host : step.hosts()) {
                follow(step, host);
            }
        }
    }

    private void follow(Step step, String host) throws Exception {
        for (String command : step.commands()) {
            String line = expand(command, host);
            if (line.equals("systemctl start tidemark")) {
                start(host);
            } else if (line.equals("systemctl stop tidemark")) {
                ChildProcess broker = brokers.remove(host);
                broker.terminate();
                assertTrue(broker.awaitEnd(Await.DEADLINE), broker::tail);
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
        List<String> arguments = List.of("broker", "--config", config(host).toString(), "--exit-with-parent");
        Path log = root.resolve(host + "-" + starts++ + ".log");
        brokers.put(
                host,
                ChildProcess.start(
                        new ChildProcess.Command(host, Tidemark.class, List.of("-Xmx128m"), arguments, log)));
    }
}
