package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.tools.system.Directories;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** Writes the files that the tests of this package compare against. Run it with the jars of a release. */
final class ReleaseRecorder {
    private static final String CHILD = "--child";
    private static final String EXAMPLES = "examples";
    private static final List<String> TEXT_FILES = List.of("names", "frames", "reconcile", "marks", "configurations");
    private static final List<String> CLUSTERS = List.of("clean", "killed", "zookeeper");
    private static final List<String> FILES = Stream.of(
                    TEXT_FILES,
                    CLUSTERS,
                    List.of("access", "standalone", "settings", "named", "archive", "history", "backups", "features"),
                    List.of("embedded", "members", "transactions", "digests", "dead-letters", "postgres"),
                    List.of("sessions", "repair", "retention", "held", "incremental", "retries", "outbox"),
                    List.of("cluster-backup", "native-groups", "outbox-ids", "keys", "origins", EXAMPLES))
            .flatMap(List::stream)
            .toList();
    private static final List<String> KILLED =
            List.of("killed", "settings", "named", "archive", "transactions", "incremental", "native-groups");

    private ReleaseRecorder() {}

    /**
     * Takes the output directory, which is named by the release's commit, and optionally the names of the files to
     * record, without their extensions. A sample is written by a child process, so that it can end with a kill.
     */
    public static void main(String[] args) throws Exception {
        if (args[0].equals(CHILD)) {
            write(args[1], Path.of(args[2]), Path.of(args[3]));
            return;
        }
        Path output = Path.of(args[0]);
        Path scratch = Files.createTempDirectory("tidemark-release");
        for (String name : args.length > 1 ? List.of(args).subList(1, args.length) : FILES) {
            if (name.equals(EXAMPLES)) {
                archiveExamples(output);
                continue;
            }
            Path directory = Files.createDirectory(scratch.resolve(name));
            runChild(name, directory, Files.createDirectory(scratch.resolve(name + "-scratch")));
            Path text = directory.resolve(name + ".txt");
            if (TEXT_FILES.contains(name)) {
                Files.copy(text, output.resolve(text.getFileName()));
            } else {
                if (CLUSTERS.contains(name)) {
                    listEntries(directory, name);
                }
                clearReserves(directory);
                zip(directory, output.resolve(name + ".zip"));
            }
        }
        Directories.delete(scratch);
    }

    private static void write(String name, Path directory, Path scratch) throws Exception {
        switch (name) {
            case "names" -> Files.write(directory.resolve("names.txt"), PublicNames.collect(scratch));
            case "frames" -> Files.write(directory.resolve("frames.txt"), SampleFrames.everyMessage());
            case "reconcile" ->
                Files.write(directory.resolve("reconcile.txt"), List.of(SampleFrames.frame(SampleFrames.reconcile())));
            case "marks" -> Files.write(directory.resolve("marks.txt"), SampleMarks.frames());
            case "configurations" ->
                Files.writeString(directory.resolve("configurations.txt"), SampleConfigurations.record());
            case "clean", "killed", "zookeeper" ->
                runCluster(directory, name, () -> new SampleCluster(directory, name.equals("zookeeper")));
            case "postgres" -> runOnPostgres(directory, scratch);
            case "sessions" -> SampleSessions.write(directory, scratch);
            case "repair" -> SampleRepair.write(directory, scratch);
            case "held" -> SampleRepair.writeHeld(directory, scratch);
            case "incremental" -> SampleIncrementalGroup.write(directory);
            case "retries" -> SampleRetries.write(directory);
            case "outbox" -> SampleOutbox.write(directory, scratch);
            case "outbox-ids" -> SampleOutboxIds.write(directory, scratch);
            case "native-groups" -> SampleNativeGroups.write(directory);
            case "cluster-backup" -> SampleClusterBackup.write(directory, scratch);
            case "keys" -> SampleKeys.write(directory);
            case "origins" -> SampleOrigins.write(directory, scratch);
            case "retention" -> SampleRetention.write(directory);
            case "access" -> SampleAccess.write(directory, scratch);
            case "standalone" -> SampleStandalone.write(directory);
            case "settings" -> SampleSettings.write(directory);
            case "named" -> SampleNamedLogs.write(directory);
            case "archive" -> SampleArchive.write(directory, scratch);
            case "history" -> SampleHistory.write(directory);
            case "backups" -> SampleBackups.write(directory);
            case "features" -> SampleFeatures.write(directory);
            case "dead-letters" -> SampleDeadLetters.write(directory);
            case "embedded" -> runEnsemble(directory);
            case "members" -> SampleMembers.write(directory);
            case "transactions" -> SampleTransactions.write(directory);
            case "digests" -> SampleAccount.write(directory, scratch);
            default -> throw new IllegalArgumentException("unknown file: name=" + name + "; use one of " + FILES);
        }
        if (KILLED.contains(name)) {
            kill();
        }
    }

