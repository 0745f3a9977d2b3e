package io.tidemark.tools.soak;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static io.tidemark.tools.soak.ListenerHost.AT_LEAST_ONCE;
import static io.tidemark.tools.soak.ListenerHost.EXACTLY_ONCE;
import static io.tidemark.tools.soak.ListenerHost.INPUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.Producer;
import io.tidemark.client.internal.admin.ClientAdmin;
import io.tidemark.client.internal.admin.GroupDetails;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.tools.system.ChildProcess;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades three instances of a {@link ListenerHost} under load, restarts them, and rolls them back. */
@Tag("long")
@Tag("slow")
@Timeout(1800)
class ListenerUpgradeTest {
    private static final List<String> GROUPS = List.of(AT_LEAST_ONCE, EXACTLY_ONCE);
    private static final int PARTITIONS = 6;

    private final Map<Integer, Integer> ports = Ports.forBrokers(FaultPlan.NODES);
    private final Map<Integer, ChildProcess> hosts = new HashMap<>();
    private final Network network = new Network();
    private final EmbeddedMembers members = new EmbeddedMembers(network);
    private final ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
    private final AtomicLong sentPerPartition = new AtomicLong();
    private int starts;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @AfterEach
    void stop() {
        load.shutdownNow();
        hosts.values().forEach(ChildProcess::kill);
        network.close();
    }

    @Test
    void shouldSkipNoRecordInAnUpgradeAndARollback() throws Exception {
        List<String> current = List.of();
        List<String> previous = List.of(
                "-cp",
                PreviousRelease.jar()
                        + File.pathSeparator
                        + Path.of("target/test-classes").toAbsolutePath());
        ports.keySet().forEach(id -> start(id, previous));
        hosts.values().forEach(host -> host.awaitLine(ListenerHost.STARTED, DEADLINE));
        String addresses =
                ports.values().stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
        try (Client client = Client.connect(addresses)) {
            startLoad(client);
            awaitRecovery(client);
            ports.keySet().forEach(id -> replace(client, id, current));
            ports.keySet().forEach(id -> replace(client, id, current));
            int coordinator = client.admin().describeConsumerGroup(EXACTLY_ONCE).coordinator();
            hosts.get(coordinator).kill();
            // The killed coordinator returns first.
            List<Integer> order = new ArrayList<>();
            hosts.keySet().forEach(id -> order.add(id == coordinator ? 0 : order.size(), id));
            order.forEach(id -> replace(client, id, previous));

            load.shutdown();
            assertTrue(load.awaitTermination(DEADLINE.toSeconds(), TimeUnit.SECONDS));
            awaitRecovery(client);
            assertEquals(0, countRepeats(client, EXACTLY_ONCE));
            System.out.println("listener upgrade: records=" + PARTITIONS * sentPerPartition.get() + " repeated="
                    + countRepeats(client, AT_LEAST_ONCE));
        }
    }

    private void startLoad(Client client) {
        await("all brokers", () -> client.admin().describeCluster().brokers().size() == FaultPlan.NODES);
        GROUPS.forEach(output -> client.admin().createTopic(output, PARTITIONS, FaultPlan.NODES));
        client.admin().createTopic(INPUT.name(), PARTITIONS, FaultPlan.NODES);
        Producer producer = client.producer();
        Runnable round = () -> {
            String number = Long.toString(sentPerPartition.getAndIncrement());
            for (int partition = 0; partition < PARTITIONS; partition++) {
                // A failed send shows as a missing number.
                var unused = producer.send(INPUT.record("key", number).withPartition(partition));
            }
        };
        var unused = load.scheduleWithFixedDelay(round, 0, 20, TimeUnit.MILLISECONDS);
        await("the groups", () -> client.admin().listConsumerGroups().containsAll(GROUPS));
    }

    private void start(int id, List<String> release) {
        List<String> options = new ArrayList<>(List.of("-XX:TieredStopAtLevel=1", "-Xmx128m"));
        options.addAll(release);
        List<String> arguments = List.of(
                "" + id, "" + ports.get(id), directory.resolve("data" + id).toString(), members.configuredUri(id));
        Path log = directory.resolve("start" + ++starts + "-host" + id + ".log");
        hosts.put(
                id,
                ChildProcess.start(
                        new ChildProcess.Command("host " + id, ListenerHost.class, options, arguments, log)));
    }

    private void replace(Client client, int id, List<String> release) {
        hosts.get(id).terminate();
        assertTrue(hosts.get(id).awaitEnd(DEADLINE), hosts.get(id)::tail);
        start(id, release);
        hosts.get(id).awaitLine(ListenerHost.STARTED, DEADLINE);
        awaitRecovery(client);
    }

    private void awaitRecovery(Client client) {
        ClientAdmin admin = (ClientAdmin) client.admin();
        await(
                "all replicas in sync",
                () -> List.of(admin.describeTopics(), admin.describeInternalTopics()).stream()
                        .flatMap(List::stream)
                        .flatMap(topic -> topic.partitions().stream())
                        .allMatch(partition -> partition.isr().size() == FaultPlan.NODES));
        long sent = sentPerPartition.get();
        for (String id : GROUPS) {
            await("the stable incremental group " + id, () -> {
                GroupDetails details = admin.describeGroupDetails(id);
                var group = details.description();
                return details.isIncremental()
                        && group.state().equals("Stable")
                        && group.members().size() == FaultPlan.NODES
                        && group.offsets().values().stream()
                                        .filter(at -> at.offset() >= sent)
                                        .count()
                                == PARTITIONS;
            });
        }
    }

    /** Fails if a number is missing, or comes before its predecessor. */
    private long countRepeats(Client client, String output) {
        long[] next = new long[PARTITIONS];
        AtomicLong copies = new AtomicLong();
        try (Consumer consumer = client.consumer(ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .build())) {
            consumer.assign(output);
            await("all copies in " + output, () -> {
                for (ConsumedRecord record : consumer.poll(Duration.ofMillis(100))) {
                    long number = Long.parseLong(new String(record.value(), UTF_8));
                    assertTrue(number <= next[record.partition()], () -> "a number is missing before " + record);
                    next[record.partition()] = Math.max(next[record.partition()], number + 1);
                    copies.incrementAndGet();
                }
                return Arrays.stream(next).allMatch(count -> count == sentPerPartition.get());
            });
        }
        return copies.get() - PARTITIONS * sentPerPartition.get();
    }
}
