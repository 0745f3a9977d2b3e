package io.tidemark.spring;

import io.tidemark.client.Message;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.text.LogText;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.springframework.util.ClassUtils;

/** The message whose listener method runs on this thread, and the records that the method has sent. */
final class Delivery implements AutoCloseable {
    private static final ThreadLocal<Delivery> CURRENT = new ThreadLocal<>();
    private static final boolean HAS_SPRING_TRANSACTIONS = ClassUtils.isPresent(
            "org.springframework.transaction.support.TransactionSynchronization", Delivery.class.getClassLoader());

    private final Message<?> message;
    private final ArrayDeque<CompletableFuture<?>> sends = new ArrayDeque<>(0);
    private boolean hasEndedReadOnly;

    private Delivery(Message<?> message) {
        this.message = message;
    }

    static Delivery begin(Message<?> message) {
        Delivery delivery = new Delivery(message);
        CURRENT.set(delivery);
        return delivery;
    }

    /** Sends a record, unless a rollback could make it untrue. A transactional listener sends it with its offset. */
    static CompletableFuture<RecordPosition> send(ProducerRecord record, SharedProducer producer) {
        Delivery current = CURRENT.get();
        boolean canRollBack = HAS_SPRING_TRANSACTIONS && DatabaseTransaction.isOpen();
        if (current != null && current.message.isTransactional()) {
            if (canRollBack) {
                // A crash after the database's commit loses nothing, because the message is then delivered again.
                DatabaseTransaction.onCommit(() -> current.message.send(record));
            } else {
                current.message.send(record);
            }
            return CompletableFuture.completedFuture(new RecordPosition(record.topic(), -1, RecordPosition.NO_OFFSET));
        }
        if (canRollBack) {
            throw new IllegalStateException("cannot send through TidemarkTemplate in an open database transaction,"
                    + " because a rollback would not take the record back: topic=" + LogText.escape(record.topic())
                    + "; send through TidemarkOutbox, which commits the record with your rows. Or send after the"
                    + " commit, as from afterCommit or a @TransactionalEventListener. To send whatever the outcome,"
                    + " call evenOnRollback().send");
        }
        return sendNow(record, producer);
    }

    /** Sends a record outside any transaction. This thread's delivery, if it has one, waits for it. */
    static CompletableFuture<RecordPosition> sendNow(ProducerRecord record, SharedProducer producer) {
        Delivery current = CURRENT.get();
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
        try {
            for (CompletableFuture<?> send : sends) {
                send.get();
            }
        } catch (ExecutionException first) {
            // The attempt fails, so the producer must not report the others as failures that nobody has seen.
            for (CompletableFuture<?> send : sends) {
                var unused = send.handle((position, failure) -> true);
            }
            throw first;
        }
    }

    @Override
    public void close() {
        CURRENT.remove();
    }
}
