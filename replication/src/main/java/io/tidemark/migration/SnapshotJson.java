package io.tidemark.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.tidemark.coordination.Key;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The export format. Values survive byte for byte: as JSON where that is exact, else as text, else in Base64. */
final class SnapshotJson {
    private static final String FORMAT = "tidemark-metadata";
    private static final String VERSION = "1";
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    private SnapshotJson() {}

    static String format(MetadataSnapshot snapshot) {
        List<String> readable = new ArrayList<>();
        List<String> binary = new ArrayList<>();
        snapshot.entries().forEach((key, value) -> {
            String field = "\n    " + quote(key.path()) + ": ";
            String text = new String(value, UTF_8);
            if (Arrays.equals(text.getBytes(UTF_8), value)) {
                readable.add(field + (isCompactJson(value) ? text : quote(text)));
            } else {
                binary.add(field + quote(Base64.getEncoder().encodeToString(value)));
            }
        });
        return "{\n  \"format\": " + quote(FORMAT) + ",\n  \"version\": " + VERSION
                + ",\n  \"clusterId\": " + quote(snapshot.clusterId())
                + section("entries", readable) + (binary.isEmpty() ? "" : section("base64Entries", binary)) + "\n}\n";
    }

    private static String section(String name, List<String> fields) {
        return ",\n  " + quote(name) + ": {" + String.join(",", fields) + "\n  }";
    }

    private static String quote(String text) {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
    }

    private static boolean isCompactJson(byte[] value) {
        try (JsonParser parser = FACTORY.createParser(value)) {
            JsonToken first = parser.nextToken();
            return (first == JsonToken.START_OBJECT || first == JsonToken.VALUE_NUMBER_INT)
                    && Arrays.equals(compact(parser), value);
        } catch (IOException notJson) {
            return false;
        }
    }

    private static byte[] compact(JsonParser parser) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator generator = FACTORY.createGenerator(bytes)) {
            generator.copyCurrentStructure(parser);
        }
        return bytes.toByteArray();
    }

    static MetadataSnapshot parse(byte[] json) {
        try (JsonParser parser = FACTORY.createParser(json)) {
            try {
                return readExport(parser);
            } catch (JsonProcessingException | MigrationException | IllegalArgumentException e) {
                String reason =
                        e instanceof JsonProcessingException syntax ? syntax.getOriginalMessage() : e.getMessage();
                throw new MigrationException(
                        "invalid metadata export: line="
                                + parser.currentLocation().getLineNr() + ": " + reason,
                        e);
            }
        } catch (IOException e) {
            throw new MigrationException("invalid metadata export: " + e.getMessage() + "; save it as UTF-8", e);
        }
    }

    private static MetadataSnapshot readExport(JsonParser parser) throws IOException {
        require(
                parser.nextToken() == JsonToken.START_OBJECT,
                "expected the JSON object that 'tidemark metadata export' writes");
        List<String> missing = new ArrayList<>(List.of("format", "version", "clusterId", "entries"));
        Map<Key, byte[]> entries = new TreeMap<>();
        String clusterId = "";
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String field = parser.currentName();
            JsonToken token = parser.nextToken();
            String text = parser.getText();
            missing.remove(field);
            switch (field) {
                case "format" -> require(text.equals(FORMAT), "wrong format: format=" + text + ", expected=" + FORMAT);
                case "version" ->
                    require(
                            text.equals(VERSION),
                            "unsupported version: version=" + text + ", supported=" + VERSION
                                    + "; use the release that wrote the file");
                case "clusterId" -> {
                    require(token == JsonToken.VALUE_STRING, "expected a string: field=clusterId");
                    clusterId = SnapshotValidator.checkClusterId(text);
                }
                case "entries", "base64Entries" -> {
                    require(token == JsonToken.START_OBJECT, "expected an object: field=" + field);
                    readEntries(parser, field.equals("base64Entries"), entries);
                }
                default ->
                    throw new MigrationException(
                            "unknown field: field=" + field + "; expected format, version, clusterId and entries");
            }
        }
        require(missing.isEmpty(), "fields are missing: fields=" + missing);
        require(parser.nextToken() == null, "unexpected content after the export");
        SnapshotValidator.checkNoNestedKeys(entries.keySet());
        return new MetadataSnapshot(clusterId, entries);
    }

    private static void readEntries(JsonParser parser, boolean base64, Map<Key, byte[]> entries) throws IOException {
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            Key key = Key.of(parser.currentName());
            byte[] value = switch (parser.nextToken()) {
                case VALUE_STRING ->
                    base64 ? parser.getBinaryValue() : parser.getText().getBytes(UTF_8);
                case START_OBJECT, VALUE_NUMBER_INT -> compact(parser);
                default ->
                    throw new MigrationException(
                            "expected an object, an integer or a string: key=" + key + ", value=" + parser.getText());
            };
            SnapshotValidator.checkEntry(key, value);
            require(entries.put(key, value) == null, "duplicate key: key=" + key);
        }
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new MigrationException(problem);
        }
    }
}
