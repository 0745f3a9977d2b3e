package io.tidemark.spring;

import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.NewTopic;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.thread.Runner;
import io.tidemark.text.LogText;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Creates the topics of the application's {@link NewTopic} beans. A topic may need brokers that start later, so a
 * failure does not stop the application. Thread-safe.
 */
final class TopicBeans implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TopicBeans.class);
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(5);

    private final ListableBeanFactory beans;
    private final Set<String> attempted = ConcurrentHashMap.newKeySet();
    private final List<Thread> retries = new CopyOnWriteArrayList<>();

    TopicBeans(ListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Creates the missing topics whose names are wanted, and goes on in the background with those that fail. */
    void create(Client client, Predicate<String> isWanted) {
        for (NewTopic topic : beans.getBeansOfType(NewTopic.class).values()) {
            if (isWanted.test(topic.name())) {
                create(client, topic);
            }
        }
    }

    private synchronized void create(Client client, NewTopic topic) {
        if (attempted.add(topic.name()) && !attempt(client, topic)) {
            Thread thread = new Runner("tidemark-create-topic").newThread(() -> {
                do {
                    LockSupport.parkNanos(RETRY_NS);
                } while (!Thread.currentThread().isInterrupted() && !attempt(client, topic));
            });
            retries.add(thread);
            thread.start();
        }
    }

    /** Returns false if a later attempt may succeed. */
    private static boolean attempt(Client client, NewTopic topic) {
        try {
            // Looks first, so that the application needs the right to create a topic only if it is missing.
            if (!client.admin().listTopics().contains(topic.name())) {
                client.admin().createTopic(topic);
            }
        } catch (ClientClosedException closing) {
            return true;
        } catch (TidemarkException e) {
            if (e.retriable()) {
                LOG.warn("cannot create a topic yet, and keeps trying: {}", LogText.escape(e.getMessage()));
                return false;
            } else if (e.reason() != ErrorCode.TOPIC_EXISTS && e.reason() != ErrorCode.REPLICAS_NOT_READY) {
                LOG.error("cannot create the topic of a NewTopic bean: {}", LogText.escape(e.getMessage()));
            }
        }
        return true;
    }

    @Override
    public void close() {
        retries.forEach(Thread::interrupt);
    }
}
