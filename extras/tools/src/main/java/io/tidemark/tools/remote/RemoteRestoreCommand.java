package io.tidemark.tools.remote;

import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.OnCorruption;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.RemoteSummary;
import io.tidemark.log.TopicPartition;
import io.tidemark.text.LogText;
import io.tidemark.tools.cli.JsonText;
import io.tidemark.tools.cli.TextFiles;
import io.tidemark.tools.cli.UnitOptions;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.LocalFiles;
import java.nio.file.Path;
import java.time.Instant;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code tidemark remote restore}: takes an archive over with a new log, or copies it into a separate one. */
@Command(
        name = "restore",
        description = {
            "Restores a log from its archive.",
            "Brings back the records, settings and reader positions. The new log takes the archive over, and the "
                    + "previous writer is fenced: it can no longer upload. Only a compacted log is downloaded.",
            "It first checks that every object exists, and verifies every byte of an archive of up to 128 MiB. If an "
                    + "object is missing or corrupt, it fences no log and exits with 1.",
            "With --copy, --until-offset, --until-time or --salvage, it downloads a separate log without an archive "
                    + "instead, and fences no log. A copy ends with a whole batch, so it may end earlier.",
            "If it is interrupted, run it again."
        })
final class RemoteRestoreCommand extends ArchiveCommand {
    @Parameters(
            index = "1",
            paramLabel = "DIR",
            converter = LocalDirectory.class,
            description = "The directory of the new log; created if it is missing.")
    private Path directory = Path.of("");

    @Option(names = "--copy", description = "Copy all records.")
    private boolean copy;

    @Option(
            names = "--salvage",
            description = "Make a copy even if objects are missing or corrupt. Their offsets are marked as lost.")
    private boolean salvage;

    @Option(
            names = "--accept-loss",
            description = "Take the archive over even if objects are missing or corrupt. Not for a copy.")
    private boolean acceptLoss;

    @Option(names = "--until-offset", paramLabel = "N", description = "Copy the records below this offset.")
    private @Nullable Long untilOffset;

    @Option(
            names = "--until-time",
            paramLabel = "TIME",
            converter = UnitOptions.Time.class,
            description = "Copy up to the first record after this time, such as 2026-01-31T08:00:00Z.")
    private @Nullable Instant untilTime;

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "Restore the log that LogStore.openShared opens under this name. DIR may have other logs, "
                    + "and must not be in use. Not for a copy.")
    private @Nullable String name;

    @Override
    public Integer call() {
        checkOptions();
        try (RemoteLog remote = open()) {
            remote.onProgress(this::showDownload)
                    .onCorruption(salvage || acceptLoss ? OnCorruption.SALVAGE : OnCorruption.FAIL);
            print(isCopy() ? copy(remote) : takeOver(remote));
        }
        return 0;
    }

    private boolean isPartial() {
        return untilOffset != null || untilTime != null;
    }

    private boolean isCopy() {
        return copy || salvage || isPartial();
    }

    private void checkOptions() {
        if (Stream.of(copy, untilOffset != null, untilTime != null)
                        .filter(given -> given)
                        .count()
                > 1) {
            throw usageError("specify only one of --copy, --until-offset and --until-time");
        }
        if (untilOffset != null && untilOffset < 0) {
            throw usageError("--until-offset must be 0 or more: offset=" + untilOffset);
        }
        if (acceptLoss && isCopy()) {
            throw usageError("--accept-loss cannot be used for a copy; use --salvage");
        }
        if (name != null) {
            if (isCopy()) {
                throw usageError("--name cannot be used for a copy, which needs a directory of its own");
            }
            if (!TopicPartition.isValidTopic(name)) {
                throw usageError("--name must be 1 to 249 letters, digits, '.', '_' and '-': name=" + name);
            }
        }
    }

    private void showDownload(long doneBytes, long totalBytes) {
        // The total of a partial copy is an estimate.
        if (doneBytes < totalBytes || !isPartial()) {
            showProgress("downloaded", doneBytes, totalBytes);
        }
    }

    private RemoteSummary copy(RemoteLog remote) {
        return untilTime != null
                ? remote.copyTo(directory, untilTime)
                : remote.copyTo(directory, untilOffset == null ? Long.MAX_VALUE : untilOffset);
    }

    private RemoteSummary takeOver(RemoteLog remote) {
        if (name == null) {
            return remote.restore(directory);
        }
        if (LocalFiles.isBrokersDirectory(directory)) {
            throw new CommandFailure(
                    "this is a broker's data directory: directory=" + directory + "; restore the log into another one");
        }
        // Opening the store creates its directory, so a wrong location must fail first.
        remote.describe();
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            return remote.restore(store, name);
        }
    }

    private void print(RemoteSummary log) {
        String end = isCopy() ? "endOffset" : "restorePoint";
        if (isJson()) {
            JsonText.print(out(), json -> {
                json.writeStartObject();
                json.writeStringField("directory", directory.toString());
                json.writeNumberField("sizeBytes", log.sizeBytes());
                json.writeNumberField("verifiedBytes", log.verifiedBytes());
                json.writeNumberField("lostOffsets", log.lostOffsets());
                json.writeStringField("name", name);
                json.writeNumberField("startOffset", log.startOffset());
                json.writeNumberField(end, log.endOffset());
                json.writeBooleanField("previousWriterFenced", !isCopy());
                json.writeEndObject();
            });
            return;
        }
        out().println(LogText.escapeWhole((isCopy() ? "copied" : "restored") + " directory=" + directory
                + (name == null ? "" : " name=" + name) + " startOffset=" + log.startOffset() + " " + end + "="
                + log.endOffset()));
        if (log.lostOffsets() > 0) {
            out().println("LOST lostOffsets=" + log.lostOffsets() + "; 'tidemark remote verify' lists them");
        }
        if (!isCopy()) {
            out().println(
                            log.verifiedBytes() == log.sizeBytes()
                                    ? "every record was verified"
                                    : "every object was looked for, and " + log.verifiedBytes() + " of "
                                            + log.sizeBytes()
                                            + " bytes were verified; 'tidemark remote verify' checks them all");
            out().println("the previous writer is now fenced: it can no longer upload, and the restored log has none of"
                    + " its records from offset " + log.endOffset() + " on");
            return;
        }
        if (untilOffset != null && untilOffset != Long.MAX_VALUE && log.endOffset() < untilOffset) {
            out().println("the copy ends before offset " + untilOffset + ", because it ends with a whole batch");
        }
        out().println("the copy has no archive, and no log was fenced");
    }

    /** Rejects a URI, which would otherwise become the name of a new directory. */
    static final class LocalDirectory implements ITypeConverter<Path> {
        /** One letter is a drive on Windows. */
        private static final Pattern SCHEME = Pattern.compile("[A-Za-z][A-Za-z0-9+.-]+:/");

        @Override
        public Path convert(String text) {
            if (SCHEME.matcher(text).lookingAt()) {
                throw new TypeConversionException("it must be a local directory, not a URI; the archive comes first");
            }
            return TextFiles.path(text);
        }
    }
}
