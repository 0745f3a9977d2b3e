package io.tidemark.log.layout;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Every file of a data directory and of a log directory. The storage format describes their content. */
public enum LogFile {
    LOCK(".lock", Place.DATA_DIRECTORY, Kind.MARKER),
    META("meta.properties", Place.DATA_DIRECTORY, Kind.DATA),
    STORE_STATE("tidemark.properties", Place.DATA_DIRECTORY, Kind.DATA),
    CLEAN_STOP("tidemark.clean-stop", Place.DATA_DIRECTORY, Kind.MARKER),
    RECOVERY_POINTS("tidemark.recovery-points", Place.DATA_DIRECTORY, Kind.DATA),
    KAFKA_RECOVERY_POINTS("recovery-point-offset-checkpoint", Place.DATA_DIRECTORY, Kind.DERIVED),
    LOG_STARTS("tidemark.log-starts", Place.DATA_DIRECTORY, Kind.DATA),
    KAFKA_LOG_STARTS("log-start-offset-checkpoint", Place.DATA_DIRECTORY, Kind.DERIVED),
    HIGH_WATERMARKS("replication-offset-checkpoint", Place.DATA_DIRECTORY, Kind.DERIVED),
    METADATA_CHECKPOINT("tidemark.metadata-checkpoint", Place.DATA_DIRECTORY, Kind.DATA),
    DELETED_TOPICS("tidemark.deleted-topics", Place.DATA_DIRECTORY, Kind.DATA),
    /** Left by a broker of 0.9 or earlier, and not read. */
    RETENTION("tidemark.retention", Place.DATA_DIRECTORY, Kind.DATA),
    POSITIONS("tidemark.positions", Place.DATA_DIRECTORY, Kind.DATA),
    /** What the workers of a closed queue had delivered beyond their position. */
    DELIVERED("tidemark.delivered", Place.DATA_DIRECTORY, Kind.MARKER),
    /** Written by a broker. */
    PROBE("tidemark.probe", Place.DATA_DIRECTORY, Kind.TEMPORARY),
    /** A directory. */
    RESERVE("tidemark.reserve", Place.DATA_DIRECTORY, Kind.TEMPORARY),
    /** A broker's directory. */
    COORDINATION("coordination", Place.DATA_DIRECTORY, Kind.DATA),

    PARTITION_METADATA("partition.metadata", Place.LOG_DIRECTORY, Kind.DATA),
    LEADER_EPOCHS("leader-epoch-checkpoint", Place.LOG_DIRECTORY, Kind.DERIVED),
    CLEANER("tidemark.cleaner", Place.LOG_DIRECTORY, Kind.DATA),
    /** Of a named log. Those of a standalone log are in its data directory. */
    LOG_POSITIONS("tidemark.positions", Place.LOG_DIRECTORY, Kind.DATA),
    /** The log that the positions belong to. */
    POSITIONS_ID("tidemark.positions-id", Place.LOG_DIRECTORY, Kind.DERIVED),
    READERS("tidemark.readers", Place.LOG_DIRECTORY, Kind.DATA),
    SETTINGS("tidemark.settings", Place.LOG_DIRECTORY, Kind.DATA),
    BOUNDS("tidemark.bounds", Place.LOG_DIRECTORY, Kind.DATA),
    TRUNCATIONS("tidemark.truncations", Place.LOG_DIRECTORY, Kind.DATA),
    /** Where the archive is, and its last confirmed manifest. */
    REMOTE("tidemark.remote", Place.LOG_DIRECTORY, Kind.DATA),
    /** A directory of downloaded records. */
    REMOTE_CACHE("tidemark.cache", Place.LOG_DIRECTORY, Kind.TEMPORARY),
    RESTORING("tidemark.restoring", Place.LOG_DIRECTORY, Kind.MARKER),
    /** The bytes of the last torn tail. */
    CUT("tidemark.cut", Place.LOG_DIRECTORY, Kind.DATA),
    REPLICA("tidemark.replica", Place.LOG_DIRECTORY, Kind.DERIVED),
    AGES("tidemark.ages", Place.LOG_DIRECTORY, Kind.DERIVED),
    EVICTED("tidemark.evicted", Place.LOG_DIRECTORY, Kind.DATA),
    /** The default retention under which a replica has last evicted records. */
    DEFAULTS("tidemark.defaults", Place.LOG_DIRECTORY, Kind.DATA),
    GAPS("tidemark.gaps", Place.LOG_DIRECTORY, Kind.MARKER),
    IMPORTED("tidemark.imported", Place.LOG_DIRECTORY, Kind.MARKER),
    RECOVERED("tidemark.recovered", Place.LOG_DIRECTORY, Kind.MARKER),
    FAILED("tidemark.failed", Place.LOG_DIRECTORY, Kind.MARKER),
    MISSING("tidemark.missing", Place.LOG_DIRECTORY, Kind.MARKER),

