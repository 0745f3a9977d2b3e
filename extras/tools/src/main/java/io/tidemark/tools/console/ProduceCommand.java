package io.tidemark.tools.console;

import io.tidemark.client.Acks;
import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.RecordHeader;
import io.tidemark.log.Compression;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.system.CommandFailure;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark produce}: sends the lines of standard input. */
@Command(
        name = "produce",
        description = {
            "Sends each line of standard input as a record, and reports on standard error how many "
                    + "were acknowledged.",
            "Lines without a key go to one partition, so they keep their order. Stops at the first line that fails."
        })
public final class ProduceCommand extends ClientCommand implements Callable<Integer> {

    @Mixin
    private TopicArgument topicArgument = new TopicArgument();

    @Option(
            names = "--partition",
            paramLabel = "N",
            description = "The partition to send to (default: by key, and one for all lines without a key).")
    private @Nullable Integer partition;

    @Option(
            names = "--key-separator",
            paramLabel = "TEXT",
            description = "Split each line into key and value at this text (default: no keys).")
    private @Nullable String keySeparator;

    @Option(
            names = "--acks",
            paramLabel = "all|leader|none",
            description = "The acknowledgement level; also -1, 1 or 0 (default: all).")
    private @Nullable Acks acks;

    @Option(
            names = "--compression",
            paramLabel = "none|gzip|snappy|lz4|zstd",
            description = "The compression codec (default: none).")
    private @Nullable Compression compression;

    @Option(
            names = "--keep-cr",
            description = "Send the exact bytes between LFs: keep CR and UTF-16, and without --key-separator also a"
                    + " byte order mark and blank lines at the end.")
    private boolean keepCr;

    @Option(
            names = "--json",
            description = "Read records as 'consume --json' prints them, with their keys, values, headers and"
                    + " timestamps. {\"key\":\"k\",\"value\":null} is a tombstone.")
    private boolean json;

    @Option(
            names = "--header",
            paramLabel = "KEY=VALUE",
            description = "A header to add to every record; may be repeated.")
    private List<String> headers = List.of();

    @Override
    public Integer call() throws IOException {
        String topic = topicArgument.require(spec().commandLine());
        if (json && (keySeparator != null || keepCr)) {
            throw usageError("--json reads keys and bytes from its fields; leave out --key-separator and --keep-cr");
        }
        List<RecordHeader> added = headers.stream().map(ProduceCommand::header).toList();
        byte[] separator = keySeparator == null ? null : typedBytes("--key-separator", keySeparator);
        ProducerConfig config = config();
        try (Client client = cluster.connect();
                Producer producer = client.producer(config)) {
            RecordInput input = json
                    ? new JsonRecords(terminal().in(), topic)
                    : new LineRecords(terminal(), topic, separator, keepCr);
            new InputSender(client, producer, partition, config.partitioner() != null).sendAll(input, added, err());
        }
        return 0;
    }

    /** Options override the file, under either name of a key. */
    private ProducerConfig config() {
        Properties properties = cluster.properties();
        if (acks != null) {
            properties.remove("request.required.acks");
            properties.setProperty("acks", acks.name());
        }
        if (compression != null) {
            properties.remove("compression.codec");
            properties.setProperty("compression.type", compression.name());
        }
        return ProducerConfig.from(properties);
    }

    private static RecordHeader header(String typed) {
        int at = typed.indexOf('=');
        if (at < 1) {
            throw new CommandFailure("--header must be KEY=VALUE: header=" + typed);
        }
        String key = typed.substring(0, at);
        byte[] bytes = typedBytes("--header", typed);
        return new RecordHeader(key, Arrays.copyOfRange(bytes, typedBytes("--header", key).length + 1, bytes.length));
    }

    /** Reverses the JVM's decoding of an argument, which replaces bytes that are invalid in the locale. */
    private static byte[] typedBytes(String option, String text) {
        Charset charset = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
        if (text.contains("\uFFFD") || !charset.newEncoder().canEncode(text)) {
            throw new CommandFailure(option + " has bytes that are invalid in this locale: charset=" + charset
                    + "; use ASCII, or set LC_ALL to a locale with their encoding");
        }
        return text.getBytes(charset);
    }
}
