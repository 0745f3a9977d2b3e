package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;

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
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "FIRST")
    void shouldListTheNewKeysOfARelease(ReleasedFiles release) throws IOException {
        String section = sections().stream()
                .filter(text -> text.contains("(commit " + release.commit() + ")\n"))
                .findFirst()
                .orElseThrow();
        List<ReleasedFiles> releases = List.of(ReleasedFiles.values());

        assertListsNewKeys(section, recorded(releases.get(releases.indexOf(release) - 1)), recorded(release));
    }

    @Test
    void shouldListTheKeysThatNoReleaseHas() throws IOException {
        Set<String> today = new TreeSet<>(PublicNames.keys());
        find("\"name\" : \"([^\"]+)\"", read(STARTER_METADATA)).forEach(name -> today.add("property " + name));

        assertListsNewKeys(sections().get(0), recorded(ReleasedFiles.NEWEST), today);
    }

    private static void assertListsNewKeys(String section, Set<String> before, Set<String> after) {
        String notes = String.join("", find("(?ms)^### Downgrading to (.*?)(?=^### |\\z)", section));
        List<String> missing = new ArrayList<>();
        ROWS.forEach((kind, row) -> {
            Set<String> known = ofKind(kind, before);
            // Release 0.1 has no client keys, and 0.2 no starter. The notes say that instead of listing them all.
            if (!known.isEmpty()) {
                String listed = String.join("", find("(?m)^\\| " + row + " \\|(.*)", notes));
                ofKind(kind, after).stream()
                        .filter(key -> !known.contains(key) && !listed.contains("`" + key + "`"))
                        .filter(key -> !isPropertyOfAKey(key, after))
                        .forEach(key -> missing.add(row + ": " + key));
            }
        });

        assertEquals(
                List.of(),
                missing,
                "add these to the table under \"Downgrading to\": release="
                        + section.lines().findFirst().orElseThrow());
    }

    /** The page on upgrading has one rule for all of those. */
    private static boolean isPropertyOfAKey(String property, Set<String> names) {
        String key = property.replace('-', '.');
        return key.startsWith("tidemark.")
                && names.contains(
                        key.replaceFirst("^tidemark\\.client\\.", "client-key ").replace("tidemark.", "broker-key "));
    }

    private static Set<String> recorded(ReleasedFiles release) throws IOException {
        Set<String> names = new TreeSet<>(release.lines("names.txt"));
        if (release == ReleasedFiles.FIRST) {
            // Its names.txt has no broker keys.
            find("(?m)^([a-z.]+)=", String.join("\n", release.lines("broker.properties")))
                    .forEach(key -> names.add("broker-key " + key));
            ofKind("security-key", names).forEach(key -> names.add("broker-key coordination." + key));
        } else if (release != ReleasedFiles.SECOND) {
            names.addAll(release.lines("spring.txt"));
        }
        return names;
    }

    private static Set<String> ofKind(String kind, Set<String> names) {
        return new TreeSet<>(find("(?m)^" + kind + " (\\S+)", String.join("\n", names)));
    }

    /** Returns the text of each release, the newest first. */
    private static List<String> sections() throws IOException {
        return find("(?ms)^## (.*?)(?=^## |\\z)", read("CHANGELOG.md") + read("CHANGELOG-EARLIER.md"));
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
