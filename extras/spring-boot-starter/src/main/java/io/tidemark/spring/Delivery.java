package io.tidemark.spring;

import io.tidemark.client.Message;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/** The message whose listener method runs on this thread, and the records that the method has sent. */
final class Delivery implements AutoCloseable {
    private static final ThreadLocal<Delivery> CURRENT = new ThreadLocal<>();

    private final Message<?> message;
    private final boolean hasInbox;
    private final ArrayDeque<CompletableFuture<?>> sends = new ArrayDeque<>(0);
    private boolean hasEndedReadOnly;

    private Delivery(Message<?> message, boolean hasInbox) {
        this.message = message;
        this.hasInbox = hasInbox;
    }

    static Delivery begin(Message<?> message, boolean hasInbox) {
        Delivery delivery = new Delivery(message, hasInbox);
        CURRENT.set(delivery);
        return delivery;
    }

    /** Sends a record, as a part of this thread's delivery if it has one. */
    static CompletableFuture<RecordPosition> send(ProducerRecord record, Supplier<Producer> producer) {
        Delivery current = CURRENT.get();
        if (current != null && current.hasInbox) {
            throw new IllegalStateException("TidemarkTemplate does not join the transaction of a method with"
                    + " inbox = true: topic=" + record.topic() + "; send through TidemarkOutbox");
        }
        if (current != null && current.message.isTransactional()) {
            current.message.send(record);
            return CompletableFuture.completedFuture(new RecordPosition(record.topic(), -1, RecordPosition.NO_OFFSET));
        }
        CompletableFuture<RecordPosition> result = producer.get().send(record);
        if (current != null) {
            while (!current.sends.isEmpty() && isStored(current.sends.getFirst())) {
                current.sends.removeFirst();
            }
            current.sends.add(result);
        }
        return result;
    }

    /** Notes whether a read-only transaction has rolled back on this thread since the last one began. */
    static void setEndedReadOnly(boolean hasEnded) {
        Delivery current = CURRENT.get();
        if (current != null) {
            current.hasEndedReadOnly = hasEnded;
        }
    }

    boolean hasEndedReadOnly() {
        return hasEndedReadOnly;
    }

    private static boolean isStored(CompletableFuture<?> send) {
        return send.isDone() && !send.isCompletedExceptionally();
    }

    /** Waits until the method's records are stored. */
    void awaitSends() throws ExecutionException, InterruptedException {
        for (CompletableFuture<?> send : sends) {
            send.get();
        }
    }

    @Override
    public void close() {
        CURRENT.remove();
    }
}
