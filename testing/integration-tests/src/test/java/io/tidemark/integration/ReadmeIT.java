package io.tidemark.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the programs and commands of the README, the tutorial and the listener's guide on the packaged jars. */
@Tag("slow")
final class ReadmeIT {
    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
    private static final long TIMEOUT_SECONDS = 240;
    private static final Pattern BLOCK = Pattern.compile("(?s)```(java|sh|text)\n(.*?)```");
    private static final Pattern DEMO_OUTPUT = Pattern.compile("(?s)```text\n[^`]*result: OK\n```");
    private static final Pattern PORT = Pattern.compile("\\b1\\d{4}\\b");
    private static final String SIMULATION = "(?m)^\\./tidemark simulate .*\n";
    private static final String END_OF_BLOCK = "end-of-block";

    /** Stops at the first failed command. Status 143 is what {@code wait} returns for a JVM after SIGTERM. */
    private static final String PRELUDE = """
            trap 'status=$?; ((status == 143)) || { echo "failed: $BASH_COMMAND"; exit $status; }' ERR
            trap 'for job in $(jobs -pr); do kill -9 $job; done' EXIT
            """;

    @TempDir
    Path checkout;

    /** Mirrors the checkout with a fresh build stamp, so that the launcher does not rebuild jars that are in use. */
    @BeforeEach
    void mirrorCheckout() throws IOException {
        linkAllExcept("", "tidemark", "extras");
        linkAllExcept("extras", "tools");
        linkAllExcept("extras/tools", "target");
        linkAllExcept("extras/tools/target", ".built", ".lock", "classes.jsa");
        Files.copy(ROOT.resolve("tidemark"), checkout.resolve("tidemark"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.createFile(checkout.resolve("extras/tools/target/.built"));
        Path maven = Files.createDirectory(checkout.resolve("no-maven")).resolve("mvn");
        Files.writeString(maven, "#!/bin/sh\necho 'the launcher tried to rebuild' >&2\nexit 1\n");
        assertTrue(maven.toFile().setExecutable(true));
    }

    @Test
    void shouldRunTheReadme() throws Exception {
        String readme = Files.readString(ROOT.resolve("README.md"));
        String demo =
                DEMO_OUTPUT.matcher(readme).results().findFirst().orElseThrow().group();
        // The demo's figures differ from run to run, and so do the brokers that it names.
        String expected = demo.replaceAll("\\(.*\\)|(?<=of the kill, ).*|\\d[\\d,.]*", "...");

        run(readme.replace(demo, "")
                // The demo's command is in the last block before the first program, and its output further down.
                .replaceFirst("(?=```java)", expected + "\n")
                // The build that runs this test has built and tested the jars.
                .replaceAll("(?m)^(mvn|\\./verify) .*\n", "")
                .replaceAll(SIMULATION, "")
                .replace("tidemark demo", "tidemark demo --records 20000"));
    }

    @Test
    @Tag("long")
    void shouldRunTheSimulationsOfTheReadme() throws Exception {
        String commands = Pattern.compile(SIMULATION)
                .matcher(Files.readString(ROOT.resolve("README.md")))
                .results()
                .map(MatchResult::group)
                .collect(Collectors.joining());

        String output = bash(PRELUDE
                + commands.replaceAll("--seeds \\d+", "--seed 1")
                        // One that a scenario detects. MutantTest runs them all.
                        .replace("--mutant all", "--mutant high-watermark-over-stored-isr-only"));

        assertTrue(output.contains("mutants 1, killed 1"), output);
    }

    @Test
    @Tag("long")
    void shouldRunTheTutorial() throws Exception {
        String page = withFreePorts(Files.readString(ROOT.resolve("docs/tutorial.md")));

        run(page.replace("/tmp/", checkout.toRealPath() + "/"));

        assertFalse(Files.exists(checkout.resolve("tidemark-tutorial")), "the tutorial did not clean up");
    }

    @Test
    @Tag("long")
    void shouldRunTheServiceWithAListener() throws Exception {
        String page = Files.readString(ROOT.resolve("docs/guide/listeners.md"));

        run(page.replace("19092", String.valueOf(FreePorts.next())));

        assertFalse(Files.exists(checkout.resolve("billing-data")), "the page did not clean up");
    }

    /** Saves the page's {@code java} blocks, runs its {@code sh} blocks and checks its {@code text} blocks. */
    private void run(String page) throws Exception {
        StringBuilder script = new StringBuilder(PRELUDE);
        List<String> expected = new ArrayList<>();
        for (MatchResult block : BLOCK.matcher(page).results().toList()) {
            String body = block.group(2);
            switch (block.group(1)) {
                case "java" -> {
                    String name = body.replaceFirst("(?s).*?public class (\\w+).*", "$1");
                    script.append("cat > " + name + ".java <<'END'\n" + body + "END\n");
                }
                case "sh" -> {
                    script.append(body + "echo " + END_OF_BLOCK + "\n");
                    expected.add("");
                }
                default -> expected.set(expected.size() - 1, body);
            }
        }
        String output = bash(script.toString());
        String[] outputs = output.split(END_OF_BLOCK, -1);
        assertEquals(expected.size() + 1, outputs.length, output);
        assertTrue(expected.stream().anyMatch(text -> !text.isEmpty()), "the page shows no output");
        for (int i = 0; i < expected.size(); i++) {
            assertPrinted(expected.get(i), outputs[i]);
        }
    }

    /** Checks that the lines were printed in this order, possibly among others. Three dots match any text. */
    private static void assertPrinted(String expected, String output) {
        Iterator<String> printed = output.lines().iterator();
        for (String line : expected.lines().filter(text -> !text.equals("...")).toList()) {
            String regex = Pattern.quote(line).replace("...", "\\E.*\\Q");
            boolean found = false;
            while (!found && printed.hasNext()) {
                found = printed.next().matches(regex);
            }
            assertTrue(found, "the page shows\n" + line + "\nbut the commands printed\n" + output);
        }
    }

    private String bash(String script) throws Exception {
        Path log = checkout.resolve("output.log");
        Path file = Files.writeString(checkout.resolve("page.sh"), script);
        ProcessBuilder builder = new ProcessBuilder("bash", file.toString())
                .directory(checkout.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().put("PATH", checkout.resolve("no-maven") + File.pathSeparator + System.getenv("PATH"));
        builder.environment().put("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=" + checkout);
        Process shell = builder.start();
        try {
            boolean ended = shell.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            String output = Files.readString(log);
            assertTrue(ended, "timed out:\n" + output);
            assertEquals(0, shell.exitValue(), output);
            return output;
        } finally {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly().waitFor();
        }
    }

    private static String withFreePorts(String page) {
        Map<String, String> ports = new HashMap<>();
        return PORT.matcher(page)
                .replaceAll(port -> ports.computeIfAbsent(port.group(), unused -> String.valueOf(FreePorts.next())));
    }

    private void linkAllExcept(String directory, String... excluded) throws IOException {
        Path mirror = Files.createDirectories(checkout.resolve(directory));
        try (Stream<Path> entries = Files.list(ROOT.resolve(directory))) {
            for (Path entry : entries.toList()) {
                if (!Set.of(excluded).contains(entry.getFileName().toString())) {
                    Files.createSymbolicLink(mirror.resolve(entry.getFileName()), entry);
                }
            }
        }
    }
}
