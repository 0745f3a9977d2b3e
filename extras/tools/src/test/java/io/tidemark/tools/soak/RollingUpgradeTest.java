package io.tidemark.tools.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.tools.MeasuredMain;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.cluster.Server;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.Machine;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Replaces three broker processes of the previous release, one at a time, and then rolls them back in the same way.
 * Meanwhile clients of both versions produce and consume. Every record is checked.
 */
@Tag("long")
@Timeout(1800)
@Tag("slow")
class RollingUpgradeTest {
    private static final String C1 = "-XX:TieredStopAtLevel=1";
    private static final int RECORDS_PER_SECOND = 2_000;
    private static final long SILENCE_OFF = -1;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @ParameterizedTest
    @EnumSource
    void shouldKeepEveryRecordInAnUpgradeAndARollback(Soak.Service kind) throws Exception {
        String jar = PreviousRelease.jar().toString();
        try (Network network = new Network();
                Launcher previous = Launcher.measured(directory, MeasuredMain.class, C1, "-cp", jar);
                Launcher current = Launcher.measured(directory, MeasuredMain.class, C1)) {
            SoakService service = switch (kind) {
                case ZK -> new SoakStores(Ensemble.Backend.ZK, false, previous, network);
                case ETCD -> new SoakStores(Ensemble.Backend.ETCD, false, previous, network);
                case POSTGRESQL -> new SoakStores(Ensemble.Backend.POSTGRESQL, false, previous, network);
                case EMBEDDED -> new EmbeddedMembers(network);
            };
            SoakCluster cluster = new SoakCluster(service, SILENCE_OFF, previous, network);
            cluster.start();
            try (Client client = cluster.connect()) {
                Machine.await(
                        "all brokers to register",
                        Server.TIMEOUT,
                        () -> client.admin().describeCluster().brokers().size() == FaultPlan.NODES,
                        () -> "");
                upgradeAndRollBack(cluster, client, previous, current, jar);
            }
        }
    }

    private void upgradeAndRollBack(SoakCluster cluster, Client client, Launcher previous, Launcher current, String jar)
            throws IOException {
        Path stop = directory.resolve("stop");
        ChildProcess oldClients = ChildProcess.start(new ChildProcess.Command(
                "the clients of the previous release",
                GroupLoad.class,
                List.of(
                        C1,
                        "-Xmx128m",
                        "-cp",
                        jar
                                + File.pathSeparator
                                + Path.of("target/test-classes").toAbsolutePath()),
                List.of(cluster.addresses(), stop.toString()),
                directory.resolve("clients.log")));
        try (CheckedLoad load = new CheckedLoad(client, FaultPlan.NODES)) {
            oldClients.awaitLine(GroupLoad.STARTED, Server.TIMEOUT);
            load.start(RECORDS_PER_SECOND);
            Recovery recovery = new Recovery(cluster, client.admin(), load);
            recovery.await();
            replace(cluster, 1, current, recovery);
            // A broker of the previous release must be able to recover from a crash beside a new one.
            cluster.broker(3).kill();
            cluster.restart(3);
            recovery.await();
            replace(cluster, 2, current, recovery);
            replace(cluster, 3, current, recovery);
            // The new version also restarts on what it has written.
            replace(cluster, 1, current, recovery);

            // The previous release must also recover from the files that a crash of the new one leaves.
            cluster.broker(2).kill();
            cluster.restart(2);
            recovery.await();
            replace(cluster, 3, previous, recovery);
            replace(cluster, 1, previous, recovery);

            Files.createFile(stop);
            assertEquals(List.of(), load.finish().examples());
            long checked = Long.parseLong(oldClients.awaitLine(GroupLoad.CHECKED, Server.TIMEOUT));
            assertTrue(checked > 1, oldClients::tail);
            cluster.requireNoCrash();
            System.out.println("rolling upgrade and rollback: " + load.progress() + " recordsOfOldClients=" + checked);
        } finally {
            oldClients.kill();
        }
    }

    private static void replace(SoakCluster cluster, int id, Launcher release, Recovery recovery) {
        cluster.broker(id).terminate();
        cluster.start(id, release);
        cluster.broker(id).awaitReady(Server.TIMEOUT);
        recovery.await();
    }
}
