package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.CoordinationServer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.zookeeper.util.ServiceUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** ZooKeeper's requests to exit the JVM. */
@Isolated("replaces the JVM-wide exit procedure")
class MemberThreadsTest {
    @TempDir
    Path root;

    @Test
    void shouldStopTheMemberInsteadOfTheJvm() throws InterruptedException {
        List<Integer> ofHost = new CopyOnWriteArrayList<>();
        ServiceUtils.setSystemExitProcedure(ofHost::add);
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, CoordinationSecurity.none())) {
            CoordinationServer member = ensemble.start(1);
            ServiceUtils.requestSystemExit(7);
            ThreadGroup ofMember = ensemble.threads(1).get(0).getThreadGroup();
            Thread fatal = new Thread(ofMember, () -> ServiceUtils.requestSystemExit(12));
            fatal.start();
            fatal.join();

            String reason = Await.value(ensemble.failure).getMessage();
            assertTrue(reason.contains("exitCode=12"), reason);
            Await.failure(CoordinationException.class, member.joined());
            assertEquals(List.of(7), ofHost);
        } finally {
            ServiceUtils.setSystemExitProcedure(ServiceUtils.LOG_ONLY);
        }
    }
}
