package io.tidemark.tools.compat;

import static io.tidemark.tools.compat.SampleMembers.IDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The embedded ZooKeeper members of a release keep their data and their identity. */
@Tag("slow")
@Timeout(180)
class ReleasedEnsembleTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(from = "FOURTH")
    void shouldRestoreBrokersAndAStateMachine(ReleasedFiles release) throws IOException {
        release.extract("embedded", directory);
        List<List<String>> identities = identitiesOfBrokers();
        assertFalse(identities.contains(List.of()));

        assertRestoresBrokersAndAStateMachine();

        assertEquals(identities, identitiesOfBrokers());
    }

    @Test
    void shouldRestoreMembersThatStoredNoIdentity() throws IOException {
        ReleasedFiles.THIRD.extract("embedded", directory);
        assertRestoresBrokersAndAStateMachine();
    }

    /** Leaves out the cluster id, which a member stores only at its first election after the cluster was created. */
    private List<List<String>> identitiesOfBrokers() {
        return Stream.of(1, 2, 3)
                .map(id -> SampleMembers.identity(directory.resolve("broker-" + id + "/coordination")))
                .map(lines -> lines.stream()
                        .filter(line -> !line.startsWith("cluster="))
                        .toList())
                .toList();
    }

    private void assertRestoresBrokersAndAStateMachine() throws IOException {
        List<String> records = Files.readAllLines(directory.resolve("records.txt"));
        try (SampleEnsemble ensemble = new SampleEnsemble();
                Client client = ensemble.start(directory)) {
            SampleCluster.awaitFullIsr(client);
            assertEquals(Files.readAllLines(directory.resolve("topics.txt")), SampleCluster.topics(client));
            assertEquals(records, SampleCluster.records(client, records.size()));
            SampleMachine.check(client, directory);
        }
        SampleCluster.assertNothingWasQuarantined(directory);
    }

    @ParameterizedTest
    @EnumSource(from = "FOURTH")
    void shouldKeepItsIdentityAfterChangesOfMembers(ReleasedFiles release) throws IOException {
        release.extract("members", directory);
        try (SampleMembers members = new SampleMembers(directory)) {
            List<List<String>> identities = identities(members);

            members.start();

            String uri = members.uri(IDS.size());
            try (Coordination client = Coordinations.open(uri, CoordinationConfig.defaults())) {
                assertEquals(
                        SampleMembers.VALUE,
                        Await.value(client.get(SampleMembers.KEY, ReadMode.LINEARIZABLE))
                                .orElseThrow()
                                .valueText());
            }
            members.create(Key.of("/new"), IDS.size());
            // The new addresses show that every member has rewritten its file.
            for (int id : IDS) {
                String file = String.join("\n", SampleMembers.identityFile(members.member(id)));
                assertTrue(members.addresses().stream().allMatch(file::contains), file);
            }
            assertEquals(identities, identities(members));
        }
    }

    private static List<List<String>> identities(SampleMembers members) {
        return IDS.stream().map(members::member).map(SampleMembers::identity).toList();
    }

    @ParameterizedTest
    @EnumSource(from = "FOURTH")
    void shouldRejectTheDirectoryOfAnotherMember(ReleasedFiles release) throws IOException {
        release.extract("members", directory);
        try (SampleMembers members = new SampleMembers(directory)) {
            CoordinationException rejected =
                    assertThrows(CoordinationException.class, () -> members.start(4, members.member(9), IDS.size()));

            assertTrue(rejected.getMessage().contains("directoryMemberId=9"), rejected::toString);
        }
    }
}
