package io.tidemark.micrometer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.metrics.Metric;
import io.tidemark.testing.TestDeadline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TidemarkMetricsTest {
    @TempDir
    Path root;

    @Test
    void shouldPublishABrokerAndAClientToPrometheus() {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        registry.throwExceptionOnRegistrationFailure();
        try (Broker broker = start();
                Client client = broker.client();
                TidemarkMetrics ofBroker = TidemarkMetrics.of(broker);
                TidemarkMetrics ofClient = TidemarkMetrics.of(client, "billing")) {
            ofBroker.bindTo(registry);
            client.admin().createTopic("t", 1, 1);
            client.producer().send("t", null, new byte[10]).join();
            ofBroker.refresh();
            ofClient.bindTo(registry);

            String text = registry.scrape();
            for (String line : List.of(
                    "tidemark_topic_bytes_in_total{broker='1',topic='t'} 78.0",
                    "tidemark_partitions_led{broker='1'} 1.0",
                    "tidemark_commit_latency_seconds_count{broker='1'} 1",
                    "tidemark_commit_latency_buckets_total{broker='1',le='60'} 1.0",
                    "tidemark_commit_latency_buckets_total{broker='1',le='+Inf'} 1.0",
                    "tidemark_producer_records_sent_total{client='billing'} 1.0")) {
                assertTrue(text.contains(line.replace('\'', '"') + "\n"), line + " in " + text);
            }
        }
        assertEquals(List.of(), registry.getMeters());
        await(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().equals("tidemark-micrometer")));
    }

    @Test
    void shouldShowThatARestoredBackupDoesNotUpload() throws InterruptedException {
        LogConfig config =
                LogConfig.builder().remote(root.resolve("archive").toString()).build();
        try (Log log = Log.openShared(root.resolve("log"), config)) {
            log.append(new byte[1]);
            log.upload(TestDeadline.DEADLINE);
            log.backup(root.resolve("backup"));
            assertEquals(List.of(1.0, 0.0, 0.0), archiveGauges(log));
        }
        try (Log log = Log.open(root.resolve("backup"))) {
            log.append(new byte[1]);
            assertEquals(List.of(0.0, 1.0, 1.0), archiveGauges(log));
        }
        try (Log log = Log.open(root.resolve("plain"))) {
            assertThrows(IllegalStateException.class, () -> TidemarkMetrics.ofArchive(log, "plain"));
        }
    }

    private static List<Double> archiveGauges(Log log) {
        MeterRegistry registry = new SimpleMeterRegistry();
        try (TidemarkMetrics binder = TidemarkMetrics.ofArchive(log, "orders")) {
            binder.bindTo(registry);
            return Stream.of("healthy", "fenced", "lag.offsets")
                    .map(name -> registry.get("tidemark.archive." + name)
                            .tag("log", "orders")
                            .gauge()
                            .value())
                    .toList();
        }
    }

    @Test
    void shouldFollowTopicsInTheBackground() {
        MeterRegistry registry = new SimpleMeterRegistry();
        try (Broker broker = start();
                Client client = broker.client();
                TidemarkMetrics binder = new TidemarkMetrics(broker::metrics, Tags.empty(), Duration.ofMillis(20))) {
            binder.bindTo(registry);
            client.admin().createTopic("t", 3, 1);
            await(() ->
                    registry.find("tidemark.partition.high.watermark").gauges().size() == 3);
            client.admin().deleteTopic("t");
            await(() -> registry.getMeters().stream()
                    .allMatch(meter -> meter.getId().getTag("topic") == null));
        }
    }

    @Test
    void shouldReplaceACounterThatRestartsAndRejectUseAfterClose() {
        AtomicLong value = new AtomicLong(5);
        MeterRegistry registry = new SimpleMeterRegistry();
        TidemarkMetrics binder = new TidemarkMetrics(
                () -> List.of(new Metric("c", "help", Metric.Type.COUNTER, Map.of(), value.get(), null)),
                Tags.empty(),
                Duration.ofDays(1));
        try (binder) {
            binder.bindTo(registry);
            FunctionCounter before = registry.get("tidemark.c").functionCounter();
            value.set(2);
            binder.refresh();

            assertNotSame(before, registry.get("tidemark.c").functionCounter());
            assertEquals(2, registry.get("tidemark.c").functionCounter().count());
        }
        assertThrows(IllegalStateException.class, () -> binder.bindTo(registry));
    }

    @Test
    void shouldLimitTheMetersOfEachNameAndCountTheRest() {
        MeterRegistry registry = new SimpleMeterRegistry();
        List<Metric> snapshot = IntStream.rangeClosed(0, 10)
                .mapToObj(i -> new Metric(i < 10 ? "many" : "one", "", Metric.Type.GAUGE, Map.of("i", "" + i), i, null))
                .toList();
        try (TidemarkMetrics binder = new TidemarkMetrics(() -> snapshot, Tags.empty(), Duration.ofDays(1), 3)) {
            binder.bindTo(registry);

            assertEquals(3, registry.get("tidemark.many").gauges().size());
            assertEquals(10, registry.get("tidemark.one").gauge().value());
            assertEquals(7, registry.get("tidemark.series.omitted").gauge().value());
        }
    }

    private Broker start() {
        return Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(root)
                .coordination("local:")
                .build());
    }

    private static void await(BooleanSupplier condition) {
        TestDeadline.await("the meters", condition);
    }
}
