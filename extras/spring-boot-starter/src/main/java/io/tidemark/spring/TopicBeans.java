package io.tidemark.spring;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.log.thread.Runner;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.text.LogText;
import io.tidemark.text.Unit;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Creates the topics of the application's {@link NewTopic} beans. A topic may need brokers that start later, so a
 * failure does not stop the application. Nor does the application wait while its broker is fenced. Thread-safe.
 */
final class TopicBeans implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TopicBeans.class);
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(5);

    private final ListableBeanFactory beans;
    private final boolean hasOutbox;
    private final Set<String> attempted = ConcurrentHashMap.newKeySet();
    private final List<Thread> retries = new CopyOnWriteArrayList<>();

    /** Makes a send wait for its topic. A monitor would also block the carrier of a virtual thread. */
    private final Lock creating = new ReentrantLock();

    TopicBeans(ListableBeanFactory beans, boolean hasOutbox) {
        this.beans = beans;
        this.hasOutbox = hasOutbox;
    }

    /** Creates the missing topics whose names are wanted, and goes on in the background with those that fail. */
    void create(Client client, Predicate<String> isWanted) {
        for (NewTopic topic : beans.getBeansOfType(NewTopic.class).values()) {
            if (isWanted.test(topic.name())) {
                Broker broker = beans.getBeanProvider(Broker.class).getIfUnique();
                boolean mayWait =
                        !hasOutbox && (broker == null || broker.state().isRunning());
                creating.lock();
                try {
                    create(client, topic, mayWait);
                } finally {
                    creating.unlock();
                }
            }
        }
    }

    private void create(Client client, NewTopic topic, boolean mayWait) {
        if (attempted.add(topic.name()) && !(mayWait && attempt(client, topic))) {
            Thread thread = new Runner("tidemark-create-topic").newThread(() -> {
                long dueNs = System.nanoTime() + (mayWait ? RETRY_NS : 0);
                do {
                    // No pause follows a timeout, so that the topic exists as soon as waiting sends can proceed.
                    LockSupport.parkNanos(dueNs - System.nanoTime());
                    dueNs = System.nanoTime() + RETRY_NS;
                } while (!Thread.currentThread().isInterrupted() && !attempt(client, topic));
            });
            // An application with an outbox must start while the cluster is down, so it waits in vain at most once.
            boolean waitsBriefly = hasOutbox && retries.stream().noneMatch(Thread::isAlive);
            retries.add(thread);
            thread.start();
            try {
                TimeUnit.NANOSECONDS.timedJoin(thread, waitsBriefly ? RETRY_NS : 0);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Returns false if a later attempt may succeed. */
    private static boolean attempt(Client client, NewTopic topic) {
        try {
            // Looks first, so that the application needs the right to create a topic only if it is missing.
            if (!client.admin().listTopics().contains(topic.name())) {
                client.admin().createTopic(topic);
            } else {
                List<String> differences = differences(topic, client.admin().describeTopic(topic.name()));
                if (!differences.isEmpty()) {
                    LOG.warn(
                            "a NewTopic bean differs from its existing topic, which stays as it is: topic={}, {};"
                                    + " change the bean, or the topic with 'tidemark topic'",
                            topic.name(),
                            LogText.escape(String.join(", ", differences)));
                }
            }
        } catch (ClientClosedException closing) {
            return true;
        } catch (TidemarkException e) {
            if (Thread.currentThread().isInterrupted()) {
                return false;
            } else if (e.retriable()) {
                LOG.warn("cannot create a topic yet, and keeps trying: {}", LogText.escape(e.getMessage()));
                return false;
            } else if (e.reason() != ErrorCode.TOPIC_EXISTS && e.reason() != ErrorCode.REPLICAS_NOT_READY) {
                LOG.error("cannot create the topic of a NewTopic bean: {}", LogText.escape(e.getMessage()));
            }
        }
        return true;
    }

    /** Compares only what the bean sets. */
    static List<String> differences(NewTopic bean, TopicDescription topic) {
        List<String> found = new ArrayList<>();
        PartitionDescription first = topic.partitions().get(0);
        bean.partitions()
                .ifPresent(count ->
                        compare(found, "partitions", count, topic.partitions().size()));
        bean.replicationFactor().ifPresent(count -> compare(found, "replicas", count, topic.replicationFactor()));
        bean.minIsr().ifPresent(count -> compare(found, "minIsr", count, first.minIsr()));
        bean.durability().ifPresent(chosen -> compare(found, "durability", chosen, first.durability()));
        bean.settings()
                .forEach((key, value) -> compare(
                        found,
                        key,
                        inEffect(key, value),
                        inEffect(key, topic.settings().getOrDefault(key, ""))));
        return found;
    }

    /** Gives the different spellings of a value the same text. */
    private static String inEffect(String key, String value) {
        try {
            return new TopicConfig(Map.of(key, value.isEmpty() ? "" : Unit.toPlain(key, value)))
                    .toMap()
                    .getOrDefault(key, "default");
        } catch (IllegalArgumentException invalid) {
            return value;
        }
    }

    private static void compare(List<String> found, String name, Object wanted, Object actual) {
        if (!wanted.equals(actual)) {
            found.add(name + "=" + actual + " (bean: " + wanted + ")");
        }
    }

    @Override
    public void close() {
        retries.forEach(Thread::interrupt);
    }
}
