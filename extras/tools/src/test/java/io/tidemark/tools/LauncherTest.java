package io.tidemark.tools;

import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The launcher script, in a project of empty files, with a Java and a Maven that only tell how they were called. */
class LauncherTest {
    private static final List<String> TOOLS = List.of(
            "bash",
            "dirname",
            "readlink",
            "find",
            "mkdir",
            "mktemp",
            "touch",
            "rm",
            "flock",
            "cat",
            "chmod",
            "cksum",
            "env",
            "uname");
    private static final List<String> MODULES = List.of(
            "log-storage",
            "coordination-api",
            "coordination-zk",
            "coordination-etcd",
            "replication",
            "extras/backup",
            "extras/coordination-postgres",
            "extras/kafka",
            "extras/remote-s3",
            "extras/statemachine",
            "testing/sim",
            "extras/tools");
    private static final FileTime OLD = FileTime.fromMillis(1_000_000_000_000L);
    private static final String SOURCE = "replication/src/main/Some.java";

    @TempDir
    Path root = Path.of("");

    private Path project = Path.of("");
    private Path bin = Path.of("");

    /** The result of running the script. */
    private record Launched(int exitCode, String output) {}

    @BeforeEach
    void layOut() throws IOException {
        project = Files.createDirectory(root.resolve("project"));
        bin = Files.createDirectory(root.resolve("bin"));
        link(TOOLS);
        Files.copy(launcher(), project.resolve("tidemark"));
        Files.setPosixFilePermissions(project.resolve("tidemark"), PosixFilePermissions.fromString("rwxr-xr-x"));
        for (String module : MODULES) {
            source(module + "/pom.xml");
            source(module + "/src/main/Some.java");
        }
        source("pom.xml");
        script("java", """
                [[ $1 == @* && $2 == -version && -n $OTHER_JVM ]] && { echo 'Unrecognized VM option'; exit 1; }
                [[ $1 == -version || $2 == -version ]] && { echo 'openjdk version "17.0.15"'; exit 0; }
                printf 'java:'; printf ' %s' "$@"; echo; exit ${JAVA_EXIT:-0}
                """);
        script("javac", "exit 0");
        script(
                "mvn",
                "echo \"mvn: $*\"; cd \"$PWD\"; mkdir -p extras/tools/target/lib;"
                        + " touch extras/tools/target/tidemark-tools-1.jar");
    }

    private void link(List<String> tools) throws IOException {
        for (String tool : tools) {
            for (String directory : List.of("/bin/", "/usr/bin/")) {
                if (Files.exists(Path.of(directory + tool)) && !Files.exists(bin.resolve(tool))) {
                    Files.createSymbolicLink(bin.resolve(tool), Path.of(directory + tool));
                }
            }
        }
    }

    private static Path launcher() {
        Path directory = Path.of("").toAbsolutePath();
        while (!Files.exists(directory.resolve("tidemark"))) {
            directory = Objects.requireNonNull(directory.getParent(), "no launcher above the working directory");
        }
        return directory.resolve("tidemark");
    }

    private void source(String path) throws IOException {
        Path file = project.resolve(path);
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        Files.writeString(file, "");
        Files.setLastModifiedTime(file, OLD);
        Files.setLastModifiedTime(file.getParent(), OLD);
    }

    private void touch(String path, int secondsAfterOld) throws IOException {
        Files.setLastModifiedTime(
                project.resolve(path), FileTime.from(OLD.toInstant().plusSeconds(secondsAfterOld)));
    }

    /** Leaves what mvn package does, in a build of these modules from second 10 to second 20. */
    private void packageWithMaven(List<String> modules) throws IOException {
        source("extras/tools/target/lib/some.jar");
        source("extras/tools/target/tidemark-tools-1.jar");
        touch("extras/tools/target/tidemark-tools-1.jar", 20);
        List<String> projects = modules.stream()
                .map(module ->
                        "MavenProject: io.tidemark:tidemark-" + Path.of(module).getFileName() + ":1")
                .toList();
        Files.writeString(
                project.resolve("extras/tools/target/last-build"),
                OLD.toInstant().plusMillis(10_001) + "\n" + projects + "\n");
    }

    private boolean builds() throws Exception {
        Launched run = launch(project.resolve("tidemark"), Map.of());
        assertEquals(0, run.exitCode(), run.output());
        return run.output().contains("mvn: ");
    }

