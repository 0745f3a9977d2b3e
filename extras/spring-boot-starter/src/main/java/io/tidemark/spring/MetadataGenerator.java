package io.tidemark.spring;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.spring.PropertyNames.ConfigKey;
import io.tidemark.text.Unit;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Writes the IDE metadata from the keys and the manual's tables. The build runs it and leaves it out of the jar. */
final class MetadataGenerator {
    private static final List<String> PAGES =
            List.of("guide/spring-boot.md", "reference/config.md", "operations/security.md");

    /** The text of a key's table row. */
    private record Row(String defaultValue, String meaning) {}

    private MetadataGenerator() {}

    /** Takes the manual's directory and the output file. */
    public static void main(String[] args) throws IOException {
        Path output = Path.of(args[1]);
        Files.createDirectories(output.getParent());
        Files.writeString(output, generate(Path.of(args[0])));
    }

    static String generate(Path manual) throws IOException {
        Map<String, Row> rows = new HashMap<>();
        for (String page : PAGES) {
            readTables(manual.resolve(page), rows);
        }
        List<ConfigKey> keys = PropertyNames.all().stream()
                .sorted(Comparator.comparing(ConfigKey::property))
                .toList();
        StringWriter text = new StringWriter();
        try (JsonGenerator json = new JsonFactory().createGenerator(text).useDefaultPrettyPrinter()) {
            json.writeStartObject();
            json.writeArrayFieldStart("properties");
            for (ConfigKey key : keys) {
                write(json, key.property(), rows.getOrDefault(key.property(), rows.get(key.name())));
            }
            for (String key : List.of("enabled", "readiness.enabled")) {
                String health = "management.health.tidemark." + key;
                write(json, health, rows.get(health));
            }
            json.writeEndArray();
            json.writeEndObject();
        }
        return text.toString();
    }

    /** Reads tables that start with the columns Key and Default. A key's first row counts, unless it is a reference. */
    private static void readTables(Path page, Map<String, Row> rows) throws IOException {
        boolean isInTable = false;
        for (String line : Files.readAllLines(page)) {
            isInTable = line.startsWith("| Key | Default |") || (isInTable && line.startsWith("|"));
            if (isInTable && line.startsWith("| `")) {
                String[] cells = line.replaceAll("\\[([^]]+)]\\([^)]+\\)", "$1")
                        .replace("`", "")
                        .split("\\s*\\|\\s*", -1);
                for (String key : cells[1].split(", ", -1)) {
                    Row row = new Row(cells[2], cells[3]);
                    rows.merge(key, row, (first, next) -> first.meaning().startsWith("See ") ? next : first);
                }
            }
        }
    }

    private static void write(JsonGenerator json, String name, @Nullable Row row) throws IOException {
        json.writeStartObject();
        json.writeStringField("name", name);
        String defaultValue = row == null ? "" : row.defaultValue();
        json.writeStringField("type", type(name, defaultValue).getName());
        if (row != null) {
            String meaning = row.meaning().replaceFirst("\\.$", "");
            json.writeStringField("description", meaning + ". Default: " + defaultValue + ".");
        }
        if (defaultValue.matches("true|false|-?[\\d.]+")) {
            json.writeStringField("defaultValue", defaultValue);
        }
        json.writeEndObject();
    }

    private static Class<?> type(String name, String defaultValue) {
        if (defaultValue.matches("(true|false)\\b.*") || name.endsWith("enabled")) {
            return Boolean.class;
        }
        if (Unit.ofKey(name.replace('-', '.')).isPresent()) {
            return String.class; // An IDE would mark 7d as an invalid Long.
        }
        boolean isNumber = name.matches(".*[.-](port|broker-id|lanes|connections|per-ip)")
                || defaultValue.matches("-?\\d+( \\(.*)?");
        return isNumber ? Long.class : String.class;
    }
}
