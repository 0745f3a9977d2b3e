package io.tidemark.log;

import io.tidemark.log.core.Internals;
import io.tidemark.log.core.LogMaintenance;
import io.tidemark.log.core.LogRunner;
import io.tidemark.log.core.LogState;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.store.LogUse;
import java.io.IOException;
import java.util.UUID;

/** Forwards calls from the internal packages to package-private members of the API types. */
final class InternalsImpl extends Internals {
    @Override
    public Log newLog(LogState state, RecoveryReport report, boolean isShared) {
        return new Log(state, report, isShared);
    }

    @Override
    public LogMaintenance maintenance(Log log) {
        return log.maintenance();
    }

    @Override
    public void setRunner(Log log, LogRunner runner) {
        log.own(runner);
    }

    @Override
    public void abandon(Log log) throws IOException {
        log.abandon();
    }

    @Override
    public UUID assignTopicId(LogStore store, TopicPartition partition) {
        return store.assignTopicId(partition);
    }

    @Override
    public Log openLog(LogStore store, TopicPartition partition, UUID topicId, LogConfig config, boolean isShared) {
        final Log log = store.openLog(partition, topicId, config, new LogUse(() -> Long.MAX_VALUE, isShared));
        store.keepReserve();
        return log;
    }

    @Override
    public RetentionRules retentionRules(LogConfig config) {
        return config.retention();
    }

    @Override
    public int writeSnapshot(LogProducers producers) throws IOException {
        return producers.write();
    }

    @Override
    public void take(LogSlice slice, MappedFile mapping, int index, int length, long baseOffset, long nextOffset) {
        slice.take(mapping, index, length, baseOffset, nextOffset);
    }

    @Override
    public void rememberSource(LogSlice slice, Segment segment, int origin) {
        slice.rememberSource(segment, origin);
    }

    @Override
    public int positionAfter(LogSlice slice, Segment segment, long fromOffset) {
        return slice.positionAfter(segment, fromOffset);
    }

    @Override
    public StorageException errorAt(LogSlice slice, int index, InvalidBatchException cause) {
        return slice.errorAt(index, cause);
    }
}
