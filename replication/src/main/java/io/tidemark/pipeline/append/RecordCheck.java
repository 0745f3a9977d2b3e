package io.tidemark.pipeline.append;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordSummaryHandler;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.TopicRules;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.RecordError;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Finds the records that break a topic's rules. It runs only for topics with timestamp limits, for batches above the
 * size limit, and after the log has rejected a batch, so other batches are parsed once. Single use.
 */
final class RecordCheck implements RecordSummaryHandler {
    /** A compressed batch can hold millions of records. */
    private static final int LISTED_MAX = 1024;

    private static final int BATCH_HEADER_BYTES = 61;
    private static final long NO_TIMESTAMP = -1;

    private final LanePartition partition;
    private final TopicRules rules;
    private final long nowMs;
    private final boolean requiresKeys;
    private final List<RecordError> errors = new ArrayList<>();
    private int index;
    private int invalidCount;
    private int largestBytes;
    private boolean hasInvalidTimestamp;

    RecordCheck(LanePartition partition, TopicRules rules, long nowMs) {
        this.partition = partition;
        this.rules = rules;
        this.nowMs = nowMs;
        this.requiresKeys = partition.log.config().cleanupPolicy().compacts();
    }

    /**
     * Fails the event if the batch is too large or has invalid records, and returns whether it did.
     *
     * <p>A native producer chooses its batches itself, and may not know the topic's limit yet. Its batch may therefore
     * reach the broker's limit, if each record would be accepted alone. The Kafka listener applies the topic's limit to
     * whole batches before they get here.
     */
    boolean rejects(ReplicationEvent event, RecordBatch batch) {
        int bytes = batch.sizeInBytes();
        boolean isAboveLimit = bytes > rules.size().bytes();
        if (isAboveLimit
                && (event.produce.isConditional() || bytes > rules.log().batchBytesMax())) {
            return rejectSize(event, bytes);
        }
        batch.ensureValid();
        try {
            batch.summarizeRecords(this);
        } catch (MissingCodecException notOfARecord) {
            throw notOfARecord;
        } catch (InvalidBatchException e) {
            add(() -> String.valueOf(e.getMessage()));
        }
        if (isAboveLimit && BATCH_HEADER_BYTES + largestBytes > rules.size().bytes()) {
            return rejectSize(event, bytes);
        }
        if (errors.isEmpty()) {
            return false;
        }
        RecordError first = errors.get(0);
        event.fail(
                hasInvalidTimestamp ? ErrorCode.INVALID_TIMESTAMP : ErrorCode.INVALID_REQUEST,
                "nothing of the batch was stored: partition=" + partition.log.partition() + ", invalidRecords="
                        + invalidCount + ", firstIndex=" + first.index() + "; " + first.message());
        event.appendResult.rejectedRecords(RecordError.encode(errors));
        return true;
    }

    private boolean rejectSize(ReplicationEvent event, int bytes) {
        event.fail(
                ErrorCode.BATCH_TOO_LARGE,
                "the batch is too large: partition=" + partition.log.partition() + ", sizeBytes=" + bytes + ", "
                        + rules.size().advice());
        return true;
    }

    @Override
    public void onRecord(long timestamp, boolean hasKey, int sizeInBytes) {
        largestBytes = Math.max(largestBytes, sizeInBytes);
        if (requiresKeys && !hasKey) {
            add(() -> RecordError.NO_KEY);
        } else if (timestamp < NO_TIMESTAMP) {
            hasInvalidTimestamp = true;
            add(() -> "the record's timestamp is negative: timestamp=" + timestamp);
        } else if (timestamp != NO_TIMESTAMP && nowMs - timestamp > rules.beforeMaxMs()) {
            addOutOfRange(timestamp, "message.timestamp.before.max.ms", rules.beforeMaxMs());
        } else if (timestamp - nowMs > rules.afterMaxMs()) {
            addOutOfRange(timestamp, "message.timestamp.after.max.ms", rules.afterMaxMs());
        }
        index++;
    }

    private void addOutOfRange(long timestamp, String setting, long limitMs) {
        hasInvalidTimestamp = true;
        add(() -> "the record's timestamp is out of range: timestamp=" + timestamp + ", leaderTime=" + nowMs + ", "
                + setting + "=" + limitMs);
    }

    private void add(Supplier<String> message) {
        if (invalidCount++ < LISTED_MAX) {
            errors.add(new RecordError(index, message.get()));
        }
    }
}
