package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Message;
import io.tidemark.client.MessageHandler;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ValueCodec;
import io.tidemark.client.internal.agent.RecordSizes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The application's code: decodes a record, and passes it to the handler. Thread-safe. */
record Handling<T>(ValueCodec<T> codec, MessageHandler<T> handler, boolean isTransactional) {
    private static final long SENT_BYTES_MAX = 16 << 20;

    /** Carries an exception of the codec, which a retry would only repeat. */
    static final class UndecodableException extends Exception {
        private static final long serialVersionUID = 1L;

        UndecodableException(Exception cause) {
            super(null, cause, false, false);
        }
    }

    /** Returns the records that the handler has sent. */
    List<ProducerRecord> handle(ConsumedRecord record, int attempt) throws Exception {
        final byte[] bytes = record.value();
        final T value;
        try {
            value = bytes == null ? null : codec.decode(bytes);
        } catch (IOException | RuntimeException e) {
            throw new UndecodableException(e);
        }
        final DecodedMessage<T> message = new DecodedMessage<>(record, value, attempt, isTransactional);
        try {
            handler.handle(message);
        } finally {
            message.hasEnded = true;
        }
        return message.sends();
    }

    /** Any thread may send while the handler runs. A send that races with its end is either returned or throws. */
    private static final class DecodedMessage<T> implements Message<T> {
        private final ConsumedRecord record;
        private final @Nullable T value;
        private final int attempt;
        private final boolean isTransactional;
        private volatile boolean hasEnded;
        private volatile @Nullable List<ProducerRecord> sends;
        private long sentBytes;

        DecodedMessage(ConsumedRecord record, @Nullable T value, int attempt, boolean isTransactional) {
            this.isTransactional = isTransactional;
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
            return isTransactional;
        }

        @Override
        public synchronized void send(ProducerRecord sent) {
            final List<ProducerRecord> list = Objects.requireNonNullElseGet(sends, ArrayList::new);
            sends = list;
            if (hasEnded) {
                throw new IllegalStateException("the handler of this message has returned: record=" + record
                        + "; send before it returns, or use a Producer");
            }
            final long total = sentBytes + RecordSizes.of(sent);
            if (total > SENT_BYTES_MAX) {
                throw new IllegalStateException("the handler sends too much for one message: record=" + record
                        + ", bytes=" + total + ", bytesMax=" + SENT_BYTES_MAX + "; use a Producer");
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
