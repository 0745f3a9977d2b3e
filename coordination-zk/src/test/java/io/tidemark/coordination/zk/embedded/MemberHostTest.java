package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.fixture.Processes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members and their host: its JVM, and real file systems. The tests that mount one need root. */
@ResourceLock(TestEnsemble.ONE_AT_A_TIME)
@Tag("slow")
class MemberHostTest {
    private static final CoordinationSecurity PLAIN = CoordinationSecurity.none();

    @TempDir
    Path root;

    /** The result of a command. */
    private record Ended(int code, String output) {}

    private Ended run(List<String> command) throws IOException, InterruptedException {
        Path output = root.resolve("output");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            return new Ended(process.waitFor(3, TimeUnit.MINUTES) ? process.exitValue() : -1, Files.readString(output));
        } finally {
            process.destroyForcibly();
        }
    }

    private Ended shell(String script) throws IOException, InterruptedException {
        return run(List.of("sh", "-c", "cd \"$0\" && " + script, root.toString()));
    }

    private void mountOrSkip(String script) throws IOException, InterruptedException {
        Ended mount = shell(script);
        assumeTrue(mount.code() == 0, "cannot mount a file system: " + mount.output());
    }

    /** Runs {@link MemberMain}, and returns the lines that start with a prefix. */
    private List<String> findings(String prefix, String... arguments) throws IOException, InterruptedException {
        List<String> command = Processes.java(
                        List.of(
                                "-XX:TieredStopAtLevel=1",
                                "-Xmx512m",
                                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                                // A host may set this for a server of its own.
                                "-Dzookeeper.forceSync=no"),
                        MemberMain.class.getName())
                .command();
        command.addAll(List.of(arguments));
        Ended ended = run(command);
        assertTrue(ended.code() == 0 && ended.output().lines().anyMatch("done"::equals), ended::output);
        return ended.output().lines().filter(line -> line.startsWith(prefix)).toList();
    }

    @Test
    void shouldChangeNothingInTheJvm() throws IOException, InterruptedException {
        assertEquals(List.of(), findings("changed", "state", root.toString()));
    }

    @Test
    void shouldStartAgainAfterAThreadRanOutOfMemory() throws InterruptedException {
        try (TestEnsemble ensemble = new TestEnsemble(root, 1, PLAIN)) {
            ensemble.up(1);
            ensemble.write("/before");
            Thread failing = new Thread(ensemble.threads(1).get(0).getThreadGroup(), () -> {
                throw new OutOfMemoryError("Java heap space");
            });
            failing.start();
            failing.join();

            CoordinationServer member = ensemble.member(1);
            Await.until(member::waitingFor, () -> member.waitingFor().contains("ran out of memory"));
            Await.until(member::waitingFor, () -> member.waitingFor().endsWith("has a quorum"));
            assertTrue(ensemble.holds("/before"));
            assertFalse(ensemble.failure.isDone());
        }
    }

    // Only a leader binds its quorum port. Member 1 must lead, because member 3 has missed a write.
    @Test
    void shouldStartAgainWhenItsQuorumPortIsFree() throws IOException {
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            ensemble.up(1, 2, 3);
            ensemble.stop(3);
            ensemble.stop(2);
            ensemble.up(2);
            ensemble.write("/key");
            ensemble.stopAll();
            ensemble.start(1);
            try (ServerSocket taken =
                    new ServerSocket(ensemble.ports.get(0) + 1, 1, InetAddress.getLoopbackAddress())) {
                ensemble.start(3);
                ensemble.assertWaits(1, "cannot listen: address=127.0.0.1:" + taken.getLocalPort());
            }
            ensemble.awaitJoined();
            assertTrue(ensemble.holds("/key"));
            assertFalse(ensemble.failure.isDone());
        }
    }

    // A directory takes the name of the member's first log.
    @Test
    void shouldStartAgainAfterAFailedWrite() throws IOException {
        try (TestEnsemble ensemble = new TestEnsemble(root, 1, PLAIN)) {
            ensemble.up(1);
            CoordinationServer member = ensemble.member(1);
            Path obstacle = Files.createDirectory(ensemble.directory(1).resolve("zookeeper/version-2/log.100000001"));
            try (Coordination client = ensemble.connect(PLAIN)) {
                var read = client.get(Key.of("/absent"), ReadMode.LINEARIZABLE);
                Await.until(member::waitingFor, () -> member.waitingFor().contains("is full or failing"));
                Files.delete(obstacle);

                assertTrue(Await.value(read).isEmpty());
                MemberMain.create(client, 0, 1);
            }
            assertFalse(ensemble.failure.isDone());
        }
    }

    // The image lies on a file system that is full, like a thin volume, so an fsync of new blocks really fails. Linux
    // then still shows the pages, but does not write them again.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    void shouldKeepEveryWriteThroughAFailedFsyncAndAPowerFailure(boolean restarts)
            throws IOException, InterruptedException {
        mountOrSkip("mkdir pool host-1 && mount -t tmpfs -o size=96m tmpfs pool");
        try (TestEnsemble ensemble = new TestEnsemble(root, 1, PLAIN)) {
            // The metadata and the journal have their blocks, and the trim takes away the free ones.
            mountOrSkip("head -c 64M /dev/zero >pool/image && mkfs.ext4 -q -b 4096 -E nodiscard,lazy_itable_init=0"
                    + " pool/image && mount -o loop pool/image host-1 && fstrim host-1");
            ensemble.up(1);
            ensemble.write("/before");
            CoordinationServer member = ensemble.member(1);
            try (Coordination client = ensemble.connect(PLAIN)) {
                MemberMain.create(client, 0, 1);
                var unused = shell("cat /dev/zero >pool/ballast");
                Txn large = Txn.builder()
                        .create(Key.of("/unknown"), "v".repeat(100_000).getBytes(StandardCharsets.US_ASCII))
                        .build();
                Await.failure(OutcomeUnknownException.class, client.commit(large));
            }
            Await.until(member::waitingFor, () -> member.waitingFor().contains("is full or failing"));
            if (restarts) {
                ensemble.stop(1);
            }
            Files.delete(root.resolve("pool/ballast"));
            CoordinationServer resumed = restarts ? ensemble.start(1) : member;
            Await.until(resumed::waitingFor, () -> resumed.waitingFor().endsWith("has a quorum"));
            boolean wasSeen = ensemble.holds("/unknown");
            ensemble.write("/after");

            assertEquals(0, shell("cp pool/image copy").code());
            ensemble.stop(1);
            assertEquals(0, shell("umount host-1 && mount -o loop copy host-1").code());
            ensemble.up(1);
            assertTrue(ensemble.holds("/before") && ensemble.holds("/after"));
            assertEquals(wasSeen, ensemble.holds("/unknown"));
            assertFalse(ensemble.failure.isDone());
        } finally {
            var unused = shell("umount host-1; umount pool");
        }
    }

    // The image holds what reached the device, so its copy is the disk after a power failure. The third life writes
    // enough for a new log and a snapshot, and the later ones for a purge.
    @ParameterizedTest
    @ValueSource(strings = {"mkfs.ext4 -q", "mkfs.ext4 -q -O ^has_journal"})
    @Tag("long")
    void shouldKeepEveryWriteThroughPowerFailures(String format) throws IOException, InterruptedException {
        mountOrSkip("mkdir disk && truncate -s 4G image && " + format + " image && mount -o loop image disk");
        String ports = Stream.generate(() -> "" + TestEnsemble.threeFreePorts())
                .limit(3)
                .collect(Collectors.joining(","));
        try {
            int written = 0;
            for (int total : new int[] {1, 50, 200, 210, 220, 220}) {
                String bytes = total == 200 ? "500000" : "100";
                String disk = root.resolve("disk").toString();
                assertEquals(List.of(), findings("lost", "write", disk, ports, "" + written, "" + total, bytes));
                written = total;
                Ended cut = shell("cp --sparse=always image copy && umount disk && mv copy image"
                        + " && { e2fsck -fy image; mount -o loop image disk; }");
                assertEquals(0, cut.code(), cut::output);
            }
        } finally {
            var unused = shell("umount disk");
        }
    }

    @Test
    @Tag("long")
    void shouldResumeAfterAFullDisk() throws IOException, InterruptedException {
        mountOrSkip("mkdir host-3 && mount -t tmpfs -o size=16m tmpfs host-3");
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            List.of(1, 2).forEach(ensemble::start);
            CoordinationServer member = ensemble.start(3);
            ensemble.awaitJoined();
            // Member 3 leads at first, and follows the second time.
            for (int round = 0; round < 2; round++) {
                var unused = shell("cat /dev/zero >host-3/ballast");
                try (Coordination client = ensemble.connect(PLAIN)) {
                    Txn large = Txn.builder()
                            .create(Key.of("/large-" + round), new byte[100_000])
                            .build();
                    // The reply is lost if member 3 serves the client.
                    Await.value(client.commit(large).handle((result, lost) -> true));
                }
                Await.until(member::waitingFor, () -> member.waitingFor().contains("is full"));
                try (Coordination client = ensemble.connect(PLAIN)) {
                    MemberMain.create(client, round, 1);
                }
                Files.delete(root.resolve("host-3/ballast"));
                Await.until(member::waitingFor, () -> member.waitingFor().endsWith("has a quorum"));
            }
            ensemble.stop(1);
            ensemble.stop(2);
            Await.done(ensemble.start(2).joined());
            try (Coordination client = ensemble.connect(PLAIN)) {
                assertTrue(Await.value(client.get(Key.of("/1"), ReadMode.LINEARIZABLE))
                        .isPresent());
            }
            assertFalse(ensemble.failure.isDone());
        } finally {
            var unused = shell("umount host-3");
        }
    }
}
