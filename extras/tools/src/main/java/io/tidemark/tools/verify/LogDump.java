package io.tidemark.tools.verify;

import io.tidemark.log.memory.Utf8;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Prints the batches of log files, one line each, as {@code name=value} or as JSON. */
public final class LogDump {
    private final Consumer<String> out;
    private final boolean withRecords;
    private final boolean asJson;
    private final StringBuilder line = new StringBuilder();
    private Function<Path, Set<Path>> staleFiles = directory -> Set.of();
    private boolean withIndexes;
    private BatchOpener opener = batch -> {
        throw new IllegalArgumentException("no decompressor is configured");
    };

    private LogDump(Consumer<String> out, boolean withRecords, boolean asJson) {
        this.out = out;
        this.withRecords = withRecords;
        this.asJson = asJson;
    }

    /** Sets whether to print index entries after each partition's batches. Off by default. */
    public LogDump indexes(boolean value) {
        withIndexes = value;
        return this;
    }

    /** Sets the decompressor, which is needed to print the records of compressed batches. */
    public LogDump openWith(BatchOpener value) {
        opener = value;
        return this;
    }

    public static LogDump text(Consumer<String> out, boolean withRecords) {
        return new LogDump(out, withRecords, false);
    }

    public static LogDump json(Consumer<String> out, boolean withRecords) {
        return new LogDump(out, withRecords, true);
    }

    /**
     * Prints a segment, an index file, a partition directory or a data directory.
     *
     * @throws NoSuchFileException if the path is none of these
     * @throws InvalidLogException if a file is corrupt
     */
    public void print(Path path) throws IOException {
        if (IndexReader.isIndex(path) && !Files.isDirectory(path)) {
            dumpIndex(path);
            return;
        }
        if (!Files.isDirectory(path)) {
            if (Files.exists(path) && !String.valueOf(path.getFileName()).contains(".log")) {
                throw new NoSuchFileException(
                        path.toString(),
                        null,
                        "neither a segment (.log) nor an index of one (.index, .timeindex, .summary, "
                                + ".snapshot); specify one of them, or a directory");
            }
            dump(List.of(path));
            return;
        }
        List<Path> segments = PartitionReader.segmentsOf(path);
        if (!segments.isEmpty()) {
            dump(PartitionReader.segmentsOf(path, staleFiles.apply(path)));
            return;
        }
        List<Path> partitions = partitionsOf(path);
        if (partitions.isEmpty()) {
            throw new NoSuchFileException(
                    path.toString(),
                    null,
                    "no .log file in it or in its directories; specify a broker's data directory");
        }
        for (Path partition : partitions) {
            dump(PartitionReader.segmentsOf(partition, staleFiles.apply(partition)));
        }
    }

    /** Leaves out the files that a function returns for a partition directory. */
    public LogDump ignoring(Function<Path, Set<Path>> files) {
        staleFiles = files;
        return this;
    }

