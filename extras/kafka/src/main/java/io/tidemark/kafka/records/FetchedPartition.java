package io.tidemark.kafka.records;

import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.PartitionRequests;
import io.tidemark.kafka.call.PartitionRequests.Position;
import io.tidemark.kafka.message.SliceRecords;
import io.tidemark.kafka.records.FetchState.Offsets;
import io.tidemark.log.LogSlice;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.AbortedRanges;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.Schema;
import io.tidemark.wire.sbe.ConsumeReplyDecoder;
import java.util.Objects;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.jspecify.annotations.Nullable;

/** One partition of a Fetch: its part of the reply, and its latest read, which may not fit into the reply. */
final class FetchedPartition {
    private static final int STORAGE_ERROR_SINCE = 6;
    private static final int LEADER_EPOCH_SINCE = 9;

    private static final int ABORTED_BYTES = 64;

    private final KafkaCall call;
    private final FetchSession.Topic topic;
    private final PartitionId id;
    private final int maxBytes;
    private final PartitionData result;
    private final short version;
    private final SliceRecords records;
    private final LogSlice read = new LogSlice();
    private Position position;
    private @Nullable Offsets offsets;
    private boolean isReading;
    private boolean awaitsReplicas;
    private boolean skipsIfCold;
    private boolean readsCommitted;
    private @Nullable AbortedRanges abortedInRead;
    private int preferredReplica = ReadReplicas.NONE;

    FetchedPartition(
            FetchSession.Topic topic, PartitionId id, FetchPartition request, PartitionData result, KafkaCall call) {
        this.call = call;
        this.topic = topic;
        this.id = id;
        this.maxBytes = Math.max(0, request.partitionMaxBytes());
        this.version = call.version();
        this.records = call.newRecords();
        this.result = result.setRecords(records);
        this.position = new Position(request.fetchOffset(), request.currentLeaderEpoch(), request.lastFetchedEpoch());
    }

    FetchSession.Topic topic() {
        return topic;
    }

    PartitionId id() {
        return id;
    }

    /** Makes the reply name a follower instead of having records, if the position is valid at this leader. */
    void redirectTo(int follower) {
        preferredReplica = follower;
    }

    int remainingBytes() {
        return Math.max(0, maxBytes - records.sizeInBytes());
    }

    boolean isReading() {
        return isReading;
    }

    /** Returns whether the latest read failed because the leader may be stale, and lacks the position. */
    boolean awaitsReplicas() {
        return awaitsReplicas;
    }

    /** Returns null if the latest read failed or ended in a redirect. */
    @Nullable
    Offsets offsets() {
        return offsets;
    }

    /** Returns the size of the latest read, until it is kept or released. */
    int readBytes() {
        return read.length();
    }

    /** Returns whether the latest read has no record. Its length nearly always decides that, without a look at it. */
    boolean hasReadOnlyEmptyBatches() {
        if (read.length() % DefaultRecordBatch.RECORD_BATCH_OVERHEAD != 0) {
            return false;
        }
        for (int at = 0; at < read.length(); at += DefaultRecordBatch.RECORD_BATCH_OVERHEAD) {
            if (read.buffer().getInt(read.index() + at + DefaultRecordBatch.RECORDS_COUNT_OFFSET) != 0) {
                return false;
            }
        }
        return true;
    }

    boolean hasMoreRecords() {
        return offsets != null && position.offset() < offsets.end();
    }

    /** Takes the reply from a watch, and returns false unless a read would give the same. */
    boolean replyFrom(@Nullable Offsets watched) {
        if (watched == null || !isAt(watched)) {
            return false;
        }
        setOffsets(watched);
        return true;
    }

    /** Returns whether the reply has neither records nor an error, and the watch would give the same until it ends. */
    boolean isQuiet(@Nullable Offsets watched) {
        return watched != null && offsets != null && records.sizeInBytes() == 0 && isAt(watched);
    }

    private boolean isAt(Offsets watched) {
        return preferredReplica == ReadReplicas.NONE
                && position.offset() == watched.end()
                && matches(position.leaderEpoch(), watched)
                && matches(position.lastFetchedEpoch(), watched);
    }

    private static boolean matches(int epoch, Offsets watched) {
        return epoch == PartitionRequests.UNSET || epoch == watched.leaderEpoch();
    }

