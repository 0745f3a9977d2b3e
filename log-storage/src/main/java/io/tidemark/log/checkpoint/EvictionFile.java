package io.tidemark.log.checkpoint;

import io.tidemark.log.Eviction;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The sealed file with a replica's {@link Eviction}. */
public final class EvictionFile {
    private static final Pattern CONTENT =
            Pattern.compile("version=1\nfromOffset=(\\d+)\ntoOffset=(\\d+)\nlastEpoch=(-?\\d+)\nlimitBytes=(\\d+)\n");

    private EvictionFile() {}

    /** Returns null if there is no file. If it is corrupt, every record below the log start counts as evicted. */
    public static @Nullable Eviction read(SegmentDirectory log, long startOffset) throws IOException {
        final Path file = LogFile.EVICTED.in(log.directory());
        if (!log.fileSystem().exists(file)) {
            return null;
        }
        final Matcher fields = CONTENT.matcher(Objects.toString(SmallFile.readSealed(log.fileSystem(), file), ""));
        if (!fields.matches()) {
            return new Eviction(0, startOffset, BatchDescriptor.NO_EPOCH, 0);
        }
        return new Eviction(
                Long.parseLong(fields.group(1)),
                Long.parseLong(fields.group(2)),
                Integer.parseInt(fields.group(3)),
                Long.parseLong(fields.group(4)));
    }

    /** Replaces the file atomically and durably. */
    public static void write(SegmentDirectory log, Eviction eviction) throws IOException {
        SmallFile.replaceSealed(
                log.fileSystem(),
                LogFile.EVICTED.in(log.directory()),
                "version=1\nfromOffset=" + eviction.fromOffset() + "\ntoOffset=" + eviction.toOffset() + "\nlastEpoch="
                        + eviction.lastEpoch() + "\nlimitBytes=" + eviction.limitBytes() + "\n");
    }
}