    SEGMENT(".log", Place.AFTER_OFFSET, Kind.DATA),
    INDEX(".index", Place.AFTER_OFFSET, Kind.DERIVED),
    TIME_INDEX(".timeindex", Place.AFTER_OFFSET, Kind.DERIVED),
    SUMMARY(".summary", Place.AFTER_OFFSET, Kind.DERIVED),
    /** The producer state below an offset, which need not be the base of a segment. */
    SNAPSHOT(".snapshot", Place.AFTER_OFFSET, Kind.DERIVED),
    /** The end of a segment whose file has not been truncated yet. */
    TRUNCATED(".truncated", Place.AFTER_OFFSET, Kind.MARKER),
    /** Compaction is merging the following segments into this one. */
    MERGE(".merge", Place.AFTER_OFFSET, Kind.MARKER),
    /** The compacted copy of a segment while it is written. */
    CLEANED(".cleaned.tmp", Place.AFTER_OFFSET, Kind.TEMPORARY),
    /** The copy that salvage is about to put in the place of a segment. */
    SALVAGED(".salvaged", Place.AFTER_OFFSET, Kind.DATA),

    /** A file that is being written. */
    UNFINISHED(".tmp", Place.AFTER_NAME, Kind.TEMPORARY),
    /** A file that is deleted after its last reader. */
    DELETED(".deleted", Place.AFTER_NAME, Kind.TEMPORARY),
    /** A corrupt file that salvage has replaced. */
    DAMAGED(".damaged", Place.AFTER_NAME, Kind.DATA);

    /** The files that are deleted with the segment of their offset, and mean nothing without it. */
    public static final List<LogFile> OF_SEGMENT = List.of(INDEX, TIME_INDEX, SUMMARY, TRUNCATED);

    /** Where a file lies, and how it is named. */
    public enum Place {
        DATA_DIRECTORY,
        LOG_DIRECTORY,
        /** In a log directory, as the suffix of a {@link SegmentFileName}. */
        AFTER_OFFSET,
        /** Beside another file, as a suffix of that file's name. */
        AFTER_NAME
    }

    /** What is lost with a file. */
    public enum Kind {
        /** Records or state that exist nowhere else. */
        DATA,
        /** Nothing: it is rebuilt from other files, or by the broker. */
        DERIVED,
        /** The evidence of an event or of an unfinished operation. */
        MARKER,
        /** Nothing: its content is never used after a restart. */
        TEMPORARY
    }

    private final String text;
    private final Place place;
    private final Kind kind;

    LogFile(String text, Place place, Kind kind) {
        this.text = text;
        this.place = place;
        this.kind = kind;
    }

    /** Returns the file that a name in a log directory stands for, or null for a foreign name. */
    public static @Nullable LogFile inLogDirectory(String name) {
        for (final LogFile file : values()) {
            if (file.place != Place.DATA_DIRECTORY && file.matches(name)) {
                return file;
            }
        }
        return null;
    }

    /** The same for a name in a data directory. */
    public static @Nullable LogFile inDataDirectory(String name) {
        return Stream.of(values())
                .filter(file -> file.place == Place.DATA_DIRECTORY && file.matches(name))
                .findFirst()
                .orElse(null);
    }

    /** Returns the name, or the suffix if the name starts with an offset or another name. */
    public String text() {
        return text;
    }

    public Place place() {
        return place;
    }

    public Kind kind() {
        return kind;
    }

    public boolean matches(String name) {
        return switch (place) {
            case DATA_DIRECTORY, LOG_DIRECTORY -> name.equals(text);
            case AFTER_OFFSET -> offsetOf(name) >= 0;
            case AFTER_NAME -> name.endsWith(text);
        };
    }

    /** Returns the path of a file with a fixed name. */
    public Path in(Path directory) {
        return directory.resolve(text);
    }

    /** Returns the name of the file for an offset. */
    public String nameAt(long offset) {
        return SegmentFileName.of(offset, text);
    }

    /** Returns the offset in a name of this file, or -1 for any other name. */
    public long offsetOf(String name) {
        return SegmentFileName.baseOffset(name, text);
    }

    /** Returns the path of another file with this suffix added. */
    public Path beside(Path file) {
        return file.resolveSibling(file.getFileName() + text);
    }

    /** Like {@link #beside}, with a number before the suffix if that path is taken. */
    public Path unusedBeside(Path file, Predicate<Path> isTaken) {
        Path path = beside(file);
        for (int n = 2; isTaken.test(path); n++) {
            path = file.resolveSibling(file.getFileName() + "." + n + text);
        }
        return path;
    }
}
