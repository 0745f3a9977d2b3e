package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code ./verify} and {@code .ci/run}, for a user who is not root, with a Maven that replays prepared results. */
@DisabledOnOs(OS.WINDOWS)
@Tag("slow")
class VerifyScriptTest {
    private static final Path REPOSITORY = Path.of("../..");
    private static final String TOOLS =
            "awk bash cat cp cut dirname find git grep mkdir mktemp rm sed sort tail tee touch tr xargs";
    private static final String POM = """
            <module>core</module>
            <module>extras/middle</module>
            <module>leaf</module>
            <errorprone.version>1</errorprone.version>
            """;
    private static final String SOURCE = "core/src/test/java/a/SampleTest.java";
    private static final String REPORT = "core/target/surefire-reports/TEST-a.SampleTest.xml";
    private static final String DONE = "[INFO] --- resources:3.5.0:testResources (module-done) @ tidemark-core ---\n";
    private static final String PASSED = "  <testcase name=\"passes\" classname=\"a.SampleTest\" time=\"0.1\"/>\n";

    @TempDir
    Path root;

    private record Result(int status, String output) {
        void assertHas(int expectedStatus, String... texts) {
            assertEquals(expectedStatus, status, output);
            for (String text : texts) {
                assertTrue(output.contains(text), () -> text + " is missing:\n" + output);
            }
        }
    }

    @BeforeEach
    void layOut() throws IOException {
        List<String> scripts = new ArrayList<>(List.of("verify", ".ci/run"));
        try (Stream<Path> parts = Files.list(REPOSITORY.resolve("testing/gate"))) {
            parts.forEach(part -> scripts.add("testing/gate/" + part.getFileName()));
        }
        for (String file : scripts) {
            Files.createDirectories(root.resolve(file).getParent());
            Files.copy(REPOSITORY.resolve(file), root.resolve(file), StandardCopyOption.COPY_ATTRIBUTES);
        }
        write("pom.xml", POM);
        String kinds = Files.readString(root.resolve("verify")).replaceFirst("(?s).*\nkinds=\\(([^)]*)\\).*", "$1");
        write(SOURCE, kinds.replaceAll("(\\S+)", "@Tag(\"sample-$1\")"));
        for (String program : List.of("etcd", "chromium", "kcat", "gpg", "weed", "minio", "postgres", "pgbouncer")) {
            program(program, "");
        }
        for (String type : List.of("ext4", "xfs", "btrfs")) {
            program("mkfs." + type, "");
        }
        program("id", "echo 1000");
        program("javac", "echo javac 17.0.1");
        program("java", "");
        // The root is also JAVA_HOME, so that the script finds a newer JDK on every machine.
        write("release", "JAVA_VERSION=\"25.0.1\"\n");
        program("mvn", """
                echo "$@" >>calls
                mkdir -p core/target/surefire-reports
                case "$*" in *-Pstyle* | *-Plint*) ;; *)
                  [ ! -f report.xml ] || { cp report.xml %1$s && touch -t 209901010000 %1$s; }
                esac
                case "$*" in *-amd*) cat reactor && exit ;; esac
                if [ -f failing ] && echo "$@" | grep -qf failing; then cat failure && exit "$(cat failure-status)"; fi
                cat output
                exit "$(cat status)"
                """.formatted(REPORT));
        for (String tool : TOOLS.split(" ", -1)) {
            Path found = Stream.of(System.getenv("PATH").split(File.pathSeparator))
                    .map(directory -> Path.of(directory, tool))
                    .filter(Files::isExecutable)
                    .findFirst()
                    .orElseThrow();
            Files.createSymbolicLink(root.resolve("bin").resolve(tool), found);
        }
        maven(0, DONE, PASSED);
    }

