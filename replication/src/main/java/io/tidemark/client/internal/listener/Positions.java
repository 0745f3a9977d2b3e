package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.OffsetAndMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The offsets that a listener commits. Each has a leader epoch, by which the next owner detects lost records.
 *
 * <p>Suppose that a listener commits offset 30, a power failure ends the log at 20, and producers fill it up to 50.
 * Without an epoch, the next owner starts at 30 and skips ten new records. With epoch 4, the leader replies that this
 * epoch now ends at 20. The epoch comes from the records, because the consumer may already be reading the new ones.
 */
final class Positions {
    private Positions() {}

    /** Returns the position after at least one of the records. If there is a next one, it has that one's offset. */
    static OffsetAndMetadata after(List<ConsumedRecord> records, int count) {
        final ConsumedRecord last = records.get(count - 1);
        final OffsetAndMetadata end = new OffsetAndMetadata(last.offset() + 1, last.leaderEpoch(), "");
        return count < records.size() ? at(records.get(count), end) : end;
    }

    /**
     * Returns the position of the first record after {@code passed}. If markers or compaction lie between, the earlier
     * epoch may have ended there, and the leader would report a loss. So the position then has the record's own epoch.
     */
    static OffsetAndMetadata at(ConsumedRecord record, @Nullable OffsetAndMetadata passed) {
        return passed != null && passed.offset() == record.offset()
                ? passed
                : new OffsetAndMetadata(record.offset(), record.leaderEpoch(), "");
    }

    static OffsetAndMetadata with(OffsetAndMetadata position, String metadata) {
        return new OffsetAndMetadata(position.offset(), position.leaderEpoch(), metadata);
    }
}
