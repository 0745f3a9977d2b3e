package io.tidemark.client.internal.listener;

import io.tidemark.client.ClientClosedException;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.SendCallback;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.SafeDeque;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The producers with which a listener sends dead letters and the records of its handler. Thread-safe. */
final class Outputs implements AutoCloseable {
    /** Also the time for which the transaction of a killed process holds up readers. */
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private static final long BUFFER_BYTES = 4 << 20;
    private static final long COMMIT_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * Reports a transaction that may have committed. If it covers the records from 100 to 149, repeating them could
     * store their sends twice, and continuing at 150 could lose those sends. Only the group's offsets can tell, so the
     * dispatcher joins again and continues at them.
     */
    static final class UnknownOutcomeException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        UnknownOutcomeException(Throwable cause) {
            super("the outcome of a transaction is unknown: " + cause, cause);
        }
    }

    private final Function<ProducerConfig, Producer> newProducer;

    // Guarded by this.
    private final ArrayDeque<Producer> idle = new SafeDeque<>();
    private final Set<Producer> open = new HashSet<>();
    private @Nullable Producer plain;
    private int opened;
    private boolean isClosed;

    Outputs(Function<ProducerConfig, Producer> newProducer) {
        this.newProducer = newProducer;
    }

    /** Returns whether a send failed because of the record itself, so that a retry would send the same in vain. */
    static boolean isRejectedRecord(Throwable failure) {
        return failure instanceof IllegalArgumentException
                || hasReason(failure, ErrorCode.BATCH_TOO_LARGE)
                || hasReason(failure, ErrorCode.INVALID_TIMESTAMP)
                || hasReason(failure, ErrorCode.INVALID_REQUEST);
    }

    /** A failed transaction has the failure of its send as the cause. */
    static boolean hasReason(@Nullable Throwable failure, ErrorCode reason) {
        return failure instanceof TidemarkException known
                && (known.reason() == reason || hasReason(known.getCause(), reason));
    }

    void send(ProducerRecord record, SendCallback callback) {
        plainProducer().send(record, callback);
    }

    private synchronized Producer plainProducer() {
        if (plain == null) {
            plain = open(ProducerConfig.builder());
        }
        return plain;
    }

    private synchronized Producer open(ProducerConfig.Builder config) {
        if (isClosed) {
            throw new ClientClosedException("the listener is closed");
        }
        final Producer producer = newProducer.apply(config.bufferBytes(BUFFER_BYTES)
                .blockTimeout(TIMEOUT)
                .deliveryTimeout(TIMEOUT)
                .build());
        open.add(producer);
        return producer;
    }

    /** The coordinator gives each member a new id, so no other process has this transactional id. */
    private synchronized Producer takeTransactional(GroupPositions positions) {
        final Producer producer = idle.pollLast();
        return producer != null
                ? producer
                : open(ProducerConfig.builder()
                        .transactionalId(positions.groupId() + "-" + positions.memberId() + "-" + ++opened)
                        .transactionTimeout(TIMEOUT));
    }

    /**
     * Stores records and offsets in one transaction. After any exception but an {@link UnknownOutcomeException}, the
     * transaction has not committed and never will.
     */
    void commit(List<ProducerRecord> records, GroupPositions positions, BooleanSupplier isAbandoned) {
        final Producer producer = takeTransactional(positions);
        boolean isReusable = false;
        try {
            try {
                producer.beginTransaction();
                // The commit reports a failed send.
                records.forEach(record -> producer.send(record, (position, failure) -> {}));
                producer.sendOffsets(positions);
            } catch (RuntimeException e) {
                isReusable = abort(producer);
                throw e;
            }
            final TidemarkException rejection = awaitOutcome(producer, isAbandoned);
            isReusable = rejection == null || abort(producer);
            if (rejection != null) {
                throw rejection;
            }
        } finally {
            release(producer, isReusable);
        }
    }

    /** Returns null if the transaction has committed, and otherwise why it never will. */
    private static @Nullable TidemarkException awaitOutcome(Producer producer, BooleanSupplier isAbandoned) {
        while (true) {
            try {
                producer.commitTransaction();
                return null;
            } catch (TidemarkException e) {
                if (!e.outcomeUnknown()) {
                    return e;
                }
                if (!e.retriable() || isAbandoned.getAsBoolean()) {
                    throw new UnknownOutcomeException(e);
                }
                Thread.interrupted();
                LockSupport.parkNanos(COMMIT_PAUSE_NS);
            }
        }
    }

    /** Returns false if the abort has failed. The transaction then ends with its producer or at its timeout. */
    private static boolean abort(Producer producer) {
        try {
            producer.abortTransaction();
            return true;
        } catch (RuntimeException e) {
            return false;
        }
    }

    private void release(Producer producer, boolean isReusable) {
        synchronized (this) {
            if (isReusable) {
                idle.addLast(producer);
                return;
            }
            open.remove(producer);
        }
        closeNow(producer);
    }

    @Override
    public void close() {
        final List<Producer> all;
        synchronized (this) {
            isClosed = true;
            all = List.copyOf(open);
        }
        all.forEach(Outputs::closeNow);
    }

    private static void closeNow(Producer producer) {
        try {
            producer.close(Duration.ZERO);
        } catch (TidemarkException interrupted) {
            // The producer closes in the background.
        }
    }
}
