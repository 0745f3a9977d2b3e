package io.tidemark.broker.internal.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.transport.http.HttpReply;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds JSON replies in ASCII without angle brackets, so that they are inert in HTML and in a terminal. */
final class Json {
    private static final JsonFactory FACTORY = new JsonFactory();
    private static final int ASCII_MAX = 127;

    private Json() {}

    /** Writes a part of the top-level object. */
    interface Fields {
        void write(JsonGenerator json) throws IOException;
    }

    /** Writes the fields of one object in an array. */
    interface Element<T> {
        void write(JsonGenerator json, T value) throws IOException;
    }

    static HttpReply reply(int status, Fields fields) {
        return reply(status, () -> Stream.of(fields), 0);
    }

    /** Renders one part at a time, and every part once for each connection if the reply is long. */
    static HttpReply reply(int status, Supplier<Stream<Fields>> parts, long sourceBytes) {
        Fields end = json -> {
            json.writeEndObject();
            json.writeRaw('\n');
        };
        Iterable<String> body = () -> new Text(
                between(JsonGenerator::writeStartObject, parts.get(), end).iterator());
        return HttpReply.of(status, "application/json", body, sourceBytes);
    }

    /** Unlike {@code flatMap}, this stays lazy under an iterator. */
    private static Stream<Fields> between(Fields first, Stream<Fields> middle, Fields last) {
        return Stream.concat(Stream.concat(Stream.of(first), middle), Stream.of(last));
    }

    /** Writes null for a negative value. */
    static void numberOrNull(JsonGenerator json, String name, long value) throws IOException {
        if (value < 0) {
            json.writeNullField(name);
        } else {
            json.writeNumberField(name, value);
        }
    }

    static void timeOrNull(JsonGenerator json, String name, @Nullable Instant time) throws IOException {
        json.writeObjectField(name, time == null ? null : time.toEpochMilli());
    }

    /** Writes an array of strings or numbers. */
    static void values(JsonGenerator json, String name, Iterable<?> values) throws IOException {
        json.writeArrayFieldStart(name);
        for (Object value : values) {
            json.writeObject(value);
        }
        json.writeEndArray();
    }

    /** Writes an object with a string, a number or null for each entry. */
    static <T> void fields(JsonGenerator json, String name, Map<String, T> entries, Function<T, @Nullable Object> value)
            throws IOException {
        json.writeObjectFieldStart(name);
        for (Map.Entry<String, T> entry : entries.entrySet()) {
            json.writeObjectField(entry.getKey(), value.apply(entry.getValue()));
        }
        json.writeEndObject();
    }

    /** Returns the parts of an array of objects. */
    static <T> Stream<Fields> objects(String name, Collection<T> values, Element<T> element) {
        Stream<Fields> elements = values.stream().map(value -> json -> {
            json.writeStartObject();
            element.write(json, value);
            json.writeEndObject();
        });
        return between(json -> json.writeArrayFieldStart(name), elements, JsonGenerator::writeEndArray);
    }

    /** The text of each part. */
    private static final class Text implements Iterator<String> {
        private final Iterator<Fields> parts;
        private final StringWriter text = new StringWriter();
        private final JsonGenerator json;

        private Text(Iterator<Fields> parts) {
            this.parts = parts;
            try {
                json = FACTORY.createGenerator(text).setHighestNonEscapedChar(ASCII_MAX);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public boolean hasNext() {
            return parts.hasNext();
        }

        @Override
        public String next() {
            text.getBuffer().setLength(0);
            try {
                parts.next().write(json);
                json.flush();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return text.toString()
                    .replace("<", "\\u003C")
                    .replace(">", "\\u003E")
                    .replace("\177", "\\u007F");
        }
    }
}
