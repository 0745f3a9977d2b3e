package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the changelog with the recorded releases, and the README with the changelog. */
final class ChangelogTest {
    private static final Path ROOT = Path.of("../..");
    private static final String STARTER_METADATA =
            "extras/spring-boot-starter/src/main/resources/META-INF/spring-configuration-metadata.json";

    /** The row of the notes for each kind of recorded name. */
    private static final Map<String, String> ROWS = Map.of(
            "broker-key", "Broker keys",
            "topic-key", "Topic keys",
            "client-key", "Client keys",
            "property", "Spring properties");

    /** Release 0.9 reads these client keys, but they are not in the list from which its names were recorded. */
    private static final List<String> UNRECORDED =
            List.of("isolation.level", "transaction.timeout.ms", "transactional.id");

    // A reader installs the checkout, so that the manual beside it describes what was installed.
    @Test
    void shouldShowTheFirstNumberOfTheChangelogInTheReadmeAndTheGuides() throws IOException {
        String number = find("(?m)^## (\\S+)", read("CHANGELOG.md")).get(0);
        String version = number.matches("\\d+\\.\\d+") ? number + ".0" : number;
        StringBuilder pages = new StringBuilder(read("README.md"));
        try (Stream<Path> guides = Files.list(ROOT.resolve("docs/guide"))) {
            for (Path guide :
                    guides.filter(path -> path.toString().endsWith(".md")).toList()) {
                pages.append(Files.readString(guide));
            }
        }

        assertEquals(List.of(version), find("(?m)^mvn -q install .*-Drevision=(\\S+)", read("README.md")));
        assertEquals(
                Set.of(version),
                Set.copyOf(find(
                        "tidemark(?:-[a-z-]+</artifactId>[\\s+]*<version>|-[a-z-]+:|-)(\\d[\\d.]+)",
                        pages.toString())));
    }

    @ParameterizedTest
    @EnumSource
    void shouldNameTheCommitOfARelease(ReleasedFiles release) throws IOException {
        List<String> commits = find("(?m)^## \\S+ \\(commit (\\w+)\\)$", read("CHANGELOG.md"));

        assertTrue(commits.contains(release.commit()), "commits=" + commits);
    }

    @Test
    void shouldListTheKeysThatNoReleaseHas() throws IOException {
        Set<String> today = new TreeSet<>(PublicNames.keys());
        find("\"name\" : \"([^\"]+)\"", read(STARTER_METADATA)).forEach(name -> today.add("property " + name));
        Set<String> released = new TreeSet<>(ReleasedFiles.NEWEST.lines("names.txt"));
        released.addAll(ReleasedFiles.NEWEST.lines("spring.txt"));
        UNRECORDED.forEach(key -> released.add("client-key " + key));
        String section = find("(?ms)^## (.*?)(?=^## )", read("CHANGELOG.md")).get(0);
        String notes = String.join("", find("(?ms)^### Downgrading to (.*?)(?=^### |\\z)", section));

        List<String> missing = new ArrayList<>();
        ROWS.forEach((kind, row) -> {
            Set<String> known = ofKind(kind, released);
            String listed = String.join("", find("(?m)^\\| " + row + " \\|(.*)", notes));
            ofKind(kind, today).stream()
                    .filter(key -> !known.contains(key) && !listed.contains("`" + key + "`"))
                    .filter(key -> !isPropertyOfAKey(key, today))
                    .forEach(key -> missing.add(row + ": " + key));
        });

        assertEquals(List.of(), missing, "add these to a table under the first \"Downgrading to\"");
    }

    /** The page on upgrading has one rule for all of those. */
    private static boolean isPropertyOfAKey(String property, Set<String> names) {
        String key = property.replace('-', '.');
        return key.startsWith("tidemark.")
                && names.contains(
                        key.replaceFirst("^tidemark\\.client\\.", "client-key ").replace("tidemark.", "broker-key "));
    }

    private static Set<String> ofKind(String kind, Set<String> names) {
        return new TreeSet<>(find("(?m)^" + kind + " (\\S+)", String.join("\n", names)));
    }

    private static String read(String name) throws IOException {
        return Files.readString(ROOT.resolve(name));
    }

    private static List<String> find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
