package io.tidemark.tools.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.RecordHeaders;
import io.tidemark.tools.system.CommandFailure;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.util.HashMap;
import java.util.Map;
import org.apache.commons.io.output.ThresholdingOutputStream;
import org.jspecify.annotations.Nullable;

/** Reads what {@link RecordJson} prints. It holds no whole line, which escapes can make six times its record's size. */
final class JsonRecords implements RecordInput {
    private final JsonParser json;
    private final String topic;
    private long line;

    JsonRecords(InputStream in, String topic) throws IOException {
        this.json = new JsonFactory().createParser(in).enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION);
        this.topic = topic;
    }

    @Override
    public @Nullable ProducerRecord next() throws IOException {
        long start = 0;
        try {
            if (json.nextToken() == null) {
                return null;
            }
            start = json.currentTokenLocation().getLineNr();
            line = start;
            return record();
        } catch (JsonProcessingException | IllegalArgumentException e) {
            throw new CommandFailure(
                    "the input is not a record as 'consume --json' prints it: line="
                            + (start > 0 ? start : json.currentLocation().getLineNr()) + ", cause="
                            + (e instanceof JsonProcessingException bad ? bad.getOriginalMessage() : e.getMessage())
                            + "; write UTF-8 such as {\"key\":\"k\",\"value\":\"v\"}, or omit --json to send each line"
                            + " as a value",
                    e);
        }
    }

    @Override
    public long line() {
        return line;
    }

    private ProducerRecord record() throws IOException {
        require(json.isExpectedStartObjectToken(), "it is not an object");
        Map<String, byte @Nullable []> content = new HashMap<>();
        RecordHeaders headers = new RecordHeaders();
        Integer partition = null;
        Long timestamp = null;
        for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
            json.nextToken();
            switch (name) {
                case "topic", "offset", "deadLetter" -> json.skipChildren();
                case "partition" -> partition = hasNumber() ? json.getIntValue() : null;
                // Kafka's clients may store -1 for a record without a timestamp.
                case "timestamp" -> timestamp = hasNumber() && json.getLongValue() != -1 ? json.getLongValue() : null;
                case "headers" -> readHeaders(headers);
                default -> readContent(name, content);
            }
        }
        // A forgotten value must not delete its key.
        require(content.containsKey("value"), "it has no value (a tombstone has \"value\":null)");
        return new ProducerRecord(topic, partition, timestamp, content.get("key"), content.get("value"), headers);
    }

    private boolean hasNumber() throws IOException {
        boolean isNumber = json.hasToken(JsonToken.VALUE_NUMBER_INT);
        require(isNumber || json.hasToken(JsonToken.VALUE_NULL), "partition and timestamp must be whole numbers");
        return isNumber;
    }

    private void readHeaders(RecordHeaders headers) throws IOException {
        String form = "headers must be an array of objects with a key and a value";
        require(json.isExpectedStartArrayToken() || json.hasToken(JsonToken.VALUE_NULL), form);
        while (!json.hasToken(JsonToken.VALUE_NULL) && json.nextToken() != JsonToken.END_ARRAY) {
            require(json.isExpectedStartObjectToken(), form);
            Map<String, byte @Nullable []> header = new HashMap<>();
            for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
                json.nextToken();
                readContent(name, header);
            }
            byte[] key = header.get("key");
            if (key == null) {
                throw new JsonParseException(json, form);
            }
            headers.add(key, header.get("value"));
        }
    }

    /** Stores a key or a value under that name, whichever of its two fields has it. */
    private void readContent(String field, Map<String, byte @Nullable []> content) throws IOException {
        String name = switch (field) {
            case "key", "keyBase64" -> "key";
            case "value", "valueBase64" -> "value";
            default -> throw new JsonParseException(json, "it has the unknown field '" + field + "'");
        };
        require(!content.containsKey(name), "it has a key or value both as text and as base64");
        boolean isNull = json.hasToken(JsonToken.VALUE_NULL);
        require(isNull || json.hasToken(JsonToken.VALUE_STRING), "a key or value must be a string or null");
        content.put(name, isNull ? null : bytes(field.equals(name)));
    }

    /** Makes no String, because one of 15 MiB and its copies would not fit in a small heap. */
    private byte[] bytes(boolean isText) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        OutputStream bounded = new ThresholdingOutputStream(
                ByteLines.LINE_BYTES_MAX, full -> require(false, "it is too long for any broker"), open -> bytes);
        if (isText) {
            try (Writer text = new OutputStreamWriter(bounded, UTF_8.newEncoder())) {
                json.getText(text);
            } catch (CharacterCodingException unpaired) {
                throw new JsonParseException(json, "a string has half a surrogate pair", unpaired);
            }
        } else {
            json.readBinaryValue(bounded);
        }
        return bytes.toByteArray();
    }

    private void require(boolean isMet, String problem) throws JsonParseException {
        if (!isMet) {
            throw new JsonParseException(json, problem);
        }
    }
}