    /** Writes {@code examples.zip}: the user's pages, the scripts for their blocks, and the example programs. */
    private static void archiveExamples(Path output) throws IOException, InterruptedException {
        Process git = new ProcessBuilder(
                        "git",
                        "archive",
                        "--output=" + output.resolve("examples.zip").toAbsolutePath(),
                        output.getFileName().toString(),
                        "README.md",
                        "docs/tutorial.md",
                        "docs/guide/*.md",
                        "docs/operations/*.md",
                        "docs/reference/*.md",
                        "examples/src/main",
                        "extras/tools/src/test/resources/guide-examples.txt")
                .directory(new File("../.."))
                .inheritIO()
                .start();
        assertEquals(0, git.waitFor(), "git archive");
    }

    private static void runChild(String name, Path directory, Path scratch) throws Exception {
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Dzookeeper.preAllocSize=16",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ReleaseRecorder.class.getName(),
                        CHILD,
                        name,
                        directory.toString(),
                        scratch.toString())
                .inheritIO()
                .start();
        assertEquals(KILLED.contains(name) ? 128 + 9 : 0, child.waitFor(), name);
    }

    /** Opening a coordination store changes its files, so its entries are listed from a copy. */
    private static void listEntries(Path directory, String sample) throws Exception {
        Path archive = directory.resolveSibling(sample + ".zip");
        zip(directory, archive);
        Path copy = Files.createDirectory(directory.resolveSibling(sample + "-copy"));
        ReleasedFiles.extract(archive, copy);
        try (SampleCluster cluster = new SampleCluster(copy, sample.equals("zookeeper"))) {
            Files.write(directory.resolve("entries.txt"), cluster.entries());
        }
    }

    /** A reserve has up to 512 KiB of random bytes that nothing reads. Zeros keep its size, and the archive small. */
    private static void clearReserves(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.toList()) {
                if (file.getParent().endsWith("tidemark.reserve")) {
                    Files.write(file, new byte[Math.toIntExact(Files.size(file))]);
                }
            }
        }
    }

    private static void zip(Path directory, Path archive) {
        assertEquals(
                0,
                java.util.spi.ToolProvider.findFirst("jar")
                        .orElseThrow()
                        .run(System.out, System.err, "cfM", archive.toString(), "-C", directory.toString(), "."));
    }

    /** Runs the cluster twice, so that its logs hold several leader epochs. */
    private static void runCluster(Path directory, String sample, Callable<SampleCluster> opener) throws Exception {
        int count = 1;
        try (SampleCluster cluster = opener.call()) {
            Client client = cluster.start();
            SampleCluster.createTopics(client);
            count += SampleCluster.produce(client);
            SampleTable.write(client, 3);
            SampleGroups.write(client);
        }
        try (SampleCluster cluster = opener.call()) {
            Client client = cluster.start();
            SampleCluster.awaitFullIsr(client);
            count += SampleCluster.produce(client);
            SampleCluster.writeExpected(client, directory, count);
            SampleGroups.leaveAMemberRunning(client);
            Files.write(directory.resolve("groups.txt"), SampleGroups.describe(client));
            Files.write(directory.resolve("table.txt"), SampleTable.read(client));
            Files.write(directory.resolve("live-entries.txt"), cluster.entries());
            SampleFrames.writeBatch(
                    directory,
                    cluster.address(),
                    client.admin().describeTopic(SampleCluster.SINGLE).topicId());
            if (sample.equals("killed")) {
                kill();
            }
        }
    }

    private static void runOnPostgres(Path directory, Path scratch) throws Exception {
        try (SamplePostgres database = new SamplePostgres(scratch)) {
            runCluster(directory, "postgres", () -> new SampleCluster(directory, database.uri()));
            database.dump(directory);
            try (SampleCluster cluster = new SampleCluster(directory, database.uri())) {
                Files.write(directory.resolve("entries.txt"), cluster.entries());
            }
        }
    }

    private static void runEnsemble(Path directory) throws IOException {
        try (SampleEnsemble ensemble = new SampleEnsemble();
                Client client = ensemble.start(directory)) {
            SampleCluster.createTopics(client);
            int count = 1 + SampleCluster.produce(client);
            SampleMachine.write(client, directory);
            SampleCluster.writeExpected(client, directory, count);
        }
    }

    private static void kill() throws IOException, InterruptedException {
        new ProcessBuilder(
                        "kill", "-KILL", Long.toString(ProcessHandle.current().pid()))
                .start()
                .waitFor();
    }
}
