package io.tidemark.jdbc;

import io.tidemark.client.Acks;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the empty records that wake the relay. It has its own thread, because a send can wait for a broker. A lost
 * record only leaves a row to the relay's next poll. Thread-safe.
 */
final class Waker {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);
    private static final long INTERVAL_MS = 5;
    private static final long REPEAT_MAX_MS = 500;
    private static final long NEVER = Long.MAX_VALUE;

    private final String topic;
    /** The latest request: the time until the next wake, in milliseconds. */
    private final BlockingQueue<Long> requests = new ArrayBlockingQueue<>(1);

    private volatile @Nullable Client client;
    private volatile boolean isStopped;

    Waker(String topic) {
        this.topic = topic;
    }

    void use(Client connected) {
        client = connected;
    }

    /** JDBC does not report the commit, so the wake is repeated at doubling intervals. */
    void onSent() {
        request(INTERVAL_MS);
    }

    void onCommitted() {
        request(0);
    }

    private void request(long delayMs) {
        requests.clear();
        requests.offer(delayMs);
    }

    void stop(Thread thread) {
        isStopped = true;
        thread.interrupt();
    }

    void run() {
        while (!isStopped) {
            try {
                Thread.sleep(100);
                Client connected = client;
                if (connected != null) {
                    serve(connected);
                }
            } catch (Throwable e) {
                // The relay reports what is wrong with the client, the topic or the heap.
            }
        }
    }

    private void serve(Client connected) throws InterruptedException {
        Producer producer = connected.producer(
                ProducerConfig.builder().acks(Acks.LEADER).batchBytes(1024).build());
        try {
            long delayMs = NEVER;
            while (!isStopped) {
                Long request = requests.poll(delayMs, TimeUnit.MILLISECONDS);
                delayMs = request == null ? 2 * delayMs : request;
                delayMs = delayMs == 0 || delayMs > REPEAT_MAX_MS ? NEVER : delayMs;
                // The handler keeps a send that a stop interrupts from being reported as a lost record.
                producer.send(topic, 0, null, new byte[0])
                        .whenComplete((position, failure) -> {})
                        .get();
                Thread.sleep(INTERVAL_MS);
            }
        } catch (ExecutionException e) {
            if (e.getCause() instanceof AuthorizationException denied) {
                LOG.warn("outbox rows wait up to a second longer: {}; grant that right", denied.getMessage());
                Thread.sleep(30_000);
            }
        } finally {
            producer.close(Duration.ZERO);
        }
    }
}
