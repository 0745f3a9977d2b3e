package io.tidemark.kafka.message;

import io.tidemark.log.LogSlice;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.RecordsSend;

/** Batches of a reply that are sent from the log's memory, without a copy. */
public final class SliceRecords implements BaseRecords {
    private final List<LogSlice> slices = new ArrayList<>(1);
    private int bytes;

    /** Takes over the lease of an open slice. */
    public SliceRecords add(LogSlice lease) {
        LogSlice own = new LogSlice();
        lease.transferTo(own);
        slices.add(own);
        bytes += own.length();
        return this;
    }

    List<LogSlice> slices() {
        return slices;
    }

    public void clear() {
        slices.forEach(LogSlice::close);
        slices.clear();
        bytes = 0;
    }

    @Override
    public int sizeInBytes() {
        return bytes;
    }

    @Override
    public RecordsSend<? extends BaseRecords> toSend() {
        throw new UnsupportedOperationException("only EncodedReply writes these records");
    }
}
