package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Message;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.internal.support.RecordSizes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Makes the attempts of one turn, and holds the outcome of the last. An attempt decodes a batch and passes it to the
 * handler. A handler of single records has batches of one. Only the turn's worker writes.
 */
final class Attempts<T> {
    private static final long SENT_BYTES_MAX = 16 << 20;

    private final Handling<T> handling;
    private final ListenerSettings settings;
    private int size;
    private @Nullable Throwable error;
    private Retry.Cause cause = Retry.Cause.OUTAGE;

    Attempts(Handling<T> handling, ListenerSettings settings) {
        this.handling = handling;
        this.settings = settings;
    }

    /** Attempts the batch that starts at an index. Returns what the handler has sent, or null after a failure. */
    @Nullable
    List<ProducerRecord> run(List<ConsumedRecord> records, int from, int attempt) {
        DecodedMessage<T> first = null;
        size = 1;
        try {
            first = decode(records.get(from), attempt, null);
            final List<Message<T>> messages = settings.batchSize() == 1 ? List.of(first) : batch(first, records, from);
            try {
                handling.handler().handle(messages);
            } finally {
                first.hasEnded = true;
            }
            return first.sends();
        } catch (Throwable e) {
            error = e;
            cause = handling.rules().classify(e, first == null);
            return null;
        } finally {
            // The status that a handler has left must fail neither the sends nor the next handler.
            Thread.interrupted();
        }
    }

    private List<Message<T>> batch(DecodedMessage<T> first, List<ConsumedRecord> records, int from) {
        final List<Message<T>> messages = new ArrayList<>(List.of(first));
        try {
            for (; size < settings.batchSize() && from + size < records.size(); size++) {
                messages.add(decode(records.get(from + size), 1, first));
            }
        } catch (Throwable e) {
            // The batch ends here. The record comes first in the next attempt, which reports its error.
        }
        return messages;
    }

    private DecodedMessage<T> decode(ConsumedRecord record, int attempt, @Nullable Message<T> first)
            throws IOException {
        final byte[] bytes = record.value();
        final T value = bytes == null ? null : handling.codec().decode(bytes);
        if (settings.holdsCopies()) {
            final History history = History.of(record, settings);
            return new DecodedMessage<>(history.original(), value, history.attempts() + attempt, settings, first);
        }
        return new DecodedMessage<>(record, value, attempt, settings, first);
    }

    /** Takes the error of a failed attempt if its record must now wait for a delay. Otherwise returns null. */
    @Nullable
    Throwable takeErrorToDelay(int attempt) {
        if (size > 1 || cause != Retry.Cause.HANDLER || !settings.delaysAfter(attempt)) {
            return null;
        }
        final Throwable taken = error;
        error = null;
        return taken;
    }

    /** Makes the last error a temporary one. For the dispatcher, after the end of the turn. */
    void excuse() {
        cause = Retry.Cause.TEMPORARY;
    }

    /** Returns the number of records in the last attempt. */
    int size() {
        return size;
    }

    @Nullable
    Throwable error() {
        return error;
    }

    Retry.Cause cause() {
        return cause;
    }

    /** Any thread may send while the handler runs. A send that races with its end is either returned or throws. */
    private static final class DecodedMessage<T> implements Message<T> {
        private final ConsumedRecord record;
        private final @Nullable T value;
        private final int attempt;
        private final ListenerSettings settings;

        /** The first message of the batch, which collects all its sends in order. Null in that message. */
        private final @Nullable Message<T> first;

        private volatile boolean hasEnded;
        private volatile @Nullable List<ProducerRecord> sends;
        private long sentBytes;

        DecodedMessage(
                ConsumedRecord record,
                @Nullable T value,
                int attempt,
                ListenerSettings settings,
                @Nullable Message<T> first) {
            this.first = first;
            this.settings = settings;
            this.record = record;
            this.value = value;
            this.attempt = attempt;
        }

        @Override
        public @Nullable T value() {
            return value;
        }

        @Override
        public ConsumedRecord record() {
            return record;
        }

        @Override
        public int attempt() {
            return attempt;
        }

        @Override
        public boolean isTransactional() {
            return settings.isTransactional();
        }

        @Override
        public String group() {
            return settings.group();
        }

        @Override
        public synchronized void send(ProducerRecord sent) {
            if (first != null) {
                first.send(sent);
                return;
            }
            final List<ProducerRecord> list = Objects.requireNonNullElseGet(sends, ArrayList::new);
            sends = list;
            if (hasEnded) {
                throw new IllegalStateException("the handler of this message has returned: record=" + record
                        + "; send before it returns, or use a Producer");
            }
            final long total = sentBytes + RecordSizes.of(sent);
            if (total > SENT_BYTES_MAX) {
                throw new IllegalStateException("the handler sends too much in one call: record=" + record + ", bytes="
                        + total + ", bytesMax=" + SENT_BYTES_MAX + "; use a Producer");
            }
            list.add(sent);
            sentBytes = total;
        }

        List<ProducerRecord> sends() {
            final List<ProducerRecord> list = sends;
            if (list == null) {
                return List.of();
            }
            synchronized (this) {
                return list;
            }
        }

        @Override
        public String toString() {
            return "Message[" + record + ", attempt=" + attempt + "]";
        }
    }
}
