package io.tidemark.log.state;

import io.tidemark.log.LogFeature;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.util.Set;

/** The calls from a log to its store. Thread-safe. */
public interface StoreCallbacks {
    /** Lowers the durable recovery point and high watermark of a log before the bytes below them may change. */
    void lowerEnd(TopicPartition partition, long recoveryPoint, long highWatermark) throws IOException;

    void lowerLogStart(TopicPartition partition, long endOffset, long startOffset) throws IOException;

    /** Raises the durable start of a log before anything below it is deleted. The caller holds the flush lock. */
    void raiseLogStart(LogStartChange change) throws IOException;

    /** Returns the features of the data directory. Never blocks. */
    Set<LogFeature> features();

    /** Durably lists a feature in the data directory, unless it is listed already. */
    void recordFeature(LogFeature feature) throws IOException;

    /** Called before mapping an active segment, so that the thread can first park other logs that it owns. */
    void writerOpens();

    /** Reports a log failure: unflushed records may be lost even without a reboot, and maybe flushed ones. */
    void failed(TopicPartition partition, boolean mayLackFlushed);

    /** Says how an application frees space in this store. */
    String spaceAdvice();

    SizeLimit sizeLimit();
}
