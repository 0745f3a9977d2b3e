package io.tidemark.tools.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.sim.Anomaly;
import io.tidemark.sim.ClientHistory;
import io.tidemark.tools.cluster.Server;
import io.tidemark.tools.system.Machine;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plants errors in the load of a real broker. */
class CheckedLoadTest {
    @ParameterizedTest
    @CsvSource({"LOSS,LOST", "DUPLICATE,DUPLICATED", "REORDERING,REORDERED"})
    @Tag("slow")
    void shouldFailOnExactlyThePlantedError(CheckedLoad.Plant plant, Anomaly expected, @TempDir Path directory) {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory)
                .coordination("local:")
                .build();
        try (Broker broker = Broker.start(config);
                Client client = Client.connect(broker.address());
                CheckedLoad load = new CheckedLoad(client, 1)) {
            long startNs = Machine.nanoTime();
            load.plant(plant);
            load.start(500);
            Machine.await("acks", Server.TIMEOUT, () -> load.gaps().allAcknowledgedSince(startNs), load::progress);

            ClientHistory.Findings findings = load.finish();

            assertEquals(Map.of(expected, 1), findings.counts());
            SoakReport report = new SoakReport(new PrintStream(OutputStream.nullOutputStream()));
            report.history(findings);
            assertFalse(report.hasPassed());
        }
    }

    @Test
    void shouldDetectARecordThatIsLostAfterItWasConsumed() {
        ClientHistory history = new ClientHistory();
        long id = history.onSend(0, 0);
        history.onAcknowledged(id, 0);
        history.onRead(0, 0, ClientHistory.value(id));
        history.beginReadBack();

        assertEquals(
                Map.of(Anomaly.LOST, 1, Anomaly.INCONSISTENT, 1),
                history.finish().counts());
    }

    @Test
    void shouldDetectRejectedRepeatedAndCorruptRecords() {
        ClientHistory history = new ClientHistory();
        long id = history.onSend(0, 0);
        history.onFailed(id, false);
        history.beginReadBack();
        history.onRead(0, 0, ClientHistory.value(id));
        history.onRead(0, 0, ClientHistory.value(id));
        history.onRead(0, 1, new byte[64]);

        assertEquals(
                Map.of(Anomaly.REJECTED_BUT_STORED, 1, Anomaly.INCONSISTENT, 2),
                history.finish().counts());
    }
}
