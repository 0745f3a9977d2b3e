package io.tidemark.tools.console;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.internal.listener.StoredRecords;
import io.tidemark.log.memory.Utf8;
import io.tidemark.text.LogText;
import io.tidemark.tools.cli.ClientCommand;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark dead-letters list}. */
@Command(name = "list", description = "Shows the origin and the error of each dead letter in a topic.")
final class DeadLettersListCommand extends ClientCommand implements Runnable {
    @Mixin
    private TopicArgument topic = new TopicArgument();

    @Option(names = "--max", paramLabel = "N", description = "Stop after this many dead letters.")
    private long max = Long.MAX_VALUE;

    @Option(names = "--json", description = "Print each dead letter as one line of JSON, with its value and headers.")
    private boolean json;

    @Override
    public void run() {
        String name = topic.require(spec().commandLine());
        try (Client client = cluster.connect()) {
            StoredRecords.read(client, name, max, records -> {
                records.forEach(this::print);
                return !out().checkError();
            });
        }
    }

    private void print(ConsumedRecord record) {
        Optional<DeadLetter> letter = DeadLetter.of(record);
        if (json) {
            RecordJson.print(out(), record, generator -> write(generator, letter.orElse(null)));
            return;
        }
        byte[] key = record.key();
        out().println("partition=" + record.partition() + " offset=" + record.offset() + " time="
                + Instant.ofEpochMilli(record.timestamp()) + " key="
                + (key == null ? "-" : LogText.escape(Utf8.describe(key))) + " "
                + letter.map(DeadLettersListCommand::describe).orElse("origin=-"));
    }

    private static String describe(DeadLetter letter) {
        return LogText.escapeWhole("origin=" + letter.topic() + "-" + letter.partition() + "@" + letter.offset()
                + " group=" + letter.group() + " attempts=" + letter.attempts() + " error=" + letter.error());
    }

    private static void write(JsonGenerator generator, @Nullable DeadLetter letter) throws IOException {
        if (letter == null) {
            generator.writeNullField("deadLetter");
            return;
        }
        generator.writeObjectFieldStart("deadLetter");
        generator.writeStringField("topic", letter.topic());
        generator.writeNumberField("partition", letter.partition());
        generator.writeNumberField("offset", letter.offset());
        generator.writeNumberField("timestamp", letter.timestamp());
        generator.writeStringField("group", letter.group());
        generator.writeNumberField("attempts", letter.attempts());
        generator.writeStringField("error", letter.error());
        generator.writeEndObject();
    }
}
