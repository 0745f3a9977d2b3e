package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupException;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.remote.s3.S3Server;
import io.tidemark.remote.s3.SeaweedFs;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.util.FileSystemUtils;

/** Runs {@link OrdersService} as a process with a heap of 128 MiB, and takes its volume away. */
@Tag("slow")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "it has no SIGTERM")
final class LostVolumeTest {
    /** At 100 kB each, their restore lasts long enough to be killed. */
    private static final int SCANS = 400;

    private final List<String> options =
            new ArrayList<>(List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));

    @TempDir
    Path directory;

    private Path volume;
    private String location;
    private Process service;
    private Path log;

    @BeforeEach
    void createLocation() throws IOException {
        Files.createDirectories(directory.resolve("backup"));
    }

    @BeforeEach
    void chooseDirectories() {
        volume = directory.resolve("volume");
        location = directory.resolve("backup").toString();
        options.add("-Djava.io.tmpdir=" + directory);
        options.addAll(S3Server.jvmOptions());
    }

    @AfterEach
    void kill() throws InterruptedException {
        if (service != null) {
            service.destroyForcibly().waitFor();
        }
    }

    private void launch() throws IOException {
        List<String> arguments = List.of(
                "--logging.level.root=WARN",
                "--logging.level.io.tidemark.backup=INFO",
                "--tidemark.broker-id=1",
                "--tidemark.data-directory=" + volume,
                "--tidemark.coordination=local:",
                "--tidemark.group-initial-rebalance-delay-ms=0",
                "--tidemark.backup.location=" + location,
                "--tidemark.backup.interval=1s",
                "--tidemark.backup.restore-if-empty=true");
        log = Files.createTempFile(directory, "service", ".log");
        service = Processes.start(
                Processes.java(options, OrdersService.class.getName(), arguments.toArray(String[]::new)), log);
    }

    private String output() {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void awaitOutput(String text) {
        await(text, () -> !service.isAlive() || output().contains(text));
        assertTrue(output().contains(text), this::output);
    }

    private void start(String orders, int scans) throws IOException {
        launch();
        awaitOutput(" scans\n");
        assertTrue(output().contains("started with [" + orders + "] and " + scans + " scans"), this::output);
    }

    private void tell(String... lines) throws IOException {
        for (String line : lines) {
            service.getOutputStream().write((line + "\n").getBytes(UTF_8));
            service.getOutputStream().flush();
            awaitOutput("done " + line);
        }
    }

    /** Places the last of these orders, and checks that the listener of this process has got exactly these. */
    private void assertBills(String... orders) throws IOException {
        tell("order " + orders[orders.length - 1]);
        awaitOutput("billed " + orders[orders.length - 1]);
        assertEquals(
                Stream.of(orders).map(order -> "billed " + order).toList(),
                output().lines().filter(line -> line.startsWith("billed ")).toList());
    }

    /** Unlike the process, its handle leaves the standard input open. */
    private void terminate() throws InterruptedException {
        service.toHandle().destroy();
        assertTrue(service.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS), this::output);
    }

    private void stopAndLoseVolume() throws IOException, InterruptedException {
        terminate();
        assertFalse(output().contains("last point"), this::output);
        FileSystemUtils.deleteRecursively(volume);
    }

    private void awaitPoint() {
        Instant now = Instant.now();
        await("a point", () -> {
            try {
                Instant complete = Backup.describe(location).get(0).completeUpTo();
                return complete != null && complete.isAfter(now);
            } catch (BackupException notYet) {
                return false;
            }
        });
    }

    private void killDuringRestore() throws IOException, InterruptedException {
        launch();
        await("a part of the scans", () -> !service.isAlive() || bytesOfScans() > 1_000_000);
        kill();
        assertFalse(output().contains("was restored"), this::output);
        assertTrue(bytesOfScans() > 0, this::output);
    }

    private long bytesOfScans() {
        try (Stream<Path> files = Files.walk(volume)) {
            return files.filter(file -> file.toString().matches(".*scans.*\\.log"))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        } catch (IOException | UncheckedIOException notYet) {
            return 0;
        }
    }

    private void loseThreeVolumes() throws IOException, InterruptedException {
        start("", 0);
        assertBills("apples");
        tell("scan " + SCANS);
        // On a busy machine, the close has no time for the scans.
        awaitPoint();
        tell("stop billing", "order pears");
        stopAndLoseVolume();

        start("apples, pears", SCANS);
        awaitPoint();
        assertBills("pears", "plums");
        stopAndLoseVolume();

        killDuringRestore();
        FileSystemUtils.deleteRecursively(volume);

        start("apples, pears, plums", SCANS);
        assertBills("figs");
    }

    @Test
    void shouldContinueAfterALostVolume() throws IOException, InterruptedException {
        start("", 0);
        assertBills("apples");
        awaitPoint();
        tell("stop billing", "order pears");
        stopAndLoseVolume();

        start("apples, pears", 0);

        assertBills("pears", "plums");
    }

    @Test
    @Tag("long")
    void shouldContinueAfterThreeLostVolumes() throws IOException, InterruptedException {
        loseThreeVolumes();
    }

    @Test
    @Tag("long")
    @Timeout(600)
    void shouldContinueAfterThreeLostVolumesWithS3() throws IOException, InterruptedException {
        location = SeaweedFs.shared().newLocation().toString();

        loseThreeVolumes();
    }

    @Test
    @Tag("long")
    @Timeout(600)
    void shouldContinueAfterKills() throws IOException, InterruptedException {
        start("", 0);
        assertBills("apples");
        tell("scan " + SCANS, "stop billing", "order pears");
        awaitPoint();
        kill();
        FileSystemUtils.deleteRecursively(volume);

        killDuringRestore();

        start("apples, pears", SCANS);
        assertBills("pears", "plums");
        tell("stop billing", "order figs");
        kill();

        start("apples, pears, plums, figs", SCANS);
        awaitPoint();
        assertBills("figs", "limes");
        stopAndLoseVolume();

        start("apples, pears, plums, figs, limes", SCANS);
        assertBills("dates");
    }

    @Test
    @Tag("long")
    @Timeout(600)
    void shouldNotStartWhileTheFormerInstanceRuns() throws IOException, InterruptedException {
        start("", 0);
        assertBills("apples");
        awaitPoint();
        Process former = service;
        try {
            volume = directory.resolve("other");
            launch();
            awaitOutput("the restore waits");
            terminate();
            assertTrue(output().contains("was interrupted"), this::output);

            launch();

            awaitOutput("APPLICATION FAILED TO START");
            awaitOutput("is running");
        } finally {
            former.destroyForcibly().waitFor();
        }
    }

    @Test
    @Tag("long")
    void shouldStartAndStopInTimeWithItsVolumeIfS3DoesNotReply() throws IOException, InterruptedException {
        start("", 0);
        assertBills("apples");
        terminate();
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            location = "s3://bucket/shop?endpoint=http://127.0.0.1:" + silent.getLocalPort();
            start("apples", 0);
            long startNs = System.nanoTime();

            terminate();

            assertTrue(Duration.ofNanos(System.nanoTime() - startNs).toSeconds() < 12);
            assertTrue(output().contains("without a complete last point"), this::output);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"backup", "remote-s3"})
    @Tag("long")
    void shouldNameAMissingLibrary(String module) throws IOException, InterruptedException {
        String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry -> !entry.matches(".*[/-]" + module + "/.*"))
                .collect(Collectors.joining(File.pathSeparator));
        options.addAll(List.of("-cp", classPath));
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            location = "s3://bucket/shop?endpoint=http://127.0.0.1:" + silent.getLocalPort();
            launch();

            awaitOutput("APPLICATION FAILED TO START");
            awaitOutput("io.tidemark:tidemark-" + module);
        }
        kill();

        location = "";
        start("", 0);
    }
}
