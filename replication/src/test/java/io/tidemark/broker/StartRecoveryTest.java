package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.log.RecoveryReport;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Log recovery at startup after an unclean shutdown. */
class StartRecoveryTest {
    private static final int PARTITIONS = 12;

    @TempDir
    Path root;

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark.broker");
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

    @BeforeEach
    void listen() {
        logger.setLevel(Level.INFO);
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        logger.addAppender(lines);
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(lines);
        logger.setLevel(null);
        assertEquals(Set.of(), Leftovers.threads());
    }

    private Broker start() {
        return Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(root.resolve("data"))
                .coordination("local:" + root.resolve("coordination"))
                .segmentBytes(1 << 20)
                .recoveryThreads(3)
                .build());
    }

    private List<String> texts() {
        return List.copyOf(lines.list).stream()
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    private String text(String part) {
        List<String> found =
                texts().stream().filter(text -> text.contains(part)).toList();
        assertEquals(1, found.size(), "part=" + part + ", lines=" + texts());
        return found.get(0);
    }

    private static byte[] value(int partition) {
        return ("of partition " + partition).getBytes(StandardCharsets.UTF_8);
    }

    // R=1, twelve partitions, one corrupt after a crash: the others are recovered before the broker serves, and the
    // corrupt one is logged. A clean restart then recovers nothing.
    @Test
    void shouldRecoverItsLogsBeforeItServes() throws IOException {
        Broker killed = start();
        try (Client client = Client.connect(killed.address())) {
            client.admin().createTopic("orders", PARTITIONS, 1);
            try (var producer = client.producer()) {
                for (int i = 0; i < PARTITIONS; i++) {
                    producer.send("orders", i, null, value(i)).join();
                }
            }
        }
        killed.abort();
        Path spoiled = root.resolve("data").resolve("orders-5").resolve("00000000000000000000.log");
        Files.delete(spoiled);
        Files.createDirectory(spoiled);
        lines.list.clear();

        try (Broker broker = start();
                Client client = Client.connect(broker.address())) {
            String done = text("has recovered its logs");
            assertTrue(done.startsWith("broker 1 has recovered its logs: recovered=11, failed=1, scannedBytes="), done);
            assertTrue(texts().indexOf(done) < texts().indexOf(text("broker 1 started")), texts().toString());
            String failure = text("cannot recover the log of orders-5");
            assertTrue(failure.contains(spoiled.toString()), failure);
            Set<String> threads = lines.list.stream()
                    .filter(line -> line.getFormattedMessage().equals(failure))
                    .map(ILoggingEvent::getThreadName)
                    .collect(Collectors.toSet());
            assertTrue(threads.iterator().next().startsWith("tidemark-1-recovery"), threads.toString());
            try (var consumer = client.consumer()) {
                consumer.assign(
                        "orders",
                        IntStream.range(0, PARTITIONS).filter(i -> i != 5).toArray());
                int seen = 0;
                while (seen < PARTITIONS - 1) {
                    List<ConsumedRecord> records = consumer.poll(DEADLINE);
                    assertFalse(records.isEmpty(), "seen=" + seen);
                    for (ConsumedRecord each : records) {
                        assertArrayEquals(value(each.partition()), each.value());
                        seen++;
                    }
                }
            }
        }
    }

    // Nothing to recover after a clean stop, and no line about it.
    @Test
    void shouldLogNothingWhenThereIsNothingToRecover() {
        try (Broker broker = start();
                Client client = Client.connect(broker.address())) {
            client.admin().createTopic("orders", 2, 1);
        }
        start().close();

        assertTrue(texts().stream().noneMatch(text -> text.contains("recover")), texts().toString());
    }

    // A thousand logs in ten seconds: a line after each second but the last.
    @Test
    void shouldReportItsProgressOncePerSecondAtMost() {
        AtomicLong nowNs = new AtomicLong(7);
        StartRecovery recovery = new StartRecovery(3, nowNs::get);
        for (int i = 1; i <= 1000; i++) {
            nowNs.addAndGet(TimeUnit.MILLISECONDS.toNanos(10));
            TopicPartition partition = new TopicPartition("orders", i);
            if (i == 150) {
                recovery.failed(partition, new StorageException("file is gone"), i, 1000);
            } else {
                recovery.recovered(partition, new RecoveryReport(true, 5, 0, 0, 0), 1, i, 1000);
            }
        }

        List<String> progress =
                texts().stream().filter(text -> text.contains("done=")).toList();
        assertEquals(9, progress.size(), progress.toString());
        assertEquals(
                "broker 3 is recovering its logs: done=100, total=1000, failed=0, scannedBytes=500", progress.get(0));
        assertEquals(
                "broker 3 is recovering its logs: done=200, total=1000, failed=1, scannedBytes=995", progress.get(1));
        assertEquals(
                "broker 3 cannot recover the log of orders-150; it is left unchanged: file is gone, cause=none",
                text("orders-150"));
    }
}
