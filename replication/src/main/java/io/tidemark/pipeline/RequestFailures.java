package io.tidemark.pipeline;

import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.text.LogText;
import io.tidemark.wire.ErrorCode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fails requests that threw before they changed any state. Owned by the lane. */
final class RequestFailures {
    private static final Logger LOG = LoggerFactory.getLogger(RequestFailures.class);

    private final int brokerId;
    private long count;

    RequestFailures(int brokerId) {
        this.brokerId = brokerId;
    }

    /** Fails a produce request that appended nothing. */
    void reject(ReplicationEvent event, Error cause) {
        if (cause instanceof OutOfMemoryError) {
            event.fail(
                    ErrorCode.BACK_PRESSURE,
                    "the broker ran out of memory, and nothing was appended; retry, lower memory.bytes, or give its JVM"
                            + " more memory");
        } else {
            event.fail(ErrorCode.INTERNAL, "the broker could not append the batch; see its log");
        }
        InboundConnection source = event.source();
        if (source != null) {
            log(source, cause);
        }
    }

    void close(InboundConnection source, Throwable cause) {
        source.closeAfterReply();
        log(source, cause);
    }

    /** Logs only when the count doubles, because clients retry. */
    private void log(InboundConnection source, Throwable cause) {
        try {
            if (Long.bitCount(++count) == 1) {
                LOG.error(
                        "Broker {} failed a request and keeps running: peer={}, times={}",
                        brokerId,
                        LogText.escape(source.connection().remoteAddress()),
                        count,
                        cause);
            }
        } catch (OutOfMemoryError e) {
            // The next failure is logged instead.
            count--;
        }
    }
}
