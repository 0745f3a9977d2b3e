package io.tidemark.broker.internal.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.transport.http.HttpReply;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;

/** Builds JSON replies in ASCII without angle brackets, so that they are inert in HTML and in a terminal. */
final class Json {
    private static final JsonFactory FACTORY = new JsonFactory();
    private static final int ASCII_MAX = 127;

    private Json() {}

    /** Writes the fields of the top-level object. */
    interface Fields {
        void write(JsonGenerator json) throws IOException;
    }

    /** Writes the fields of one object in an array. */
    interface Element<T> {
        void write(JsonGenerator json, T value) throws IOException;
    }

    static HttpReply reply(int status, Fields fields) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(text)) {
            json.setHighestNonEscapedChar(ASCII_MAX);
            json.writeStartObject();
            fields.write(json);
            json.writeEndObject();
            json.writeRaw('\n');
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return HttpReply.of(
                status,
                "application/json",
                text.toString().replace("<", "\\u003C").replace(">", "\\u003E"));
    }

    /** Writes null for a negative value. */
    static void numberOrNull(JsonGenerator json, String name, long value) throws IOException {
        if (value < 0) {
            json.writeNullField(name);
        } else {
            json.writeNumberField(name, value);
        }
    }

    /** Writes an array of strings or numbers. */
    static void values(JsonGenerator json, String name, Iterable<?> values) throws IOException {
        json.writeArrayFieldStart(name);
        for (Object value : values) {
            json.writeObject(value);
        }
        json.writeEndArray();
    }

    static <T> void objects(JsonGenerator json, String name, Iterable<T> values, Element<T> element)
            throws IOException {
        json.writeArrayFieldStart(name);
        for (T value : values) {
            json.writeStartObject();
            element.write(json, value);
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
