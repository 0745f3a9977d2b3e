package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The log lines of three real brokers when one of them restarts or crashes. */
@Tag("slow")
class BrokerLogLinesTest {
    private static final int PARTITIONS = 40;

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark");
    private final List<String> lines = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            lines.add(event.getLevel() + " " + event.getFormattedMessage());
        }
    };
    private Cluster cluster;

    @BeforeEach
    void start(@TempDir Path root) {
        cluster = new Cluster(root);
        cluster.closeTimeout(Duration.ofMinutes(1));
        cluster.startAll(3);
        appender.start();
        logger.addAppender(appender);
        logger.setAdditive(false);
        logger.setLevel(Level.INFO);
    }

    @AfterEach
    void stop() {
        logger.setLevel(null);
        logger.setAdditive(true);
        logger.detachAppender(appender);
        cluster.close();
    }

    @Test
    void shouldSummarizeACleanRestartWithoutWarnings() {
        create(
                2,
                IntStream.range(0, PARTITIONS)
                        .mapToObj(i -> i % 2 == 0 ? List.of(1, 2, 3) : List.of(3, 1, 2))
                        .toList());

        cluster.close(3);
        cluster.start(3);
        Cluster.await(
                "full ISRs",
                () -> cluster.states("orders").values().stream()
                        .allMatch(state -> state.isr().size() == 3));

        awaitLine("INFO Broker 3 left the cluster: it shut down cleanly");
        awaitLine("INFO Shrinking ISR of orders-", " from [1,2,3] to [1,2] (and ", ": broker 3 is shutting down");
        awaitLine("INFO Moving leadership of orders-", " from broker 3 to ", ": broker 3 is shutting down");
        awaitLine("INFO Expanding ISR of orders-", " from [1,2] to [1,2,3] ", ": broker 3 has caught up");
        assertEquals(
                List.of(),
                lines.stream()
                        .filter(line -> !line.startsWith("INFO") || line.contains("is down"))
                        .toList());
        assertTrue(lines.stream().filter(line -> line.contains("orders-")).count() < PARTITIONS / 2, lines::toString);
    }

    @Test
    void shouldWarnOfACrashAndOfFallingBelowMinIsr() {
        create(3, List.of(List.of(1, 2, 3)));
        try (Client client = Client.connect(cluster.addresses());
                var producer = client.producer()) {
            producer.send("orders", 0, null, new byte[1]).join();
        }

        cluster.abort(3);

        awaitLine("WARN Shrinking ISR of orders-0 from [1,2,3] to [1,2]: broker 3 is unreachable; below min ISR 3");
        awaitLine("WARN Broker 3 is down");
        cluster.start(3);
        awaitLine("INFO Expanding ISR of orders-0 from [1,2] to [1,2,3]: broker 3 has caught up; min ISR is restored");
        assertEquals(
                List.of(),
                lines.stream().filter(line -> line.startsWith("ERROR")).toList());
    }

    @Test
    @Tag("slow")
    void shouldWarnOnceOfPartitionsWithoutALeader() {
        create(1, List.of(List.of(3), List.of(3), List.of(3)));

        cluster.close(3);
        awaitLine("WARN No leader for orders-", "(and 2 more: ", "waiting for brokers [3]");
        cluster.start(3);
        awaitLine("INFO Restored a leader for orders-");

        assertEquals(
                1, lines.stream().filter(line -> line.contains("No leader for")).count(), lines::toString);
    }

    private void create(int minIsr, List<List<Integer>> assignment) {
        try (Client client = Client.connect(cluster.addresses())) {
            client.admin()
                    .createTopic(NewTopic.builder("orders")
                            .assignment(assignment)
                            .minIsr(minIsr)
                            .build());
            cluster.awaitSettled("orders");
        }
    }

    private void awaitLine(String... parts) {
        List<String> expected = List.of(parts);
        Cluster.await(
                "a line with " + expected,
                () -> lines.stream().anyMatch(line -> expected.stream().allMatch(line::contains)));
    }
}
