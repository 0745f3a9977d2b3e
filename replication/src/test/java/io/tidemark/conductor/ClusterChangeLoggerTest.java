package io.tidemark.conductor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.cluster.Records;
import io.tidemark.conductor.controller.VirtualCluster;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class ClusterChangeLoggerTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark.conductor");
    private final Level previous = logger.getLevel();
    private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

    @BeforeEach
    void listen() {
        logged.start();
        logger.addAppender(logged);
        logger.setLevel(Level.WARN);
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(logged);
        logger.setLevel(previous);
    }

    @ParameterizedTest
    @CsvSource({"-1, Unclean leader election", "5, Declared loss"})
    void shouldBlameAnElectionOnlyForItsOwnLoss(long from, String event) {
        try (VirtualCluster cluster = new VirtualCluster()) {
            var before = Records.store(cluster, Records.state(new Replica(1, 7)));
            var after = before.with(before.state().withLoss(new RecordLoss(99, from)), before.expected());

            new ClusterChangeLogger(1, new ClusterView(), new PartitionLogBatcher((level, line) -> {}), () -> false)
                    .stateChanged(before, after);

            assertEquals(
                    1,
                    logged.list.stream()
                            .filter(line -> line.getFormattedMessage().startsWith(event))
                            .count());
        }
    }

    // The watch lags, so the view shows broker 2 as running in every case.
    @ParameterizedTest
    @CsvSource({"running, 1", "leaving, 0", "deregistered, 0"})
    void shouldReportACrashOnlyIfTheStoreShowsNoShutdown(String stored, int warnings) {
        try (VirtualCluster cluster = new VirtualCluster()) {
            KnownBroker broker = Records.register(cluster, Records.broker(2, 7));
            ClusterView view = new ClusterView();
            view.brokers(Records.known(broker));
            var changes = new ClusterChangeLogger(1, view, new PartitionLogBatcher((level, line) -> {}), () -> false);
            changes.brokersChanged();
            if (stored.equals("leaving")) {
                byte[] value = MetadataJson.encode(broker.registration().leaving());
                cluster.commit(Txn.builder()
                        .update(MetadataKeys.brokerId(2), value, broker.version())
                        .build());
            } else if (stored.equals("deregistered")) {
                cluster.delete(MetadataKeys.brokerId(2));
            }

            changes.probeFailed(2, 7, 0);
            changes.tick(TimeUnit.MINUTES.toNanos(1), cluster.client("1"), new CoordinationCalls(cluster.queue("1")));
            cluster.settle();

            assertEquals(
                    warnings,
                    logged.list.stream()
                            .filter(line -> line.getFormattedMessage().contains("Broker 2 is down or fenced"))
                            .count());
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 1, 0", "true, 2, 1", "false, 1, 1"})
    void shouldNotWarnOfMissingReplicasInASingleLocalBroker(boolean isStoreLocal, int brokers, int warnings) {
        try (VirtualCluster cluster = new VirtualCluster()) {
            ClusterView view = new ClusterView();
            view.brokers(Records.known(IntStream.rangeClosed(1, brokers)
                    .mapToObj(id -> Records.register(cluster, Records.broker(id, 7)))
                    .toArray(KnownBroker[]::new)));
            view.apply(Records.TOPIC.scoped(GrowthScope.ALL));
            view.apply(Records.store(
                    cluster,
                    PartitionState.initial(List.of(1), List.of(new Replica(1, 7)), 1, Durability.REPLICATED, 1)));
            List<String> lines = new ArrayList<>();
            PartitionLogBatcher batcher = new PartitionLogBatcher((level, line) -> lines.add(line));
            var changes = new ClusterChangeLogger(1, view, batcher, () -> isStoreLocal);
            changes.brokersChanged();
            changes.controllerChanged(true);

            changes.tick(TimeUnit.MINUTES.toNanos(1), cluster.client("1"), new CoordinationCalls(cluster.queue("1")));
            batcher.flush();

            assertEquals(
                    warnings,
                    lines.stream()
                            .filter(line -> line.startsWith("Too few replicas"))
                            .count());
        }
    }
}
