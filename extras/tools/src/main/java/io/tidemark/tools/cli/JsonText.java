package io.tidemark.tools.cli;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.text.LogText;
import java.io.IOException;
import java.io.PrintStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Prints JSON values, one per line, with control and direction characters escaped. */
public final class JsonText {
    private static final JsonFactory FACTORY = new JsonFactory();

    private JsonText() {}

    /** Writes one JSON value. */
    public interface Body {
        void write(JsonGenerator json) throws IOException;
    }

    public static void print(PrintStream out, Body body) {
        // Much faster than println, which encodes through two writers.
        out.writeBytes(of(body).concat(System.lineSeparator()).getBytes(StandardCharsets.UTF_8));
    }

    public static String of(Body body) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(text)) {
            body.write(json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return LogText.escapeWhole(text.toString());
    }

    public static void writeTime(JsonGenerator json, String name, @Nullable Instant time) throws IOException {
        json.writeStringField(name, time == null ? null : time.toString());
    }

    public static void writeBrokers(JsonGenerator json, String name, List<Integer> brokers) throws IOException {
        json.writeArrayFieldStart(name);
        for (int broker : brokers) {
            json.writeNumber(broker);
        }
        json.writeEndArray();
    }
}
