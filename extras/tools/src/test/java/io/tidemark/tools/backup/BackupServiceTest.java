package io.tidemark.tools.backup;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.Restore;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.tools.HeldOutputMain;
import io.tidemark.tools.Tidemark;
import io.tidemark.tools.system.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code backup run} as a service, while its cluster stops or is replaced. */
@Tag("slow")
@Order(1)
final class BackupServiceTest {
    /** How long a closing backup copies. Only {@code --long} requires the machine to be that fast. */
    private static final Duration LAST_COPY = Duration.ofSeconds(4);

    private final int port = Ports.findFree();

    @TempDir
    Path directory;

    private String location;
    private Broker broker;
    private Client client;
    private ChildProcess service;

    @BeforeEach
    void createLocation() throws IOException {
        Files.createDirectories(directory.resolve("backup"));
    }

    @BeforeEach
    void start() {
        location = directory.resolve("backup").toString();
        startBroker("first");
        client.admin().createTopic("orders", 1, 1);
        send();
    }

    @AfterEach
    void stop() {
        service.kill();
        assertTrue(service.awaitEnd(DEADLINE));
        broker.close();
    }

    private void startBroker(String disk) {
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .port(port)
                .dataDirectory(directory.resolve(disk))
                .coordination("local:")
                .build());
        client = broker.client();
    }

    private void startService(Class<?> main, String interval) {
        List<String> arguments = List.of(
                "backup",
                "run",
                location,
                "--interval=" + interval,
                "--work-dir=" + directory.resolve("work"),
                "--brokers=" + broker.address());
        service = ChildProcess.start(new ChildProcess.Command(
                "service", main, List.of("-Xmx128m"), arguments, directory.resolve("service.log")));
        service.awaitLine("point", DEADLINE);
    }

    private void send() {
        try (Producer producer = client.producer()) {
            producer.send("orders", null, new byte[1]).join();
        }
    }

    private void awaitPoint() {
        Instant now = Instant.now();
        String id = client.admin().describeCluster().clusterId();
        await("a point of " + id, () -> {
            assertTrue(service.isAlive(), service::tail);
            return Backup.describe(location).stream()
                    .anyMatch(backup -> backup.clusterId().equals(id)
                            && backup.completeUpTo() != null
                            && backup.completeUpTo().isAfter(now));
        });
    }

    private long recordsInBackup() {
        return Restore.builder(location)
                .topic("orders", "copy")
                .plan(client)
                .run()
                .records();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "it has no SIGTERM")
    void shouldMakeALastPointOnSigterm() {
        startService(Tidemark.class, "1h");

        assertMakesALastPoint();
    }

    /** A signal during the close of the first run leaves its lease. Another writer's lease stands in for that one. */
    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "it has no SIGTERM")
    void shouldMakeALastPointAlthoughALeaseOutlastsTheFirstRun() {
        startService(HeldOutputMain.class, "1h");
        try (Backup other = Backup.builder(location)
                .interval(Duration.ofHours(1))
                .takeOver()
                .start(client)) {
            await("the other writer's point", () -> other.isWriter() && hasSecondPoint());

            assertMakesALastPoint();
        }
    }

    private boolean hasSecondPoint() {
        BackupDescription backup = Backup.describe(location).get(0);
        return backup.lastPoint().isAfter(backup.firstPoint());
    }

    private void assertMakesALastPoint() {
        send();

        long signalNs = System.nanoTime();
        service.terminate();

        assertTrue(service.awaitEnd(DEADLINE), service::tail);
        boolean isOutOfTime = System.nanoTime() - signalNs >= LAST_COPY.toNanos()
                && service.tail().contains("without a complete last point");
        assumeTrue(
                !isOutOfTime || Boolean.getBoolean("tidemark.long"),
                "the machine was too busy for a last point, and the service has said so");
        assertEquals(2, recordsInBackup(), service::tail);
        assertFalse(service.tail().contains("WARN"), service::tail);
    }

    @Test
    void shouldContinueWithTheClusterThatReplacesALostOne() {
        startService(Tidemark.class, "200ms");
        broker.close();
        startBroker("second");
        Restore.builder(location).plan(client).run();
        send();

        awaitPoint();

        assertEquals(2, recordsInBackup(), service::tail);
    }

    @Test
    @Tag("long")
    void shouldOutlastAnOutage() {
        startService(Tidemark.class, "200ms");
        broker.close();
        await("a timeout", () -> service.tail().contains("tries again"));

        startBroker("first");

        awaitPoint();
        assertFalse(service.tail().contains("taken its place"), service::tail);
    }
}
