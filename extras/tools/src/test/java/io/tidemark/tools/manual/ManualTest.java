package io.tidemark.tools.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.coordination.Credentials;
import io.tidemark.metadata.AdminInboxJson;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.security.ClientAuth;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the manual's example files and class names. */
final class ManualTest {
    private static final Path ROOT = Path.of("../..");

    @TempDir
    Path directory;

    @Test
    void shouldAlertOnlyOnMetricsThatExist() throws IOException {
        Set<String> series = new TreeSet<>(find("tidemark_(\\w+)", page("operations/monitoring.md")));
        assertTrue(series.contains("partitions_offline"));

        for (MetricName metric : MetricName.values()) {
            String suffix = switch (metric.type()) {
                case COUNTER -> "_total";
                case HISTOGRAM -> "_bucket";
                case GAUGE -> "";
            };
            series.remove(metric.key().replace('.', '_') + suffix);
        }
        // The backup's table is generated from a running one.
        find("(?m)^\\| `(backup\\.[a-z.]+)` \\| gauge", page("reference/metrics.md"))
                .forEach(name -> series.remove(name.replace('.', '_')));
        // Micrometer adds the unit to the starter's time gauges.
        find("time gauge `tidemark\\.([a-z.]+)`", page("reference/metrics.md"))
                .forEach(name -> series.remove(name.replace('.', '_') + "_seconds"));

        assertEquals(Set.of(), series);
    }

    @Test
    void shouldKeepTheReadingPathShort() throws IOException {
        List<String> pages = find("(?m)^\\d+\\. \\[.*?]\\((.*?)\\)", page("README.md"));
        int words = 0;
        for (String name : pages) {
            words += find("(\\S+)", page(name)).size();
        }

        assertTrue(pages.contains("tutorial.md"));
        assertTrue(words <= 10_500, "words=" + words);
    }

    @Test
    void shouldLoadTheBrokerExample() throws IOException {
        BrokerConfig config = BrokerConfig.from(properties(example("reference/config.md", "properties")));

        assertEquals(9092, config.port());
    }

    @Test
    void shouldLoadTheExampleForThreeHosts() throws IOException {
        Properties keys = properties(example("operations/production.md", "properties")
                .replace("/etc/tidemark", directory.toString().replace('\\', '/')));
        for (String file : List.of("broker.pem", "cluster-ca.crt")) {
            Files.createFile(directory.resolve(file));
        }

        BrokerConfig config = BrokerConfig.from(keys);

        assertEquals(ClientAuth.REQUIRED, config.security().clientAuth());
        assertTrue(config.coordinationSecurity().tls().isPresent());
    }

    @Test
    void shouldLoadTheCredentialsExample() throws IOException {
        Files.writeString(directory.resolve("coordination-password"), "secret\n");
        Path file = Files.writeString(
                directory.resolve("credentials"), example("operations/coordination.md", "properties"));

        Credentials credentials = Credentials.file(file);

        assertEquals("tidemark", credentials.user());
        assertEquals("secret", credentials.password().reveal());
    }

    @Test
    void shouldLoadTheReassignmentExample() throws IOException {
        byte[] plan = example("operations/topics.md", "json").getBytes(StandardCharsets.UTF_8);

        assertEquals(List.of(), AdminInboxJson.reassignments("plan", plan).problems());
    }

    @Test
    void shouldNameOnlyClassesAndMethodsThatExist() throws IOException {
        Map<String, Path> sources = new HashMap<>();
        try (Stream<Path> modules = Files.walk(ROOT, 3)) {
            for (Path source : modules.filter(path -> path.endsWith("src") || path.endsWith("testing/support"))
                    .toList()) {
                try (Stream<Path> files = Files.walk(source)) {
                    files.forEach(file -> sources.put(file.getFileName().toString(), file));
                }
            }
        }
        String text = page("internals/architecture.md") + page("reference/kafka.md") + page("internals/testing.md");
        List<String> names = find("`([A-Z][a-z][\\w.]*)[(`]", text);
        List<String> missing = new ArrayList<>();
        for (String name : names) {
            String[] parts = name.split("\\.", 2);
            Path source = sources.get(parts[0] + ".java");
            if (source == null
                    || (parts.length == 2
                            && find(" (" + parts[1] + ")(?:\\(| = )", Files.readString(source))
                                    .isEmpty())) {
                missing.add(name);
            }
        }
        assertTrue(names.contains("ReplicaLog.append"));
        assertEquals(List.of(), missing);
    }

    private static String example(String name, String language) throws IOException {
        return find("(?s)```" + language + "\n(.*?)```", page(name)).get(0);
    }

    private static String page(String name) throws IOException {
        return Files.readString(ROOT.resolve("docs").resolve(name));
    }

    private static Properties properties(String text) throws IOException {
        Properties properties = new Properties();
        properties.load(new StringReader(text));
        return properties;
    }

    private static List<String> find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