    @Test
    void shouldPrintALinePerModuleAndKeepMavensOutputInAFile() throws Exception {
        maven(0, "a line that a test logged\n" + DONE, PASSED);

        Result result = run("./verify");

        result.assertHas(0, "verify: 1 passed, 0 failed, 0 skipped", "Ran:\n  the quick tests", "(./verify --full)");
        assertTrue(result.output.lines().anyMatch(line -> line.matches(".* s +core +1 passed.*")), result.output);
        assertFalse(result.output.contains("a test logged"), result.output);
        assertTrue(Files.readString(root.resolve("target/verify-gate.log")).contains("a test logged"));
    }

    @Test
    void shouldNameEveryFailureAlthoughMavenSucceeds() throws Exception {
        maven(0, DONE, """
                  <testcase name="first" classname="a.SampleTest" time="1,001.5">
                    <failure message="expected: &lt;1&gt;&#10;more" type="AssertionError"><![CDATA[trace
                  <testcase name="quoted" classname="a.Output" time="0"/>
                ]]></failure>
                  </testcase>
                  <testcase name="second(int)[2]" classname="a.SampleTest" time="0">
                    <error type="java.lang.NullPointerException"><![CDATA[trace]]></error>
                  </testcase>
                """ + PASSED);

        run("./verify")
                .assertHas(
                        1,
                        "a.SampleTest#first: expected: <1>\n",
                        "a.SampleTest#second(int)[2]: java.lang.NullPointerException",
                        REPORT,
                        "verify: 1 passed, 2 failed, 0 skipped");
    }

    @Test
    void shouldFailIfATestJvmEndsWithoutAReport() throws Exception {
        maven(0, "[ERROR] There was a timeout in the fork\n" + DONE, PASSED);

        run("./verify").assertHas(1, "There was a timeout in the fork");
    }

    @Test
    void shouldNameACompilerErrorAndTheModulesThatItStopped() throws Exception {
        maven(1, """
                [ERROR] /core/Some.java:[3,7] cannot find symbol
                [INFO] Tidemark core ...... FAILURE [  1.0 s]
                [INFO] Tidemark tools ..... SKIPPED
                """, "");

        run("./verify")
                .assertHas(1, "Some.java:[3,7] cannot find symbol", "failed: Tidemark core", "Tidemark tools, because");
    }

    @Test
    void shouldReportTheTestsOfMissingProgramsAsLeftOut() throws Exception {
        for (String program : List.of("etcd", "chromium", "kcat", "weed", "minio")) {
            Files.delete(root.resolve("bin").resolve(program));
        }
        maven(0, DONE, """
                  <testcase name="reads" classname="a.SampleTest" time="0">
                    <skipped type="TestAbortedException"><![CDATA[TestAbortedException: kcat is missing; Debian: get it
                trace
                ]]></skipped>
                  </testcase>
                """);

        run("./verify", "--full").assertHas(0, "tests of SampleTest: kcat is missing; Debian: get it\n", "1 skipped");
        run("./verify", "--long").assertHas(1, "etcd is missing; install it");
        run(".ci/run").assertHas(1, "etcd is missing; install it");
    }

    @Test
    void shouldNotStartMavenIfAMutantDoesNotMatch() throws Exception {
        program("java", "echo mutant=stale >&2; exit 1");

        run("./verify").assertHas(2, "mutant=stale", "mutants.txt");

        assertFalse(Files.exists(root.resolve("calls")));
    }

    @Test
    void shouldFailIfASlowKindHasNoSample() throws Exception {
        write(SOURCE, Files.readString(root.resolve(SOURCE)).replace("sample-crash", "sample-typo"));

        run("./verify").assertHas(1, "no test has the tag sample-crash", "names no kind", "sample-typo");
    }

    @Test
    void shouldNotCountTheReportOfAnEarlierRun() throws Exception {
        Files.setLastModifiedTime(write(REPORT, PASSED), FileTime.fromMillis(1_000_000_000_000L));
        Files.delete(root.resolve("report.xml"));

        run("./verify").assertHas(1, "did not run: kind=crash");
    }

