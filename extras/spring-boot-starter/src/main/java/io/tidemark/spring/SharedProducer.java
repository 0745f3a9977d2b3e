package io.tidemark.spring;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** The producer of the {@link TidemarkTemplate}, which is opened for the first send. Thread-safe. */
final class SharedProducer {
    private final Client client;
    private final TopicBeans topicBeans;
    private final Set<String> prepared = ConcurrentHashMap.newKeySet();
    private final Lock opening = new ReentrantLock();
    private volatile @Nullable Producer producer;

    SharedProducer(Client client, TopicBeans topicBeans) {
        this.client = client;
        this.topicBeans = topicBeans;
    }

    /** Creates the topic of a bean for a send during the application's start. */
    void prepare(String topic) {
        if (!prepared.contains(topic)) {
            topicBeans.create(client, topic::equals);
            if (prepared.size() < Codecs.TOPICS_MAX) {
                prepared.add(topic);
            }
        }
    }

    Producer get() {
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

    void close() {
        Producer open = producer;
        if (open != null) {
            open.close(Duration.ofSeconds(30));
        }
    }
}
