package io.tidemark.client.internal.consumer;

import io.tidemark.client.RecordView;
import io.tidemark.log.HeaderCursor;
import io.tidemark.log.RecordCursor;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** The record under the cursor. */
final class CurrentRecord implements RecordView {
    private AssignedPartition source = new AssignedPartition("", 0);
    private @Nullable RecordCursor cursor;
    private int leaderEpoch;
    private boolean isTransactional;

    CurrentRecord at(AssignedPartition partition, RecordCursor record, int epoch, boolean transactional) {
        isTransactional = transactional;
        leaderEpoch = epoch;
        source = partition;
        cursor = record;
        return this;
    }

    private RecordCursor cursor() {
        final RecordCursor current = cursor;
        if (current == null) {
            throw new IllegalStateException("no record is being delivered");
        }
        return current;
    }

    @Override
    public String topic() {
        return source.topic();
    }

    @Override
    public int partition() {
        return source.partition();
    }

    @Override
    public long offset() {
        return cursor().offset();
    }

    @Override
    public int leaderEpoch() {
        return leaderEpoch;
    }

    @Override
    public boolean isTransactional() {
        return isTransactional;
    }

    @Override
    public long timestamp() {
        return cursor().timestamp();
    }

    @Override
    public DirectBuffer buffer() {
        return cursor().buffer();
    }

    @Override
    public int keyIndex() {
        return cursor().keyOffset();
    }

    @Override
    public int keyLength() {
        return cursor().keyLength();
    }

    @Override
    public int valueIndex() {
        return cursor().valueOffset();
    }

    @Override
    public int valueLength() {
        return cursor().valueLength();
    }

    @Override
    public int headersCount() {
        return cursor().headersCount();
    }

    @Override
    public HeaderCursor headers() {
        return cursor().headers();
    }
}
