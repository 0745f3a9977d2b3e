package io.tidemark.tools.console;

import io.tidemark.client.Acks;
import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.SendCallback;
import io.tidemark.log.Compression;
import io.tidemark.log.RecordHeaders;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.system.CommandFailure;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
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
            "Stops at the first line that fails."
        })
public final class ProduceCommand extends ClientCommand implements Callable<Integer> {

    @Mixin
    private TopicArgument topicArgument = new TopicArgument();

    private String topic = "";

    @Option(
            names = "--partition",
            paramLabel = "N",
            description = "The partition to send to (default: by key, or round-robin if there is no key).")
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

    @Option(names = "--keep-cr", description = "Keep the CR of a line that ends with CRLF, and do not convert UTF-16.")
    private boolean keepCr;

    @Option(
            names = "--header",
            paramLabel = "KEY=VALUE",
            description = "A header to add to every record; may be repeated.")
    private List<String> headers = List.of();

    /** Counts the outcomes; called by the client's thread. */
    private static final class Outcomes {
        private final AtomicLong acknowledged = new AtomicLong();
        private final AtomicReference<@Nullable CommandFailure> failure = new AtomicReference<>();

        SendCallback ofLine(long number) {
            return (position, failed) -> {
                if (failed == null) {
                    acknowledged.incrementAndGet();
                } else if (failure.get() == null) {
                    failure.compareAndSet(
                            null, new CommandFailure(failed.getMessage() + " (line=" + number + ")", failed));
                }
            };
        }
    }

    @Override
    public Integer call() throws IOException {
        topic = topicArgument.require(spec().commandLine());
        RecordHeaders each = headers();
        byte[] separator = keySeparator == null ? null : typedBytes("--key-separator", keySeparator);
        ProducerConfig config = config();
        Outcomes outcomes = new Outcomes();
        long sent = 0;
        long blankLines = 0;
        try (Client client = cluster.connect();
                Producer producer = client.producer(config)) {
            ByteLines lines = new ByteLines(
                    keepCr ? terminal().in() : Utf16Input.ifMarked(terminal().in()), keepCr);
            try {
                for (byte[] line = lines.next(); line != null && outcomes.failure.get() == null; line = lines.next()) {
                    byte[] content = sent + blankLines == 0 ? firstLine(line) : line;
                    if (separator != null && isBlank(content) && indexOf(content, separator) < 0) {
                        blankLines++;
                    } else if (blankLines > 0) {
                        throw missingSeparator(sent + 1);
                    } else {
                        send(producer, content, separator, sent + 1, each, outcomes.ofLine(sent + 1));
                        sent++;
                    }
                }
                if (blankLines > 0) {
                    err().println("ignored blank lines at the end of the input: lines=" + blankLines);
                }
            } catch (CommandFailure badLine) {
                outcomes.failure.compareAndSet(null, badLine);
            }
            producer.flush();
        }
        err().println("sent " + sent + ", acknowledged " + outcomes.acknowledged.get());
        CommandFailure failure = outcomes.failure.get();
        if (failure != null) {
            throw failure;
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

    /** Removes a byte order mark from keyed input, where it would send the first key to another partition. */
    private byte[] firstLine(byte[] line) {
        warnOfUtf16(line);
        if (keySeparator == null
                || line.length < 3
                || !HexFormat.of().formatHex(line, 0, 3).equals("efbbbf")) {
            return line;
        }
        err().println("ignored the byte order mark at the start of the input");
        return Arrays.copyOfRange(line, 3, line.length);
    }

    private static boolean isBlank(byte[] line) {
        for (byte each : line) {
            if (each != ' ' && each != '\t' && each != '\r') {
                return false;
            }
        }
        return true;
    }

    private CommandFailure missingSeparator(long number) {
        return new CommandFailure("a line has no key separator: line=" + number + ", keySeparator=" + keySeparator
                + ("\\t".equals(keySeparator)
                        ? "; that is a backslash and a t; for a tab, write $'\\t' in Bash"
                        : "; correct the input or omit --key-separator"));
    }

    private void warnOfUtf16(byte[] firstLine) {
        if (firstLine.length >= 2 && HexFormat.of().formatHex(firstLine, 0, 2).matches("fffe|feff")) {
            err().println("warning: the input looks like UTF-16, but is split at each byte 0x0A and sent"
                    + " unchanged; omit --keep-cr to convert it");
        }
    }

    /** Reverses the JVM's decoding of an argument, which replaces bytes that are invalid in the locale. */
    private static byte[] typedBytes(String option, String text) {
        Charset charset = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
        if (text.contains("\uFFFD")) {
            throw new CommandFailure(option + " has bytes that are invalid in this locale: charset=" + charset
                    + "; use ASCII, or set LC_ALL to a locale with their encoding");
        }
        return text.getBytes(charset.newEncoder().canEncode(text) ? charset : StandardCharsets.UTF_8);
    }

    private static int indexOf(byte[] line, byte[] separator) {
        for (int at = 0; at <= line.length - separator.length; at++) {
            if (Arrays.equals(line, at, at + separator.length, separator, 0, separator.length)) {
                return at;
            }
        }
        return -1;
    }

    private RecordHeaders headers() {
        RecordHeaders all = new RecordHeaders();
        for (String header : headers) {
            int at = header.indexOf('=');
            if (at < 1) {
                throw new CommandFailure("--header must be KEY=VALUE: header=" + header);
            }
            byte[] bytes = typedBytes("--header", header);
            all.add(
                    header.substring(0, at),
                    Arrays.copyOfRange(bytes, indexOf(bytes, new byte[] {'='}) + 1, bytes.length));
        }
        return all;
    }

    private void send(
            Producer producer,
            byte[] line,
            byte @Nullable [] separator,
            long number,
            RecordHeaders each,
            SendCallback callback) {
        byte[] key = null;
        byte[] value = line;
        if (separator != null) {
            int at = indexOf(line, separator);
            if (at < 0) {
                throw missingSeparator(number);
            }
            key = Arrays.copyOf(line, at);
            value = Arrays.copyOfRange(line, at + separator.length, line.length);
        }
        if (partition == null) {
            producer.send(topic, key, value, each, callback);
        } else {
            producer.send(topic, partition, key, value, each, callback);
        }
    }
}
