package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tidemark.client.Client;
import io.tidemark.tools.system.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/** Writes the files that the tests of this package compare against. Run it with the jars of a release. */
final class ReleaseRecorder {
    private static final Pattern API =
            Pattern.compile("io\\.tidemark\\.((log|log\\.io|broker|client|coordination(\\.(?!thread)\\w+)?"
                    + "|coordination\\.zk\\.embedded|remote\\.s3"
                    + "|security|metrics|migration|junit|micrometer|statemachine)\\.[^.]+|wire\\.ErrorCode)");

    private ReleaseRecorder() {}

    /**
     * Takes the output directory. Child processes get a second argument, the name of their sample. With
     * {@code configurations} or {@code access}, only that file is added.
     */
    public static void main(String[] args) throws Exception {
        Path output = Path.of(args[0]);
        if (args.length > 1) {
            switch (args[1]) {
                case "configurations" ->
                    Files.writeString(output.resolve("configurations.txt"), SampleConfigurations.record());
                case "access" -> recordAccess(output);
                case "embedded" -> runEnsemble(output);
                case "settings" -> {
                    SampleSettings.write(output);
                    kill();
                }
                default -> runCluster(output, args[1]);
            }
            return;
        }
        Path scratch = Files.createTempDirectory("tidemark-release");
        Files.write(output.resolve("api.txt"), api());
        Files.write(output.resolve("names.txt"), PublicNames.collect(scratch.resolve("names")));
        Files.write(output.resolve("frames.txt"), SampleFrames.everyMessage());
        for (String sample : List.of("clean", "killed", "zookeeper")) {
            record(scratch.resolve(sample), sample, output.resolve(sample + ".zip"));
        }
        for (String sample : List.of("embedded", "settings")) {
            runChild(scratch.resolve(sample), sample);
            zip(scratch.resolve(sample), output.resolve(sample + ".zip"));
        }
        Path standalone = Files.createDirectory(scratch.resolve("standalone"));
        SampleStandalone.write(standalone);
        zip(standalone, output.resolve("standalone.zip"));
        runChild(output, "configurations");
        recordAccess(output);
        Directories.delete(scratch);
    }

    private static void recordAccess(Path output) throws IOException {
        Path scratch = Files.createTempDirectory("tidemark-access");
        Path files = Files.createDirectory(scratch.resolve("files"));
        SampleAccess.write(files, scratch);
        zip(files, output.resolve("access.zip"));
        Directories.delete(scratch);
    }

    private static List<String> api() {
        // Of the test jars, only the one with the coordination contract suite is API.
        return new ClassFileImporter()
                        .withImportOption(
                                location -> !location.contains("-tests.jar") || location.contains("coordination-api"))
                        .importPackages("io.tidemark")
                        .stream()
                        .filter(type -> API.matcher(type.getName()).matches())
                        .sorted(Comparator.comparing(JavaClass::getName))
                        .map(JavaClass::reflect)
                        .filter(ApiSignatures::isVisible)
                        .flatMap(type -> ApiSignatures.of(type).format(type.getName()).stream())
                        .toList();
    }

    private static void runChild(Path directory, String sample) throws Exception {
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED",
                        "-Dzookeeper.preAllocSize=16",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ReleaseRecorder.class.getName(),
                        directory.toString(),
                        sample)
                .inheritIO()
                .start();
        assertEquals(sample.equals("killed") || sample.equals("settings") ? 128 + 9 : 0, child.waitFor());
    }

    private static void record(Path directory, String sample, Path archive) throws Exception {
        runChild(directory, sample);
        // Opening a store changes its files, so its entries are listed from a copy.
        zip(directory, archive);
        Path copy = Files.createDirectory(directory.resolveSibling(sample + "-copy"));
        ReleasedFiles.extract(archive, copy);
        try (SampleCluster cluster = new SampleCluster(copy, sample.equals("zookeeper"))) {
            Files.write(directory.resolve("entries.txt"), cluster.entries());
        }
        zip(directory, archive);
    }

    private static void zip(Path directory, Path archive) {
        assertEquals(
                0,
                java.util.spi.ToolProvider.findFirst("jar")
                        .orElseThrow()
                        .run(System.out, System.err, "cfM", archive.toString(), "-C", directory.toString(), "."));
    }

    /** Runs the cluster twice, so that its logs hold several leader epochs. */
    private static void runCluster(Path directory, String sample) throws Exception {
        int count = 1;
        try (SampleCluster cluster = new SampleCluster(directory, sample.equals("zookeeper"))) {
            Client client = cluster.start();
            SampleCluster.createTopics(client);
            count += SampleCluster.produce(client);
            SampleTable.write(client);
            SampleGroups.write(client);
        }
        try (SampleCluster cluster = new SampleCluster(directory, sample.equals("zookeeper"))) {
            Client client = cluster.start();
            SampleCluster.awaitFullIsr(client);
            count += SampleCluster.produce(client);
            Files.write(directory.resolve("topics.txt"), SampleCluster.topics(client));
            Files.write(directory.resolve("records.txt"), SampleCluster.records(client, count));
            SampleGroups.leaveAMemberRunning(client);
            Files.write(directory.resolve("groups.txt"), SampleGroups.describe(client));
            Files.write(directory.resolve("table.txt"), SampleTable.read(client));
            Files.write(directory.resolve("live-entries.txt"), cluster.entries());
            Files.write(
                    directory.resolve("exchange.txt"),
                    SampleFrames.recordExchange(
                            cluster.address(),
                            client.admin().describeTopic(SampleCluster.SINGLE).topicId()));
            if (sample.equals("killed")) {
                kill();
            }
        }
    }

    private static void runEnsemble(Path directory) throws IOException {
        try (SampleEnsemble ensemble = new SampleEnsemble();
                Client client = ensemble.start(directory)) {
            SampleCluster.createTopics(client);
            int count = 1 + SampleCluster.produce(client);
            SampleMachine.write(client, directory);
            Files.write(directory.resolve("topics.txt"), SampleCluster.topics(client));
            Files.write(directory.resolve("records.txt"), SampleCluster.records(client, count));
        }
    }

    private static void kill() throws IOException, InterruptedException {
        new ProcessBuilder(
                        "kill", "-KILL", Long.toString(ProcessHandle.current().pid()))
                .start()
                .waitFor();
    }
}
