package io.tidemark.tools.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.tidemark.tools.CommandTables;
import io.tidemark.tools.compat.ApiPackages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the generated parts of the manual with the code, or writes them again. */
final class ReferencePagesTest {
    private static final Path ROOT = Path.of("../..");
    private static final String REGENERATE = "tidemark.regenerate";
    /** The starter is not on this class path, so its StarterMetadataTest writes its table. */
    private static final Pattern BLOCK = Pattern.compile("(?s)<!--generated:(?!spring-boot-->)(\\S+?)-->.*?<!--end-->");

    private final List<String> stale = new ArrayList<>();

    @Test
    @Tag("slow")
    void shouldMatchTheCode(@TempDir Path directory) throws Exception {
        comparePage("docs/reference/config.md", KeyTables.ofKeys());
        comparePage("docs/reference/log-settings.md", KeyTables.ofLog());
        comparePage("docs/reference/metrics.md", MetricTables.generate(directory));
        comparePage("docs/reference/cli.md", CommandTables.generate());
        List<String> api =
                ApiPackages.signatures(file -> !file.contains("-tests.jar") && !file.contains("/test-classes/"));
        compare("docs/reference/api.txt", String.join("\n", api) + "\n");

        assertEquals(List.of(), stale, "files are stale; run ./verify --test ReferencePagesTest -D" + REGENERATE);
    }

    /** The text outside the markers is written in the page itself. */
    private void comparePage(String page, Map<String, String> tables) throws IOException {
        Map<String, String> unplaced = new HashMap<>();
        tables.forEach(
                (name, table) -> unplaced.put(name.toLowerCase(Locale.ROOT).replace(' ', '-'), table));
        String expected = BLOCK.matcher(Files.readString(ROOT.resolve(page))).replaceAll(block -> {
            String table = unplaced.remove(block.group(1));
            assertNotNull(table, "remove the unknown or repeated marker " + block.group(1) + " from " + page);
            return "<!--generated:$1-->\n\n" + Matcher.quoteReplacement(table) + "\n<!--end-->";
        });
        assertEquals(Set.of(), unplaced.keySet(), "add <!--generated:NAME--><!--end--> for each table to " + page);
        compare(page, expected);
    }

    private void compare(String name, String expected) throws IOException {
        Path file = ROOT.resolve(name);
        if (Boolean.getBoolean(REGENERATE)) {
            Files.writeString(file, expected);
        } else if (!Files.exists(file) || !Files.readString(file).equals(expected)) {
            stale.add(name);
        }
    }
}
