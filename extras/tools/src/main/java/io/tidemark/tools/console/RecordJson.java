package io.tidemark.tools.console;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.log.memory.Utf8;
import io.tidemark.tools.cli.JsonText;
import java.io.IOException;
import java.io.PrintStream;
import org.jspecify.annotations.Nullable;

/** Prints records as JSON, one per line. */
final class RecordJson {
    private RecordJson() {}

    static void print(PrintStream out, ConsumedRecord record) {
        print(out, record, json -> {});
    }

    /** Also writes the fields of {@code extra}. */
    static void print(PrintStream out, ConsumedRecord record, JsonText.Body extra) {
        JsonText.print(out, json -> {
            json.writeStartObject();
            json.writeStringField("topic", record.topic());
            json.writeNumberField("partition", record.partition());
            json.writeNumberField("offset", record.offset());
            json.writeNumberField("timestamp", record.timestamp());
            writeBytes(json, "key", record.key());
            writeBytes(json, "value", record.value());
            json.writeArrayFieldStart("headers");
            for (RecordHeader header : record.headers()) {
                json.writeStartObject();
                writeBytes(json, "key", header.keyBytes());
                writeBytes(json, "value", header.value());
                json.writeEndObject();
            }
            json.writeEndArray();
            extra.write(json);
            json.writeEndObject();
        });
    }

    private static void writeBytes(JsonGenerator json, String name, byte @Nullable [] bytes) throws IOException {
        if (bytes == null) {
            json.writeNullField(name);
            return;
        }
        String text = Utf8.decodeOrNull(bytes);
        if (text != null) {
            json.writeStringField(name, text);
        } else {
            json.writeBinaryField(name + "Base64", bytes);
        }
    }
}