    Position position() {
        return position;
    }

    /** Returns whether the latest read left out records because they were not in memory. */
    boolean isCold() {
        return skipsIfCold && readBytes() == 0 && hasMoreRecords();
    }

    /** Reads without waiting for new records. Waits for the disk only if the partition has just been loaded. */
    void read(FetchState state, int room, Runnable onRead) {
        int limit = preferredReplica == ReadReplicas.NONE ? room : Schema.NO_RECORDS;
        isReading = true;
        readsCommitted = state.requests().readsCommitted();
        skipsIfCold = limit != Schema.NO_RECORDS && !state.takeLoaded(id);
        int wait = skipsIfCold ? Schema.SKIP_IF_COLD : Schema.LOAD_IF_COLD;
        state.requests().consume(id, position, limit, wait, (reply, frame) -> {
            isReading = false;
            onReply(reply, frame.lease());
            onRead.run();
        });
    }

    private void onReply(ConsumeReplyDecoder reply, @Nullable LogSlice lease) {
        ErrorCode code = ErrorCode.of(reply.code());
        awaitsReplicas = code == ErrorCode.NOT_ENOUGH_REPLICAS;
        setOffsets(new Offsets(
                reply.leaderEpoch(),
                reply.logStartOffset(),
                reply.highWatermark(),
                reply.lastStableOffset(),
                readsCommitted));
        if (code == ErrorCode.NONE && reply.highWatermark() >= 0) {
            if (preferredReplica != ReadReplicas.NONE) {
                result.setPreferredReadReplica(preferredReplica);
                offsets = null;
            } else if (lease != null) {
                abortedInRead = AbortedRanges.decode(reply);
                lease.transferTo(read);
            }
            return;
        }
        offsets = null;
        records.clear();
        if (code == ErrorCode.RECORDS_LOST && reply.lostAfterEpoch() >= 0) {
            result.divergingEpoch().setEpoch(reply.lostAfterEpoch()).setEndOffset(reply.lostFrom());
        } else {
            result.setErrorCode(error(code).code());
        }
    }

    /** The Java consumer throws on errors that it does not expect, even retriable ones such as REQUEST_TIMED_OUT. */
    private Errors error(ErrorCode code) {
        return switch (code) {
            // NONE comes from a new leader that does not know the high watermark yet.
            case NONE, BACK_PRESSURE, NOT_ENOUGH_REPLICAS -> Errors.NOT_LEADER_OR_FOLLOWER;
            // The epoch may be one that keepRead added, and older clients do not know the error.
            case STALE_EPOCH, UNKNOWN_EPOCH ->
                version < LEADER_EPOCH_SINCE ? Errors.NOT_LEADER_OR_FOLLOWER : PartitionRequests.error(code);
            case STORAGE_ERROR ->
                version < STORAGE_ERROR_SINCE ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.KAFKA_STORAGE_ERROR;
            default -> PartitionRequests.error(code);
        };
    }

    private void setOffsets(Offsets latest) {
        offsets = latest;
        result.setHighWatermark(latest.highWatermark())
                .setLastStableOffset(latest.lastStable())
                .setLogStartOffset(latest.logStart());
    }

    /**
     * Adds the latest read to the reply. Further reads continue it, in the same leader epoch. Returns the number of
     * aborted transactions in it.
     */
    int keepRead() {
        position =
                new Position(read.nextOffset(), Objects.requireNonNull(offsets).leaderEpoch(), PartitionRequests.UNSET);
        records.add(read);
        AbortedRanges ranges = Objects.requireNonNull(abortedInRead);
        abortedInRead = null;
        for (int i = 0; i < ranges.size(); i++) {
            result.abortedTransactions()
                    .add(new AbortedTransaction()
                            .setProducerId(ranges.producerId(i))
                            .setFirstOffset(ranges.firstOffset(i)));
        }
        call.retain((long) ABORTED_BYTES * ranges.size());
        return ranges.size();
    }

    /** No read may follow such a one, because a client would apply the entry of one transaction to a later one. */
    boolean hasAborted() {
        return !result.abortedTransactions().isEmpty();
    }

    void releaseRead() {
        read.close();
        abortedInRead = null;
    }
}