    private void script(String name, String body) throws IOException {
        Path file = Files.writeString(bin.resolve(name), "#!" + bin.resolve("bash") + "\n" + body + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private Launched launch(Path script, Map<String, String> more, String... args) throws Exception {
        List<String> command = new ArrayList<>(List.of(script.toString()));
        command.addAll(List.of(args));
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(root.toFile()).redirectErrorStream(true);
        builder.environment().clear();
        builder.environment().put("PATH", bin.toString());
        builder.environment().put("HOME", root.toString());
        builder.environment().putAll(more);
        Process process = builder.start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Launched(process.waitFor(), output);
    }

    // The first time it builds and says so; the second time it does not.
    @Test
    void shouldBuildOnceThenRun() throws Exception {
        Launched first = launch(project.resolve("tidemark"), Map.of(), "topic", "list");

        assertEquals(0, first.exitCode(), first.output());
        assertTrue(first.output().startsWith("tidemark: building the jars (the first time"), first.output());
        assertTrue(first.output().contains("mvn: -q -B -ntp -Dstyle.color=never package -Dminimal"), first.output());
        assertTrue(first.output().contains(" -Dmaven.test.skip "), first.output());
        assertTrue(first.output().contains("-pl extras/tools -am\n"), first.output());
        Launched second = launch(project.resolve("tidemark"), Map.of(), "topic", "list");
        assertEquals(
                "java: --add-exports java.base/jdk.internal.misc=ALL-UNNAMED @"
                        + project.toRealPath().resolve("extras/tools/src/dist/compiler.options")
                        + " -XX:+UseSerialGC -XX:TieredStopAtLevel=1"
                        + " -Dtidemark.interactive=false -Dtidemark.screen=false -Dtidemark.commit=unknown -cp "
                        + project.toRealPath().resolve("extras/tools/target/tidemark-tools-1.jar")
                        + " io.tidemark.tools.Tidemark topic list\n",
                second.output());
    }

    // A service's user runs what an administrator has built.
    @Test
    void shouldMakeTheJarsAsReadableAsOtherFiles() throws Exception {
        packageWithMaven(MODULES);
        Path jar = project.resolve("extras/tools/target/lib/some.jar");
        var usual = Files.getPosixFilePermissions(jar);
        Files.setPosixFilePermissions(jar, PosixFilePermissions.fromString("rw-------"));

        assertFalse(builds());
        assertEquals(
                usual.contains(OTHERS_READ), Files.getPosixFilePermissions(jar).contains(OTHERS_READ));
    }

    @Test
    void shouldRunTheJarOfTheLastBuildAmongSeveralVersions() throws Exception {
        packageWithMaven(MODULES);
        source("extras/tools/target/tidemark-tools-2.jar");
        Files.writeString(
                project.resolve("extras/tools/target/last-build"), "tidemark-tools-2.jar\n", StandardOpenOption.APPEND);

        Launched run = launch(project.resolve("tidemark"), Map.of());

        assertTrue(run.output().contains("/tidemark-tools-2.jar "), run.output());
    }

    // A source that was edited since is built.
    @Test
    void shouldBuildAgainWhenASourceIsNewer() throws Exception {
        launch(project.resolve("tidemark"), Map.of());
        Path source = project.resolve(SOURCE);
        Files.setLastModifiedTime(source, FileTime.fromMillis(System.currentTimeMillis() + 60_000));

        Launched again = launch(project.resolve("tidemark"), Map.of());

        assertTrue(again.output().contains("mvn: "), again.output());
    }

    @Test
    void shouldRunTheJarsOfAMavenBuildUntilASourceIsEdited() throws Exception {
        packageWithMaven(MODULES);
        assertFalse(builds());
        assertFalse(builds());

        touch(SOURCE, 30);

        assertTrue(builds());
        assertFalse(builds());
    }

    @ParameterizedTest
    @ValueSource(strings = {SOURCE, "pom.xml"})
    void shouldBuildAfterAnEditDuringAMavenBuild(String path) throws Exception {
        packageWithMaven(MODULES);
        touch(path, 15);

        assertTrue(builds());
    }

    @Test
    void shouldBuildAfterAnEditDuringItsOwnBuild() throws Exception {
        // The loop ends when the file system's clock has passed the start of the build.
        script(
                "mvn",
                "echo 'mvn: '; t=extras/tools/target; mkdir -p $t/lib; touch $t/now;"
                        + " until [[ " + SOURCE + " -nt $t/now ]]; do touch " + SOURCE + "; done;"
                        + " touch $t/tidemark-tools-1.jar");

        assertTrue(builds());
        assertTrue(builds());
    }

    @Test
    void shouldBuildAfterASourceIsDeleted() throws Exception {
        packageWithMaven(MODULES);
        assertFalse(builds());

        Files.delete(project.resolve(SOURCE));

        assertTrue(builds());
    }

    @Test
    void shouldBuildIfMavenLeftOutAModule() throws Exception {
        packageWithMaven(MODULES.subList(1, MODULES.size()));

        assertTrue(builds());
    }

    // Through a link, a link to a link, from elsewhere; arguments with spaces, JVM options, exit code.
    @Test
    void shouldRunThroughLinksAndPassEverythingOn() throws Exception {
        launch(project.resolve("tidemark"), Map.of());
        Path link = Files.createSymbolicLink(root.resolve("link"), project.resolve("tidemark"));
        Path relative = Files.createSymbolicLink(root.resolve("relative"), Path.of("link"));
        assertTrue(Files.isSymbolicLink(link));

        Launched run = launch(
                relative,
                Map.of("TIDEMARK_OPTS", "-Xmx1g -Da=b", "JAVA_EXIT", "7"),
                "produce",
                "--key-separator",
                "a b");

        assertEquals(7, run.exitCode());
        assertTrue(run.output().contains(" -Xmx1g -Da=b -cp "), run.output());
        assertTrue(run.output().endsWith("io.tidemark.tools.Tidemark produce --key-separator a b\n"), run.output());
    }

    /** Returns the checkout's launcher or the distribution's, with a class archive. */
    private Path withArchive(boolean isDistribution) throws Exception {
        if (!isDistribution) {
            builds();
            source("extras/tools/target/classes.jsa");
            return project.resolve("tidemark");
        }
        for (String file : List.of("lib/tidemark-tools-1.jar", "lib/Z.jar", "lib/a.jar", "classes.jsa", "bin/other")) {
            source(file);
        }
        Files.writeString(project.resolve("classes.jsa.sum"), "4294967295 0\n");
        Path script = project.resolve("bin/tidemark");
        Files.copy(launcher().resolveSibling("extras/tools/src/dist/tidemark"), script);
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
        return script;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldTuneTheCompilerOnlyOfAJvmThatKnowsTheOptions(boolean isDistribution) throws Exception {
        Path script = withArchive(isDistribution);
        assertTrue(launch(script, Map.of()).output().contains("/compiler.options "));

        Launched other = launch(script, Map.of("OTHER_JVM", "1"));

        assertEquals(0, other.exitCode(), other.output());
        assertTrue(other.output().startsWith("java: --add-exports "), other.output());
        assertFalse(other.output().contains("compiler.options"), other.output());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotOverrideTheUsersOptions(boolean isDistribution) throws Exception {
        Path script = withArchive(isDistribution);
        for (String variable : List.of("TIDEMARK_OPTS", "JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS")) {
            String tuned = launch(script, Map.of(variable, "-Xmx1g -XX:Tier4CompileThreshold=1"))
                    .output();
            assertTrue(!tuned.contains("compiler.options") && tuned.contains("-XX:SharedArchiveFile="), tuned);

            String cached =
                    launch(script, Map.of(variable, "-XX:AOTCache=own.aot")).output();
            assertTrue(cached.contains("compiler.options") && !cached.contains("-XX:SharedArchiveFile="), cached);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldChooseACollectorOnlyForAClientWhoseUserHasNone(boolean isDistribution) throws Exception {
        Path script = withArchive(isDistribution);
        String consume = launch(script, Map.of(), "consume").output();
        assertTrue(consume.contains("-XX:+UseSerialGC") && !consume.contains("TieredStopAtLevel"), consume);
        assertFalse(launch(script, Map.of(), "broker").output().contains("Serial"));

        // The JVM refuses to start with two collectors.
        for (String variable : List.of("TIDEMARK_OPTS", "JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS")) {
            for (String own : List.of("-XX:+UseZGC", "@own.options", "-XX:VMOptionsFile=own")) {
                String output = launch(script, Map.of(variable, own), "topic").output();
                assertTrue(output.startsWith("java: ") && !output.contains("Serial"), output);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldTakeTheVersionOfAKnownJvmFromItsFiles(boolean isDistribution) throws Exception {
        Path script = withArchive(isDistribution);
        Files.createFile(Files.createDirectories(root.resolve("lib/server")).resolve("classes.jsa"));
        Files.writeString(root.resolve("release"), "IMPLEMENTOR=\"Some\"\nJAVA_VERSION=\"25.0.3\"\n");
        // If asked, this Java would claim version 17 and reject the compiler's options.
        Map<String, String> other = Map.of("OTHER_JVM", "1");

        String known = launch(script, other).output();
        assertTrue(known.contains("--enable-native-access") && known.contains("compiler.options"), known);

        Files.writeString(root.resolve("release"), "JAVA_VERSION=\"170\"\n");
        String asked = launch(script, other).output();
        assertTrue(asked.startsWith("java: --add-exports ") && !asked.contains("--enable-native-access"), asked);
    }

    @Test
    void shouldArchiveTheClassesOfAMavenBuildWithoutWaiting() throws Exception {
        link(List.of("nice", "mv", "mkfifo"));
        script("sync", "exit 0");
        script("java", """
                [[ $* == *-version ]] && { echo 'version "17'; exit; }
                [[ $1 == -XX:ArchiveClassesAtExit=* ]] || { echo "$*"; exit; }
                echo partial >"${1#*=}"; read -r -t 60 <>"$HOME/finish"
                """);
        script("make-pipe", "mkfifo $HOME/finish");
        launch(bin.resolve("make-pipe"), Map.of());
        packageWithMaven(MODULES);

        assertFalse(builds());
        assertFalse(launch(project.resolve("tidemark"), Map.of()).output().contains("classes.jsa"));

        Files.writeString(root.resolve("finish"), "\n");
        TestDeadline.await("the archive", () -> Files.exists(project.resolve("extras/tools/target/classes.jsa")));
        assertTrue(launch(project.resolve("tidemark"), Map.of()).output().contains("-XX:SharedArchiveFile="));
    }

    @Test
    void shouldSilentlyLeaveOutAnArchiveThatIsDamagedOrHasNoChecksum() throws Exception {
        Path script = withArchive(true);
        Files.writeString(project.resolve("classes.jsa"), "damaged");
        String damaged = launch(script, Map.of()).output();
        assertTrue(damaged.startsWith("java: ") && !damaged.contains("classes.jsa"), damaged);

        Files.delete(project.resolve("classes.jsa.sum"));
        assertEquals(damaged, launch(script, Map.of()).output());
    }

    @Test
    void shouldListTheJarsOfTheDistributionInAFixedOrder() throws Exception {
        Path script = withArchive(true);
        script("java", "echo 'version \"17' $CLASSPATH");

        String output = launch(script, Map.of("CLASSPATH", "other.jar")).output();

        assertEquals(
                "version \"17 Z.jar:a.jar:tidemark-tools-1.jar\n", output.replace(project.toRealPath() + "/lib/", ""));
    }

    // An old Java is no Java; without a package manager it says what to install.
    @Test
    void shouldSayWhatToInstall() throws Exception {
        script("java", "echo 'openjdk version \"11.0.2\"'");
        Launched old = launch(project.resolve("tidemark"), Map.of());
        assertEquals(1, old.exitCode());
        assertTrue(
                old.output().startsWith("tidemark: Java 17 or newer is missing; install a JDK (17 or newer) and Maven"),
                old.output());

        script("java", "echo 'openjdk version \"21.0.1\"'");
        Files.delete(bin.resolve("mvn"));
        Launched noMaven = launch(project.resolve("tidemark"), Map.of());
        assertEquals(1, noMaven.exitCode());
        assertTrue(noMaven.output().startsWith("tidemark: Maven is missing; install a JDK"), noMaven.output());
    }

    // A build that fails is reported, and the next call tries again.
    @Test
    void shouldReportAFailedBuild() throws Exception {
        script("mvn", "echo 'no disk'; exit 1");

        Launched run = launch(project.resolve("tidemark"), Map.of());

        assertEquals(1, run.exitCode());
        assertTrue(run.output().contains("no disk"), run.output());
        assertTrue(run.output().contains("tidemark: the build failed, see above"), run.output());
        assertFalse(run.output().contains("java:"), run.output());
    }
}
