package io.tidemark.coordination.etcd;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.EnsembleContract;
import io.tidemark.coordination.EnsembleFixture;
import io.tidemark.coordination.Session;
import io.tidemark.testing.NeedsEtcd;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The faults of single members, with a cluster of three. */
@Tag("slow")
@NeedsEtcd
class EtcdClusterTest extends EnsembleContract {
    @TempDir
    static Path directory;

    @Override
    protected EnsembleFixture openFixture() {
        return new EtcdCluster(directory);
    }

    @Test
    @Tag("long")
    void shouldKeepSessionsWhenTheLeaderGoesSilent() {
        List<Session> sessions = IntStream.range(0, EnsembleFixture.MEMBERS)
                .mapToObj(this::openSessionAt)
                .toList();
        fixture().pause(fixture().leader());
        long pausedNs = System.nanoTime();
        for (Session session : sessions) {
            Await.until(() -> "a renewal sent after the pause: " + session, () -> {
                assertTrue(session.isValid(Duration.ZERO));
                return session.isValid(session.ttl().minusNanos(System.nanoTime() - pausedNs));
            });
        }
    }

    private Session openSessionAt(int member) {
        Coordination client = openClient();
        for (int earlier = 0; earlier < member; earlier++) {
            fixture().cutOff(client, earlier);
        }
        Session session = openSession(client, Duration.ofSeconds(15));
        fixture().heal(client);
        return session;
    }
}
