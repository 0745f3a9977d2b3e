package io.tidemark.integration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPath;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Node;
import org.w3c.dom.NodeList;

/**
 * Runs {@code ./release} on a commit of the working tree, and checks its bundle against the rules that Maven Central
 * documents under "Requirements" and "Publishing By Uploading a Bundle". The test uploads nothing.
 */
@Tag("slow")
final class ReleaseIT {
    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
    private static final String VERSION = "99.0.0";
    private static final long BUNDLE_BYTES_MAX = 1_000_000_000;
    private static final String URL = "https://example.org/tidemark";
    private static final String NAME = "Example & Co.";
    private static final String EMAIL = "maintainer@example.org";
    private static final String COMMIT_DATE = "2026-01-01T00:00:00Z";

    private static final String COMMIT = """
            git init -q . && git --work-tree="$ROOT" add -A && git checkout -q -- .
            printf '# Changelog\\n\\n## 99.0\\n' >CHANGELOG.md
            git -c user.name=test -c user.email="$EMAIL" -c commit.gpgsign=false commit -qam release
            """;

    private static final String RELEASE = """
            gpg -q --batch --passphrase '' --quick-generate-key "$EMAIL" ed25519 sign
            ./release $VERSION --url $URL/ --maintainer "$NAME <$EMAIL>" --sign "$EMAIL"
            mkdir upload && cd upload && jar xf ../target/release/tidemark-$VERSION-signed-bundle.zip
            for signature in $(find . -name '*.asc'); do gpg -q --verify $signature ${signature%.asc}; done
            """;

    /** Lets Maven write the POMs, and takes the jars from the build that runs this test. */
    private static final String MAVEN_WITHOUT_A_BUILD = """
            #!/usr/bin/env bash
            "$MAVEN" "${@/#package/flatten:flatten}" || exit
            for file in $(cd "$ROOT" && ls {.,extras}/*/target/tidemark-*$BUILT*.{jar,tar.gz} 2>/dev/null); do
              [ ! -d "${file%/*}" ] || ln -s "$ROOT/$file" "${file/$BUILT/$VERSION}"
            done
            """;

    private final XPath xpath = XPathFactory.newDefaultInstance().newXPath();

    @TempDir
    Path directory;

    @BeforeEach
    void requirePrograms() {
        OptionalProgram.require("git", "install Git");
        OptionalProgram.require("gpg", "install it (Debian: apt-get install gnupg)");
    }

    @Test
    @Tag("long")
    void shouldMeetTheRulesOfMavenCentral() throws Exception {
        Path maven = Files.createDirectory(directory.resolve("bin")).resolve("mvn");
        assertTrue(Files.writeString(maven, MAVEN_WITHOUT_A_BUILD).toFile().setExecutable(true));

        assertPublishable(release("clone"));
    }

    @Test
    @Tag("long")
    void shouldBuildTheSameBytesInTwoClones() throws Exception {
        Path first = release("first");
        Path second = release("second");

        assertPublishable(first);
        List<String> sums = Files.readAllLines(first.resolve("target/release/SHA256SUMS"));
        assertEquals(2, sums.size(), "the bundle and the distribution");
        assertEquals(sums, Files.readAllLines(second.resolve("target/release/SHA256SUMS")));
    }

    private void assertPublishable(Path clone) throws Exception {
        Path bundle = clone.resolve("target/release/tidemark-" + VERSION + "-signed-bundle.zip");
        assertTrue(Files.size(bundle) < BUNDLE_BYTES_MAX);
        Path group = clone.resolve("upload/io/tidemark");
        Set<Path> unexplained = new TreeSet<>();
        try (Stream<Path> files = Files.walk(clone.resolve("upload"))) {
            files.filter(Files::isRegularFile).forEach(unexplained::add);
        }
        assertTrue(unexplained.contains(file(group, "tidemark-replication", ".jar")));
        assertTrue(unexplained.contains(file(group, "tidemark-bom", ".pom")));

        for (Path file : List.copyOf(unexplained)) {
            String artifact = group.relativize(file).getName(0).toString();
            String suffix = file.getFileName().toString().replace(artifact + "-" + VERSION, "");
            if (suffix.matches("\\.pom|(-sources|-javadoc|-tests)?\\.jar")) {
                assertEquals(file(group, artifact, suffix), file);
                assertChecksum(file, "MD5", ".md5");
                assertChecksum(file, "SHA-1", ".sha1");
                for (String ending : List.of("", ".md5", ".sha1", ".asc")) {
                    assertTrue(unexplained.remove(Path.of(file + ending)), file + ending);
                }
            }
            if (suffix.equals(".pom")) {
                assertComponent(group, artifact);
            }
        }
        assertEquals(Set.of(), unexplained);
    }

    private static void assertChecksum(Path file, String algorithm, String ending) throws Exception {
        byte[] digest = MessageDigest.getInstance(algorithm).digest(Files.readAllBytes(file));
        assertEquals(HexFormat.of().formatHex(digest), Files.readString(Path.of(file + ending)), file + ending);
    }

