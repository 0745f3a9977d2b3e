package io.tidemark.tools.cli;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.PrintStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.List;

/** Prints JSON for programs, each value on a line of its own. Stateless. */
public final class JsonText {
    private JsonText() {}

    /** What is written into the generator. */
    public interface Body {
        /**
         * Writes one value.
         *
         * @param json receives it
         * @throws IOException if the generator cannot write
         */
        void write(JsonGenerator json) throws IOException;
    }

    /**
     * Prints a value.
     *
     * @param out receives the line
     * @param body writes the value
     */
    public static void print(PrintStream out, Body body) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
            body.write(json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        out.println(text);
    }

    /**
     * Writes the ids of brokers as a field.
     *
     * @param json receives it
     * @param name of the field
     * @param brokers the ids
     * @throws IOException if the generator cannot write
     */
    public static void writeBrokers(JsonGenerator json, String name, List<Integer> brokers) throws IOException {
        json.writeArrayFieldStart(name);
        for (int broker : brokers) {
            json.writeNumber(broker);
        }
        json.writeEndArray();
    }
}