    private static List<Path> partitionsOf(Path directory) throws IOException {
        List<Path> partitions = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, Files::isDirectory)) {
            for (Path entry : entries) {
                if (!PartitionReader.segmentsOf(entry).isEmpty()) {
                    partitions.add(entry);
                }
            }
        }
        partitions.sort(null);
        return partitions;
    }

    private void dump(List<Path> segments) throws IOException {
        TransactionOutcomes transactions = new TransactionOutcomes(opener);
        Path shown = null;
        long batches = 0;
        long records = 0;
        try (PartitionReader reader = new PartitionReader(segments)) {
            for (LoggedBatch batch = reader.next(); batch != null; batch = reader.next()) {
                if (!asJson && !batch.file().equals(shown)) {
                    out.accept("file=" + batch.file());
                }
                shown = batch.file();
                boolean isAborted = transactions.isAborted(batch);
                dumpBatch(batch, isAborted);
                batches++;
                records += batch.recordCount();
                if (withRecords) {
                    dumpRecords(batch, isAborted);
                }
            }
            if (!asJson) {
                out.accept("total batches=" + batches + " records=" + records + " endOffset=" + reader.endOffset()
                        + " unusedBytes=" + reader.tailSize());
            }
        }
        if (withIndexes) {
            for (Path segment : segments) {
                for (String suffix : IndexReader.SUFFIXES) {
                    Path index = segment.resolveSibling(
                            String.valueOf(segment.getFileName()).replace(".log", suffix));
                    if (Files.exists(index)) {
                        dumpIndex(index);
                    }
                }
            }
        }
    }

    private void dumpIndex(Path file) throws IOException {
        if (!asJson) {
            out.accept("file=" + file);
        }
        for (Map<String, Object> entry : IndexReader.read(file)) {
            if (asJson) {
                field("file", file.toString());
            }
            entry.forEach(this::field);
            endLine("");
        }
    }

    private void dumpBatch(LoggedBatch batch, boolean isAborted) {
        if (asJson) {
            field("file", batch.file().toString());
        }
        field("baseOffset").append(batch.baseOffset());
        field("lastOffset").append(batch.lastOffset());
        field("count").append(batch.recordCount());
        field("leaderEpoch").append(batch.leaderEpoch());
        field("producerId").append(batch.producerId());
        field("producerEpoch").append(batch.producerEpoch());
        field("baseSequence").append(batch.baseSequence());
        field("baseTimestamp").append(batch.baseTimestamp());
        field("maxTimestamp").append(batch.maxTimestamp());
        field("timestampType", batch.isAppendTime() ? "append" : "create");
        field("position").append(batch.position());
        field("size").append(batch.size());
        field("crc", "0x" + HexFormat.of().toHexDigits((int) batch.storedChecksum()));
        field("compression", batch.compression());
        field("transactional").append(batch.isTransactional());
        field("control").append(batch.isControl());
        if (isAborted) {
            field("aborted").append(true);
        }
        endLine("");
    }

    private void dumpRecords(LoggedBatch batch, boolean isAborted) throws IOException {
        RecordWalk walk = batch.records(opener);
        for (LoggedRecord record = walk.next(); record != null; record = walk.next()) {
            field("offset").append(record.offset());
            field("timestamp").append(record.timestamp());
            field("headers", record.headers());
            if (batch.isControl()) {
                field("marker", TransactionOutcomes.marker(record.key()));
            }
            if (isAborted) {
                field("aborted").append(true);
            }
            for (Content content : List.of(Content.of("key", record.key()), Content.of("value", record.value()))) {
                field(content.name(), content.text());
            }
            endLine("  ");
        }
    }

    /** Bytes as text, or as base64 under a name that says so. A dump may be all that remains of a record. */
    private record Content(String name, @Nullable String text) {
        private static final String BASE64 = "Base64";

        static Content of(String name, @Nullable ByteBuffer bytes) {
            if (bytes == null) {
                return new Content(name, null);
            }
            byte[] copy = new byte[bytes.remaining()];
            bytes.get(bytes.position(), copy);
            String text = Utf8.decodeOrNull(copy);
            return text != null
                    ? new Content(name, text)
                    : new Content(name + BASE64, Base64.getEncoder().encodeToString(copy));
        }

        void appendField(StringBuilder line) {
            appendJson(quote(line, name).append(':'), text);
        }

        @Nullable
        String withoutName() {
            return name.endsWith(BASE64) ? "base64:" + text : text;
        }
    }

    /** Starts a field, and returns the line for its value. */
    private StringBuilder field(String name) {
        if (asJson) {
            return line.append(line.isEmpty() ? "{\"" : ",\"").append(name).append("\":");
        }
        return (line.isEmpty() ? line : line.append(' ')).append(name).append('=');
    }

    private void field(String name, @Nullable Object value) {
        if (asJson) {
            appendJson(field(name), value);
        } else {
            appendText(field(name), value);
        }
    }

    private void endLine(String indent) {
        out.accept((asJson ? line.append('}') : line.insert(0, indent)).toString());
        line.setLength(0);
    }

    private static void appendJson(StringBuilder line, @Nullable Object value) {
        if (value instanceof String text) {
            quote(line, text);
        } else if (value instanceof List<?> list) {
            line.append('[');
            String separator = "";
            for (Object each : list) {
                if (each instanceof LoggedRecord.Header header) {
                    Content.of("key", header.key())
                            .appendField(line.append(separator).append('{'));
                    Content.of("value", header.value()).appendField(line.append(','));
                    line.append('}');
                    separator = ",";
                }
            }
            line.append(']');
        } else {
            line.append(value);
        }
    }

    private static void appendText(StringBuilder line, @Nullable Object value) {
        if (value instanceof List<?> list) {
            line.append('[');
            String separator = "";
            for (Object each : list) {
                if (each instanceof LoggedRecord.Header header) {
                    line.append(separator)
                            .append(Content.of("key", header.key()).withoutName())
                            .append('=')
                            .append(Content.of("value", header.value()).withoutName());
                    separator = " ";
                }
            }
            line.append(']');
        } else {
            line.append(value);
        }
    }

    private static StringBuilder quote(StringBuilder line, String text) {
        line.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                line.append('\\').append(c);
            } else if (c < ' ') {
                line.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                line.append(c);
            }
        }
        return line.append('"');
    }
}
