package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code ./release}, with a Git that serves a directory as HEAD, and a Maven that keeps its sources and stops. */
@DisabledOnOs(OS.WINDOWS)
class ReleaseScriptTest {
    private static final Path REPOSITORY = Path.of("../..");
    private static final int MAVEN_STATUS = 7;
    private static final String ZOOKEEPER = "docs/operations/zookeeper.md";
    private static final String DEPENDENCIES = "docs/guide/dependencies.md";

    @TempDir
    Path root;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0.6   | 0.5.0          | version=0.5.0, newest=0.6.0; run ./release 0.6.0
            0.6   | 0.6.1          | version=0.6.1, newest=0.6.0
            0.6.1 | 0.6.10         | version=0.6.10, newest=0.6.1
            0.6   | 0.6.0-SNAPSHOT | usage: ./release VERSION
            """)
    void shouldRejectAnotherNumberBeforeItBuilds(String heading, String version, String advice) throws Exception {
        String output = release(heading, version, 2);

        assertTrue(output.contains(advice), output);
        assertFalse(Files.exists(root.resolve("built")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --url                                                             | --url needs a value
            --url;--maintainer;A <a@example.org>                              | --url needs a value
            --url;https://example.org                                         | needs both --url and --maintainer
            --sign;key                                                        | needs both --url and --maintainer
            --url=example.org;--maintainer=A <a@example.org>                  | --url needs an https address
            --url=https://secret@example.org;--maintainer=A <a@example.org>   | --url needs an https address
            --url=https://example.org;--maintainer=A                          | maintainer=A
            --url=https://example.org;--maintainer=<a@example.org>            | needs a name and an address
            --url=https://example.org;--maintainer=A <a@example.org>;--sign=k | no such secret key: key=k
            """)
    void shouldRejectBadAddressesBeforeItBuilds(String options, String advice) throws Exception {
        String output = release("0.6", "0.6.0", 2, options.split(";", -1));

        assertTrue(output.contains(advice), output);
        assertFalse(output.contains("secret@"), output);
        assertFalse(Files.exists(root.resolve("built")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "-rc1"})
    void shouldWriteTheNumberIntoThePomAndTheDependenciesOfThePages(String suffix) throws Exception {
        String version = newestVersion() + suffix;

        release(newestHeading(), version, MAVEN_STATUS);

        assertTrue(built("pom.xml").contains("<revision>" + version + "</revision>"));
        assertTrue(built("pom.xml").contains("<tidemark.release>" + version + "</tidemark.release>"));
        assertTrue(built("README.md").contains("<version>" + version + "</version>"));
        assertTrue(built("README.md").contains("-Drevision=" + version + " "));
        assertFalse(built("pom.xml").contains("<scm") || built("pom.xml").contains("<developers"));
        assertTrue(built(DEPENDENCIES).contains("io.tidemark:tidemark-bom:" + version + "\""));
        assertTrue(built(DEPENDENCIES).contains("tidemark-" + version + "-cli.tar.gz"));
        assertEquals(Files.readString(REPOSITORY.resolve(ZOOKEEPER)), built(ZOOKEEPER));
    }

    @Test
    void shouldReportTheReleaseThatHeadsTheChangelog() throws IOException {
        String reported = CommandRun.of("--version").outLines().get(0).replaceFirst("tidemark ([\\d.]+).*", "$1");

        assertEquals(newestVersion(), reported, "set tidemark.release in pom.xml to the changelog's first number");
    }

    private static String newestHeading() throws IOException {
        return Files.readAllLines(REPOSITORY.resolve("CHANGELOG.md")).stream()
                .filter(line -> line.startsWith("## "))
                .map(line -> line.split(" ", -1)[1])
                .findFirst()
                .orElseThrow();
    }

    private static String newestVersion() throws IOException {
        return newestHeading().replaceFirst("^\\d+\\.\\d+$", "$0.0");
    }

    private String release(String heading, String version, int status, String... options)
            throws IOException, InterruptedException {
        for (String file : List.of("pom.xml", "extras/bom/pom.xml", "README.md", DEPENDENCIES, ZOOKEEPER)) {
            write("head/" + file, Files.readString(REPOSITORY.resolve(file)));
        }
        write("head/CHANGELOG.md", "# Changelog\n\n## " + heading + "\n\n## 0.5 (commit a8016c0d)\n");
        write(".git", "");
        program("git", "case $1 in show) cat head/CHANGELOG.md ;; archive) tar -c -f - -C head . ;; esac");
        program("mvn", "cp -R . \"$BUILT\"; exit " + MAVEN_STATUS);
        program("jar", "");
        program("openssl", "");
        program("gpg", "exit 2");
        Files.copy(REPOSITORY.resolve("release"), root.resolve("release"));
        ProcessBuilder builder = new ProcessBuilder("bash", "release", version)
                .directory(root.toFile())
                .redirectErrorStream(true);
        builder.command().addAll(List.of(options));
        builder.environment().put("PATH", root.resolve("bin") + ":" + System.getenv("PATH"));
        builder.environment().put("BUILT", root.resolve("built").toString());
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertEquals(status, process.waitFor(), output);
        return output;
    }

    private String built(String file) throws IOException {
        return Files.readString(root.resolve("built").resolve(file));
    }

    private void program(String name, String script) throws IOException {
        assertTrue(write("bin/" + name, "#!/bin/sh\n" + script + "\n").toFile().setExecutable(true));
    }

    private Path write(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        return Files.writeString(root.resolve(file), text);
    }
}
