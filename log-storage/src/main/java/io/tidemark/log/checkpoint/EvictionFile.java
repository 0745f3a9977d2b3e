package io.tidemark.log.checkpoint;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.retention.Eviction;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The sealed files with a replica's {@link Eviction}. The retention has a file of its own, because release 0.6 takes
 * the other one for corrupt if it has further lines.
 */
public final class EvictionFile {
    private static final Pattern RANGE =
            Pattern.compile("version=1\nfromOffset=(\\d+)\ntoOffset=(\\d+)\nlastEpoch=(-?\\d+)\nlimitBytes=(\\d+)\n");
    private static final Pattern RETENTION = Pattern.compile("version=1\nretentionMs=(\\d+)\nretentionBytes=(\\d+)\n");

    private EvictionFile() {}

    /** Returns null if there is no file. If it is corrupt, every record below the log start counts as evicted. */
    public static @Nullable Eviction read(SegmentDirectory log, long startOffset) throws IOException {
        final Matcher fields = fields(log, LogFile.EVICTED, RANGE);
        if (fields == null) {
            return null;
        }
        if (!fields.matches()) {
            return new Eviction(0, startOffset, BatchDescriptor.NO_EPOCH, 0, RetentionRules.KEEP_NONE);
        }
        return new Eviction(
                Long.parseLong(fields.group(1)),
                Long.parseLong(fields.group(2)),
                Integer.parseInt(fields.group(3)),
                Long.parseLong(fields.group(4)),
                readRetention(log));
    }

    private static RetentionRules readRetention(SegmentDirectory log) throws IOException {
        final Matcher fields = fields(log, LogFile.DEFAULTS, RETENTION);
        if (fields == null) {
            return RetentionRules.KEEP_ALL;
        }
        return fields.matches()
                ? new RetentionRules(Long.parseLong(fields.group(1)), Long.parseLong(fields.group(2)))
                : RetentionRules.KEEP_NONE;
    }

    private static @Nullable Matcher fields(SegmentDirectory log, LogFile kind, Pattern content) throws IOException {
        final Path file = kind.in(log.directory());
        return log.fileSystem().exists(file)
                ? content.matcher(Objects.toString(SmallFile.readSealed(log.fileSystem(), file), ""))
                : null;
    }

    /** Replaces each file atomically and durably. */
    public static void write(SegmentDirectory log, Eviction eviction) throws IOException {
        final RetentionRules retention = eviction.retention();
        if (!retention.equals(readRetention(log))) {
            SmallFile.replaceSealed(
                    log.fileSystem(),
                    LogFile.DEFAULTS.in(log.directory()),
                    "version=1\nretentionMs=" + retention.ageMaxMs() + "\nretentionBytes=" + retention.bytesMax()
                            + "\n");
        }
        SmallFile.replaceSealed(
                log.fileSystem(),
                LogFile.EVICTED.in(log.directory()),
                "version=1\nfromOffset=" + eviction.fromOffset() + "\ntoOffset=" + eviction.toOffset() + "\nlastEpoch="
                        + eviction.lastEpoch() + "\nlimitBytes=" + eviction.limitBytes() + "\n");
    }
}
