package io.tidemark.controller;

import static io.tidemark.controller.Fixtures.brokers;
import static io.tidemark.controller.Fixtures.state;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class OfflineReasonTest {
    private static final Replica A = new Replica(1, 10);
    private static final Replica B = new Replica(2, 20);
    private static final Replica C = new Replica(3, 30);

    // The third column has the conditions of brokers 1 to 3. Brokers 1 and 2 are the ISR.
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            FSYNCED    | all      | down down down      | brokers [1, 2], because no other replica
            FSYNCED    | majority | down leaving power  | brokers [1, 2], because no other replica
            REPLICATED | majority | down power power    | brokers [1], because brokers [2] may have lost power and the
            FSYNCED    | all      | down power power    | brokers [1], because brokers [2] may have lost power and the t
            FSYNCED    | majority | down power down     | 1 of brokers [1, 3], because fewer than a majority
            FSYNCED    | majority | down power corrupt  | brokers [1], because fewer than a majority
            FSYNCED    | majority | down power power    | brokers [1] for at most leader.election.wait.time.ms
            FSYNCED    | majority | down power ahead    | brokers [1], because brokers [3] know of committed records
            FSYNCED    | majority | down power closed   | the logs on brokers [3], which are not open
            FSYNCED    | majority | down empty power    | brokers [1], because the disks of brokers [2] have failed
            FSYNCED    | majority | down copy power     | brokers [1], because brokers [2] were restored from a copy
            REPLICATED | all      | copy power down     | brokers [3], because brokers [1] were restored from a copy
            REPLICATED | all      | outdated power power| a newer data directory may exist, because brokers [1] were
            REPLICATED | all      | empty power power   | records, because the disks of brokers [1] have failed
            FSYNCED    | all      | corrupt corrupt down| records, because the logs on brokers [1, 2] are corrupt
            FSYNCED    | all      | empty power down    | the logs on brokers [1, 2] are being compared
            """)
    void shouldSayWhatThePartitionWaitsFor(Durability durability, String quorum, String conditions, String expected) {
        String reason = reason(durability, Map.of(TopicConfig.RECOVERY_QUORUM, quorum), conditions);

        assertTrue(reason.contains(expected), reason);
    }

    @Test
    void shouldAnnounceAnAutomaticElectionOnlyIfAReplicaCouldWinIt() {
        Map<String, String> allowed = Map.of(TopicConfig.UNCLEAN_ELECTION, "true");
        assertTrue(reason(Durability.REPLICATED, allowed, "down down down").contains("; start them. If a broker"));
        assertTrue(reason(Durability.REPLICATED, allowed, "down down power").contains("an unclean election follows"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            down down power     | waiting for brokers [1, 2]
            leaving down power  | waiting for brokers [1, 2]
            down power power    | waiting for brokers [1]
            power closed power  | waiting for the logs on brokers [2]
            copy power down     | waiting for brokers [3]
            empty empty down    | start brokers [3], which may have more of the records
            """)
    void shouldNotAdviseAnUncleanElectionWhileABrokerCanHelp(String conditions, String expected) {
        String reason = reason(Durability.REPLICATED, Map.of(), conditions);

        assertTrue(reason.contains(expected), reason);
        assertFalse(reason.contains("unclean"), reason);
        assertTrue(reason.contains("If a broker is gone for good, see 'Offline partitions'"), reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"empty empty power", "corrupt power power", "outdated power power"})
    void shouldAdviseAnUncleanElectionIfEveryReplicaRuns(String conditions) {
        String reason = reason(Durability.REPLICATED, Map.of(), conditions);

        assertTrue(reason.endsWith("'tidemark topic elect-unclean'"), reason);
    }

    @Test
    void shouldHaveNoReasonWhileAReplicaIsElectable() {
        PartitionState state = state(A, List.of(A, B), List.of());

        assertEquals("", OfflineReason.of(state, TopicConfig.DEFAULT, brokers(Fixtures.broker(2, 21, 20))));
    }

    private static String reason(Durability durability, Map<String, String> settings, String conditions) {
        List<BrokerRegistration> registered = new ArrayList<>();
        Map<Replica, LogEnd> ends = new HashMap<>();
        for (Replica entry : List.of(A, B, C)) {
            String condition = conditions.split(" ", -1)[entry.broker() - 1];
            if (!condition.equals("down")) {
                registered.add(restarted(entry, condition));
            }
            LogEnd end = switch (condition) {
                case "corrupt" -> LogEnd.CORRUPT;
                case "ahead", "outdated" -> new LogEnd(4, 9, 9);
                default -> new LogEnd(4, 5);
            };
            if (!condition.equals("closed")) {
                ends.put(new Replica(entry.broker(), entry.incarnation() + 1), end);
            }
        }
        return new OfflineReason(
                        state(A, List.of(A, B), List.of(), durability),
                        new TopicConfig(settings),
                        brokers(registered.toArray(BrokerRegistration[]::new)),
                        ends)
                .text();
    }

    private static BrokerRegistration restarted(Replica entry, String condition) {
        long next = entry.incarnation() + 1;
        return new BrokerRegistration(
                entry.broker(),
                next,
                next,
                List.of("empty", "outdated").contains(condition) ? next : entry.incarnation(),
                "host",
                7000,
                1,
                "",
                "storage",
                condition.equals("leaving") ? BrokerRegistration.Status.LEAVING : BrokerRegistration.Status.RUNNING,
                1,
                null,
                List.of("copy", "outdated").contains(condition) ? next : 0,
                0,
                FileNames.CASE_SENSITIVE,
                /* knowsLostEntries= */ false,
                "",
                null);
    }
}
