package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.broker.Broker;
import io.tidemark.coordination.Await;
import io.tidemark.statemachine.MachineStatus;
import io.tidemark.statemachine.Replicated;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Hosts of {@link SampleAccount} compare their results with the digests that a release recorded. */
@Tag("slow")
@Timeout(180)
class ReleasedDigestsTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(from = "FOURTH")
    void shouldAgreeAfterRestoringTheSnapshot(ReleasedFiles release) throws IOException {
        release.extract("digests", directory);
        assertAgrees(new SampleAccount(directory.resolve("new.db")), List.of("4", "0", "5", "6", "7"));
    }

    @ParameterizedTest
    @EnumSource(from = "FOURTH")
    void shouldAgreeAfterContinuingFromAStoredToken(ReleasedFiles release) throws IOException {
        release.extract("digests", directory);
        assertAgrees(new SampleAccount(directory.resolve(SampleAccount.DATABASE)), List.of("6", "7"));
    }

    /** The other tests would also pass if hosts ignored the released digests. */
    @ParameterizedTest
    @EnumSource(from = "FOURTH")
    void shouldDivergeWithOtherResults(ReleasedFiles release) throws IOException {
        release.extract("digests", directory);
        try (Broker broker = SampleBroker.start(directory);
                Replicated<String, String> host = new SampleAccount(directory.resolve("new.db"), "$").start(broker)) {
            Await.until(
                    () -> "a divergence: " + host.status(), () -> host.status().resultsDiffer());
        }
    }

    private void assertAgrees(SampleAccount account, List<String> replayed) {
        try (Broker broker = SampleBroker.start(directory);
                Replicated<String, String> host = account.start(broker)) {
            assertEquals(SampleAccount.BALANCE, Await.value(host.read(account::balance)));
            assertEquals(replayed, Await.value(host.read(account::applied)));
            assertEquals((SampleAccount.BALANCE + 2 * 8) + " \u20ac", Await.value(host.submit("8")));
            assertFalse(host.status().resultsDiffer());

            Await.value(host.snapshot());
            Await.until(() -> "a ready host: " + host.status(), () -> state(host) == MachineStatus.State.READY);
            assertEquals(1, host.status().version());
        }
    }

    private static MachineStatus.State state(Replicated<?, ?> host) {
        return host.status().state();
    }
}
