package io.tidemark.fetch;

import io.tidemark.log.Log;
import io.tidemark.log.retention.Eviction;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.WireFormatException;
import io.tidemark.wire.sbe.FetchReplyDecoder;
import org.agrona.DirectBuffer;

/** Applies the entries of one leader's fetch replies to the follower's partitions. Owned by the lane's thread. */
final class ReplyApplier {
    private final FollowerFetcher fetcher;
    private final LeaderConnection leader;
    private final PartitionMap<FollowedPartition> partitions;
    private final SliceHeaders headers = new SliceHeaders();

    ReplyApplier(FollowerFetcher fetcher, LeaderConnection leader, PartitionMap<FollowedPartition> partitions) {
        this.fetcher = fetcher;
        this.leader = leader;
        this.partitions = partitions;
    }

    /** Skips the entries of other epochs (R9). Returns whether it has left any batches to {@link #appendDeferred}. */
    boolean apply(FetchReplyDecoder reply, Frame frame, boolean mayDefer) {
        boolean hasDeferred = false;
        long repliedId = reply.correlationId();
        int index = frame.payloadIndex();
        int end = index + frame.payloadLength();
        for (FetchReplyDecoder.PartitionsDecoder p : reply.partitions()) {
            int length = p.payloadLength();
            if (length < 0 || length > end - index) {
                throw new WireFormatException("payload does not fit its frame: message=FetchReply, payloadLength="
                        + length + ", left=" + (end - index));
            }
            FollowedPartition partition = partitions.get(p.topicIdHigh(), p.topicIdLow(), p.partition());
            if (partition != null && partition.accepts(p.leaderEpoch(), repliedId)) {
                if (mayDefer && tryDefer(partition, p, frame.buffer(), index)) {
                    hasDeferred = true;
                } else {
                    onPartition(partition, p, frame.buffer(), index);
                }
            }
            index += length;
        }
        return hasDeferred;
    }

    /** Defers only batches that end below the high watermark, because no commit waits for their acknowledgement. */
    private boolean tryDefer(
            FollowedPartition partition, FetchReplyDecoder.PartitionsDecoder p, DirectBuffer buffer, int index) {
        long start = partition.log.logEndOffset();
        if (start >= p.highWatermark() || start != partition.requestedOffset || partition.needsFsyncBeforeFetch()) {
            return false;
        }
        long end = headers.continuedEnd(partition.log, buffer, index, p.payloadLength());
        if (end <= start || end >= p.highWatermark()) {
            return false;
        }
        partition.ahead.deferredStart = start;
        partition.ahead.deferredEnd = end;
        leader.enqueue(partition);
        return true;
    }

    /** Goes through the same reply again, after the next request was sent. */
    void appendDeferred(FetchReplyDecoder reply, Frame frame) {
        int index = frame.payloadIndex();
        for (FetchReplyDecoder.PartitionsDecoder p : reply.partitions()) {
            FollowedPartition partition = partitions.get(p.topicIdHigh(), p.topicIdLow(), p.partition());
            if (partition != null && partition.ahead.deferredEnd != Log.NO_OFFSET) {
                partition.ahead.deferredEnd = Log.NO_OFFSET;
                adoptTombstoneLimits(partition, p);
                boolean ok = append(partition, partition.ahead.deferredStart, p, frame.buffer(), index);
                if (!ok || partition.log.logEndOffset() != partition.requestedOffset) {
                    // The request in flight asks for batches that do not continue this log.
                    partition.ignoreReplies();
                    fetchAgain(partition, ok);
                }
            }
            index += p.payloadLength();
        }
    }

    private void onPartition(
            FollowedPartition partition, FetchReplyDecoder.PartitionsDecoder p, DirectBuffer buffer, int index) {
        ErrorCode code = ErrorCode.of(p.code());
        ReplicaSink sink = fetcher.sink;
        adoptTombstoneLimits(partition, p);
        boolean ok;
        if (code == ErrorCode.NONE && p.payloadLength() == 0) {
            sink.onOffsetUpdate(partition, p.highWatermark(), p.logStartOffset());
            onPrefixConfirmed(partition, p);
            return;
        } else if (code == ErrorCode.NONE) {
            ok = append(partition, partition.requestedOffset, p, buffer, index);
        } else if (partition.ahead.isRequested) {
            // The error is about an earlier log end, so ask again with the current one.
            ok = true;
        } else if (code == ErrorCode.DIVERGED) {
            // Without a truncation, an immediate retry would get the same reply.
            ok = sink.onDiverged(partition, p.divergingEpoch(), p.divergingEndOffset()) && partition.isTruncating;
        } else if (code == ErrorCode.OFFSET_OUT_OF_RANGE) {
            ok = sink.onOutOfRange(partition, evictionIn(p));
        } else {
            ok = false;
        }
        fetchAgain(partition, ok);
    }

    private static void adoptTombstoneLimits(FollowedPartition partition, FetchReplyDecoder.PartitionsDecoder p) {
        partition.leaderTombstoneLimit = Math.max(0, p.tombstoneLimit());
        partition.log.replica().inheritTombstoneRemoval(Math.max(0, p.removedBelow()));
    }

    /** Appends the batches that were requested from {@code start}. Returns false if the partition must back off. */
    private boolean append(
            FollowedPartition partition,
            long start,
            FetchReplyDecoder.PartitionsDecoder p,
            DirectBuffer buffer,
            int index) {
        if (start != partition.log.logEndOffset()) {
            // The log end changed since the request, so fetch again. Offsets may have gaps, so the log itself could not
            // detect missing records.
            return true;
        }
        partition.ahead.leaderHighWatermark = p.highWatermark();
        partition.ahead.bytesSinceFsync += p.payloadLength();
        if (p.firstAgeMs() > 0) {
            partition.log.replica().retention().beginSegment();
        }
        boolean ok =
                fetcher.sink.onData(partition, buffer, index, p.payloadLength(), p.highWatermark(), p.logStartOffset());
        onPrefixConfirmed(partition, p);
        if (ok) {
            fetcher.resetBackOff(partition);
        }
        return ok;
    }

    private void fetchAgain(FollowedPartition partition, boolean atOnce) {
        if (partition.leader == leader) {
            if (atOnce) {
                leader.enqueue(partition);
            } else {
                fetcher.backOff(partition, fetcher.sink.nowNs());
            }
        }
    }

    private static void onPrefixConfirmed(FollowedPartition partition, FetchReplyDecoder.PartitionsDecoder p) {
        if (p.ageMs() > 0) {
            partition.log.replica().retention().adoptAge(p.agedBelow(), p.ageMs());
        }
        if (p.firstAgeMs() > 0) {
            partition.log.replica().retention().adoptFirstAge(p.firstAgeMs());
        }
    }

    /** The range is empty if the leader has evicted nothing. */
    private static Eviction evictionIn(FetchReplyDecoder.PartitionsDecoder p) {
        return new Eviction(
                p.partitionStartOffset(),
                p.logStartOffset(),
                p.divergingEpoch(),
                Math.max(0, p.evictionLimitBytes()),
                RetentionRules.KEEP_ALL);
    }
}
