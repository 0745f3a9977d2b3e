package io.tidemark.log.core;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogProducers;
import io.tidemark.log.LogSlice;
import io.tidemark.log.LogStore;
import io.tidemark.log.RecoveryReport;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.segment.Segment;
import java.io.IOException;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Gives the internal packages access to package-private members of the API types. {@link LogStore} installs the only
 * implementation in its static initializer, and therefore before any log exists. Appends do not use this class.
 */
public abstract class Internals {
    private static @Nullable Internals instance;

    protected Internals() {}

    public static void install(Internals internals) {
        instance = internals;
    }

    public static Internals get() {
        return Objects.requireNonNull(instance, "LogStore is not initialized");
    }

    public abstract Log newLog(LogState state, RecoveryReport report, boolean isShared);

    public abstract LogMaintenance maintenance(Log log);

    public abstract void setRunner(Log log, LogRunner runner);

    public abstract void abandon(Log log) throws IOException;

    public abstract UUID assignTopicId(LogStore store, TopicPartition partition);

    public abstract Log openLog(
            LogStore store, TopicPartition partition, UUID topicId, LogConfig config, boolean isShared);

    public abstract RetentionRules retentionRules(LogConfig config);

    public abstract int writeSnapshot(LogProducers producers) throws IOException;

    public abstract void take(
            LogSlice slice, MappedFile mapping, int index, int length, long baseOffset, long nextOffset);

    public abstract void rememberSource(LogSlice slice, Segment segment, int origin);

    public abstract int positionAfter(LogSlice slice, Segment segment, long fromOffset);

    public abstract StorageException errorAt(LogSlice slice, int index, InvalidBatchException cause);
}