    @Test
    void shouldLintFirstAndCompileOnceInCi() throws Exception {
        Path compilerState = write("core/target/maven-status/compiler/compile/default-compile/inputFiles.lst", "");

        run(".ci/run").assertHas(0, "Checkstyle, on all files", "(./verify --long)");

        List<String> calls = calls();
        assertEquals(3, calls.size(), calls::toString);
        assertMatches(".* validate -Pstyle .*", calls.get(0));
        assertMatches(".* package -Plint -DskipTests .*", calls.get(1));
        assertFalse(Files.exists(compilerState), "the linters would find nothing to compile");
        assertMatches(".*-Dtidemark.host.jdk=" + root + " .* -Pcompiled .*", calls.get(2));
        assertFalse(calls.get(2).matches(".*(!dist|extras.skip|tags=).*"), calls::toString);
    }

    @Test
    void shouldFindAJdkForANamedTestOfVirtualThreads() throws Exception {
        write("core/src/test/java/a/SomeVirtualThreadsTest.java", "");

        run("./verify", "--test", "SomeVirtualThreadsTest");

        assertMatches(".*-Dtidemark.host.jdk=" + root + " .*", calls().get(0));
    }

    @Test
    void shouldRunInTheRemainderTheSlowTestsThatTheGateLeavesOut() throws Exception {
        run("./verify").assertHas(0);
        run("./verify", "--remainder").assertHas(0, "the tests of a plain ./verify");

        List<String> calls = calls();
        String samples = calls.get(0).replaceFirst(".*-Dtest.first.tags=!long & \\(!slow \\| (.*?)\\) -.*", "$1");
        assertTrue(calls.get(3).contains("-Dtest.first.tags=slow & !long & !(" + samples + ")"), calls::toString);
        assertFalse(calls.get(3).matches(".*(!dist|extras.skip).*"), calls::toString);
    }

    @Test
    void shouldShowAFormatErrorAtOnceAndStillRunEveryTest() throws Exception {
        // With --fail-never, Maven's status is 0.
        failIf("Pstyle", 0, """
                [INFO] BUILD FAILURE
                [ERROR] Failed to execute goal spotless: The following files had format violations:
                [ERROR]     src/main/java/a/Some.java
                [ERROR]         +import a.Other;
                """);

        Result result = run(".ci/run");

        result.assertHas(1, "verify: 1 passed");
        assertMatches("(?s).*a/Some.java.*running the quick and the slow.*Failures:.*a/Some.java.*", result.output);
    }

    @Test
    void shouldCompileWithoutTheLintersAfterALintError() throws Exception {
        failIf("Plint", 1, "[ERROR] /core/Some.java:[3,7] [NullAway] may be null\n");

        run(".ci/run").assertHas(1, "[NullAway] may be null", "verify: 1 passed");

        assertFalse(calls().get(2).contains("-Pcompiled"), calls()::toString);
    }

    @Test
    void shouldLintTheFilesThatDifferFromTheLintedCommit() throws Exception {
        write("core/src/main/java/a/Old.java", "");
        write("core/src/main/java/a/Edited.java", "");
        commitAsLinted();
        write("core/src/main/java/a/Edited.java", "class Edited {}");
        write("leaf/src/test/java/b/NewTest.java", "");

        run("./verify", "--lint").assertHas(0, "on the files that changed since HEAD");

        String files = " -Dlint.files=**/a/Edited.java,**/b/NewTest.java ";
        calls().forEach(call -> assertTrue(call.contains(files), call));
        run("./verify", "--lint", "--long").assertHas(0, "on all files");
        write("reactor", "");
        run("./verify", "--long", "--module", "core").assertHas(0, "on the files that changed since HEAD");
    }