    private void assertComponent(Path group, String artifact) throws Exception {
        Node pom = project(file(group, artifact, ".pom"));
        String parentName = xpath.evaluate("parent/artifactId", pom);
        Node top = parentName.isEmpty() ? pom : project(file(group, parentName, ".pom"));

        assertEquals(artifact, xpath.evaluate("artifactId", pom));
        assertEquals(VERSION, xpath.evaluate("version | parent/version", pom), artifact);
        assertEquals("io.tidemark", xpath.evaluate("groupId | parent/groupId", pom), artifact);
        assertFalse(xpath.evaluate("name", pom).isBlank(), artifact);
        assertFalse(xpath.evaluate("description", pom).isBlank(), artifact);
        Map<String, String> inherited = Map.of(
                "url", URL,
                "licenses/license/name", "Apache-2.0",
                "developers/developer/name", NAME,
                "developers/developer/email", EMAIL,
                "scm/url", URL,
                "scm/connection", "scm:git:" + URL,
                "scm/developerConnection", "scm:git:" + URL);
        for (Map.Entry<String, String> element : inherited.entrySet()) {
            assertEquals(element.getValue(), xpath.evaluate(element.getKey(), top), artifact + " " + element.getKey());
        }
        assertFalse(xpath.evaluate("licenses/license/url", top).isBlank(), artifact);
        assertEquals("0", xpath.evaluate("count(.//repository | .//*[contains(text(), '-SNAPSHOT')])", pom), artifact);
        if (!xpath.evaluate("packaging", pom).equals("pom")) {
            for (String suffix : List.of(".jar", "-sources.jar", "-javadoc.jar")) {
                assertTrue(Files.exists(file(group, artifact, suffix)), artifact + suffix);
            }
        }
        assertDependenciesArePublished(group, pom);
    }

    private void assertDependenciesArePublished(Path group, Node pom) throws Exception {
        String list = xpath.evaluate("artifactId", pom).equals("tidemark-bom") ? "dependencyManagement/" : "";
        NodeList dependencies = (NodeList) xpath.evaluate(
                list + "dependencies/dependency[groupId = 'io.tidemark' and not(scope = 'test')]",
                pom,
                XPathConstants.NODESET);
        for (int i = 0; i < dependencies.getLength(); i++) {
            Node dependency = dependencies.item(i);
            String classifier = xpath.evaluate("classifier", dependency);
            String suffix = switch (xpath.evaluate("type", dependency)) {
                case "pom" -> ".pom";
                case "test-jar" -> "-tests.jar";
                default -> classifier.isEmpty() ? ".jar" : "-" + classifier + ".jar";
            };
            Path needed = file(group, xpath.evaluate("artifactId", dependency), suffix);
            assertTrue(Files.exists(needed), xpath.evaluate("artifactId", pom) + " needs " + needed.getFileName());
        }
    }

    private static Node project(Path pom) throws Exception {
        return DocumentBuilderFactory.newDefaultInstance()
                .newDocumentBuilder()
                .parse(pom.toFile())
                .getDocumentElement();
    }

    private static Path file(Path group, String artifact, String suffix) {
        return group.resolve(artifact).resolve(VERSION).resolve(artifact + "-" + VERSION + suffix);
    }

    /** Returns the clone, in which {@code upload} has the files of the signed bundle. */
    private Path release(String name) throws IOException, InterruptedException {
        Path clone = Files.createDirectory(directory.resolve(name));
        Path log = directory.resolve(name + ".log");
        String script = "mkdir -m 700 \"$GNUPGHOME\"; trap 'gpgconf --kill all' EXIT\n" + COMMIT + RELEASE;
        ProcessBuilder builder = new ProcessBuilder("bash", "-euc", script)
                .directory(clone.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        Map<String, String> environment = builder.environment();
        // Under a Git hook, these would name the developer's repository.
        environment.keySet().removeIf(variable -> variable.startsWith("GIT_"));
        environment.putAll(Map.of("VERSION", VERSION, "URL", URL, "NAME", NAME, "EMAIL", EMAIL));
        // The distribution names its commit, so both clones need the same one.
        environment.put("GIT_AUTHOR_DATE", COMMIT_DATE);
        environment.put("GIT_COMMITTER_DATE", COMMIT_DATE);
        environment.put("ROOT", ROOT.toString());
        environment.put("BUILT", System.getProperty("tidemark.version"));
        environment.put("GNUPGHOME", directory.resolve(name + ".keys").toString());
        environment.put("MAVEN", OptionalProgram.require("mvn", "install Maven").toString());
        environment.put("PATH", directory.resolve("bin") + ":" + System.getenv("PATH"));
        Process process = builder.start();
        try {
            boolean hasEnded = process.waitFor(30, TimeUnit.MINUTES);
            String output = new String(Files.readAllBytes(log), UTF_8);
            assertTrue(hasEnded, output);
            assertEquals(0, process.exitValue(), output);
            return clone;
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }
}
