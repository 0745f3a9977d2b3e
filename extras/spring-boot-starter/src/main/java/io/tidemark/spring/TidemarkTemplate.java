package io.tidemark.spring;

import io.micrometer.observation.Observation;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.client.internal.producer.SendStage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and sends values, with the current trace in their headers. A record that already has a
 * {@code traceparent} keeps it. Thread-safe.
 *
 * <p>A send in an open, writable transaction of Spring throws {@link IllegalStateException}, because a rollback could
 * not take the record back. Use {@link TidemarkOutbox}, send after the commit, or call {@link #evenOnRollback}.
 *
 * <p>If a {@link TidemarkListener} method sends on its own thread, its offset is committed only after these records are
 * stored. In a transactional listener, they are stored with the offset after the method has returned. Their futures
 * then complete at once, with {@link RecordPosition#NO_OFFSET}. Such a method may also send in a database transaction,
 * whose rollback drops the record. A send on any other thread is outside the listener's transaction, so use
 * {@link io.tidemark.client.Message#send} there.
 */
public final class TidemarkTemplate implements AutoCloseable {
    private final SharedProducer producer;
    private final Codecs codecs;
    private final Traces traces;
    private final boolean ignoresTransactions;

    TidemarkTemplate(SharedProducer producer, Codecs codecs, Traces traces, boolean ignoresTransactions) {
        this.producer = producer;
        this.codecs = codecs;
        this.traces = traces;
        this.ignoresTransactions = ignoresTransactions;
    }

    /**
     * Returns a view of this template that sends at once, whatever becomes of the thread's database transaction or of
     * a transactional listener's attempt. It suits a record that is true in either case, such as one for an audit.
     */
    public TidemarkTemplate evenOnRollback() {
        return new TidemarkTemplate(producer, codecs, traces, /* ignoresTransactions= */ true);
    }

    /**
     * Sends a value with the codec of the topic's {@link Topic} bean, or else with a {@link ValueCodec} bean for its
     * type. Without either, text is sent as UTF-8, bytes unchanged, and anything else as JSON.
     *
     * @param value null sends a tombstone
     * @return as {@link Producer#send(Topic, String, Object)}
     */
    public CompletableFuture<RecordPosition> send(String topic, @Nullable String key, @Nullable Object value) {
        return send(codecs.topicFor(topic, value), key, value);
    }

    /** Like {@link Producer#send(Topic, String, Object)}. */
    public <T> CompletableFuture<RecordPosition> send(Topic<T> topic, @Nullable String key, @Nullable T value) {
        return send(topic.record(key, value));
    }

    /** Like {@link Producer#send(ProducerRecord)}. */
    public CompletableFuture<RecordPosition> send(ProducerRecord record) {
        producer.prepare(record.topic());
        List<RecordHeader> headers = new ArrayList<>();
        Observation observation = traces.ofSend(record.topic(), headers).start();
        CompletableFuture<RecordPosition> result;
        try {
            ProducerRecord traced = Traces.withTrace(record, headers);
            result = ignoresTransactions ? Delivery.sendNow(traced, producer) : Delivery.send(traced, producer);
        } catch (RuntimeException e) {
            observation.error(e).stop();
            throw e;
        }
        BiConsumer<RecordPosition, @Nullable Throwable> finish = (position, failure) -> {
            if (failure != null) {
                observation.error(failure);
            }
            observation.stop();
        };
        if (result instanceof SendStage<RecordPosition> send) {
            // With whenComplete, the producer would take a failure for seen, although the caller may ignore it.
            send.watch(finish);
        } else {
            var unused = result.whenComplete(finish);
        }
        return result;
    }

    /**
     * Waits for the incomplete sends. Spring calls this when the application stops.
     *
     * @throws io.tidemark.client.FailedSendsException if sends have failed {@linkplain Producer#flush() unseen}
     */
    @Override
    public void close() {
        producer.close();
    }
}