    @ParameterizedTest
    @CsvSource({
        ".mvn/checkstyle-test.xml, a new rule",
        "pom.xml, <errorprone.version>2</errorprone.version>",
        "testing/gate/linted-commit, 0123abcd"
    })
    void shouldLintAllFilesIfTheLintedCommitProvesNothing(String file, String content) throws Exception {
        commitAsLinted();
        write(file, content);

        run("./verify", "--lint").assertHas(0, "on all files");
    }

    @Test
    void shouldTestAChangedModuleWithItsDependentsAndTheReadersOfAChangedPage() throws Exception {
        write("core/src/test/java/a/PageTest.java", "Path.of(\"../README.md\")");
        write("leaf/src/test/java/c/LeafIT.java", "");
        commitAsLinted();
        write("extras/middle/src/test/java/b/MiddleTest.java", "");
        write("README.md", "");
        write("reactor", "[INFO] ---< io.tidemark:tidemark-middle >---\n[INFO] ---< io.tidemark:tidemark-leaf >---\n");

        run("./verify", "--changed").assertHas(0, "the tests of the other modules");

        assertMatches(".* validate -pl extras/middle -amd", calls().get(0));
        assertMatches(".* -am -pl core,extras/middle,leaf .*includesFile.*", calls().get(1));
        assertEquals(
                List.of("b/MiddleTest.java", "a/PageTest.java", "NoSuchTest.java"),
                Files.readAllLines(root.resolve("target/verify-gate.surefire")));
        assertEquals(
                List.of("c/LeafIT.java", "NoSuchIT.java"),
                Files.readAllLines(root.resolve("target/verify-gate.failsafe")));
    }

    @Test
    void shouldTestEverythingAfterAChangeOutsideTheModules() throws Exception {
        commitAsLinted();
        run("./verify", "--changed").assertHas(2, "no file has changed");
        write("testing/support/Shared.java", "");

        run("./verify", "--changed").assertHas(0, "all modules are tested");

        assertFalse(calls().get(0).contains("-pl"), calls()::toString);
        run("./verify", "--module", "nowhere").assertHas(2, "directory=nowhere", "core extras/middle leaf");
    }

    @Test
    void shouldFailIfANamedTestDidNotRun() throws Exception {
        run("./verify", "--test", "SampleTest#pass*").assertHas(0, "verify: 1 passed");
        run("./verify", "--test", "SampleTest#pass").assertHas(2, "no test ran");
        run("./verify", "--quick", "--test", "SampleTest").assertHas(2, "cannot be combined");
    }

    private void maven(int status, String output, String report) throws IOException {
        write("status", Integer.toString(status));
        write("output", output);
        write("report.xml", report);
    }

    private void failIf(String argument, int status, String output) throws IOException {
        write("failing", argument);
        write("failure-status", Integer.toString(status));
        write("failure", output);
    }

    private List<String> calls() throws IOException {
        return Files.readAllLines(root.resolve("calls"));
    }

    private static void assertMatches(String pattern, String text) {
        assertTrue(text.matches(pattern), text);
    }

    private void commitAsLinted() throws IOException, InterruptedException {
        write("testing/gate/linted-commit", "HEAD\n");
        write(".gitignore", "target\ncalls\nreactor\n");
        run("-c", "git init -q && git add . && git -c user.name=a -c user.email=a@example.org commit -qm first")
                .assertHas(0);
    }

    private void program(String name, String script) throws IOException {
        assertTrue(write("bin/" + name, "#!/bin/sh\n" + script + "\n").toFile().setExecutable(true));
    }

    private Path write(String file, String content) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        return Files.writeString(root.resolve(file), content);
    }

    private Result run(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(root.resolve("bin/bash").toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(root.toFile()).redirectErrorStream(true);
        Map<String, String> environment = builder.environment();
        environment.clear();
        environment.put("PATH", root.resolve("bin").toString());
        environment.put("JAVA_HOME", root.toString());
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        return new Result(process.waitFor(), output);
    }
}
