package io.tidemark.spring;

import io.micrometer.observation.Observation;
import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.text.LogText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encodes and sends values, with the current trace in their headers. A record that already has a
 * {@code traceparent} keeps it. Thread-safe.
 *
 * <p>A send does not join a database transaction. For that, use {@link TidemarkOutbox}.
 *
 * <p>If a {@link TidemarkListener} method sends on its own thread, its offset is committed only after these records are
 * stored. In a transactional listener, they are stored with the offset after the method has returned. Their futures
 * then complete at once, with {@link RecordPosition#NO_OFFSET}. A send on any other thread is outside the transaction,
 * so use {@link io.tidemark.client.Message#send} there.
 */
public final class TidemarkTemplate implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TidemarkTemplate.class);
    private static final long WARN_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private final Client client;
    private final Codecs codecs;
    private final TopicBeans topicBeans;
    private final Traces traces;
    private final Set<String> prepared = ConcurrentHashMap.newKeySet();
    private final AtomicLong warnAtNs = new AtomicLong(System.nanoTime());
    private final Lock opening = new ReentrantLock();
    private volatile @Nullable Producer producer;

    TidemarkTemplate(Client client, Codecs codecs, TopicBeans topicBeans, Traces traces) {
        this.client = client;
        this.codecs = codecs;
        this.topicBeans = topicBeans;
        this.traces = traces;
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
        prepare(record.topic());
        List<RecordHeader> headers = new ArrayList<>();
        Observation observation = traces.ofSend(record.topic(), headers).start();
        CompletableFuture<RecordPosition> result;
        try {
            result = Delivery.send(Traces.withTrace(record, headers), this::producer);
        } catch (RuntimeException e) {
            observation.error(e).stop();
            throw e;
        }
        var unused = result.whenComplete((position, failure) -> {
            if (failure != null) {
                observation.error(failure);
                warn(failure);
            }
            observation.stop();
        });
        return result;
    }

    /** Creates the topic of a bean for a send during the application's start. */
    private void prepare(String topic) {
        if (!prepared.contains(topic)) {
            topicBeans.create(client, topic::equals);
            if (prepared.size() < Codecs.TOPICS_MAX) {
                prepared.add(topic);
            }
        }
    }

    private Producer producer() {
        Producer open = producer;
        if (open != null) {
            return open;
        }
        opening.lock();
        try {
            open = Objects.requireNonNullElseGet(producer, client::producer);
            producer = open;
            return open;
        } finally {
            opening.unlock();
        }
    }

    /** Many callers ignore the future. */
    private void warn(Throwable failure) {
        long nowNs = System.nanoTime();
        long dueNs = warnAtNs.get();
        if (nowNs - dueNs >= 0 && warnAtNs.compareAndSet(dueNs, nowNs + WARN_INTERVAL_NS)) {
            LOG.warn("a send has failed; at most one is logged per second: {}", LogText.escape(failure));
        }
    }

    /** Waits for the incomplete sends. Spring calls this when the application stops. */
    @Override
    public void close() {
        Producer open = producer;
        if (open != null) {
            open.close(Duration.ofSeconds(30));
        }
    }
}
