package io.tidemark.client;

import io.tidemark.client.internal.TidemarkClient;
import io.tidemark.metrics.Metric;
import java.time.Duration;
import java.util.List;
import java.util.Properties;

/**
 * A client of a cluster: one thread and its connections, shared by the producers, consumers and the admin opened from
 * it.
 *
 * <pre>{@code
 * try (Client client = Client.connect("127.0.0.1:9092")) {
 *     client.admin().createTopic("orders", 3, 3);
 *     Producer producer = client.producer();
 *     producer.send("orders", key, value).get();
 *     Consumer consumer = client.consumer();
 *     consumer.assign("orders");
 *     List<ConsumedRecord> records = consumer.poll(Duration.ofSeconds(1));
 * }
 * }</pre>
 *
 * <p>Thread-safe.
 *
 * <p><b>Interrupts.</b> An interrupt affects at most the interrupted call, and the thread's interrupt flag stays set. A
 * waiting call throws {@link TidemarkException}, but a seek, commit or admin request may still take effect. A
 * {@code send} that throws has not sent its record. An interrupted {@code poll} returns no records, and the
 * {@code close} of a consumer, a listener or the client still closes it.
 *
 * <p><b>Errors.</b> The client logs what a callback throws. While the heap is full, the client retries the work for
 * which it had no memory. A group member may then lose its partitions and join again, and a batch that cannot be
 * compressed fails with {@code INTERNAL}. An {@link OutOfMemoryError} or {@link StackOverflowError} in the
 * application's own call leaves the producer or consumer usable, and skips no record. After a stack overflow, the
 * record of that {@code send} may still be delivered.
 *
 * <p><b>Metadata.</b> The client refreshes its metadata every minute, every 5 s while producing, after a retriable
 * error, and while a reply is more than 250 ms late.
 */
public interface Client extends AutoCloseable {
    /**
     * Connects with the default configuration.
     *
     * @param target as {@link #connect(String, ClientConfig)}
     * @return the client, to be closed by the caller
     */
    static Client connect(String target) {
        return connect(target, ClientConfig.builder().build());
    }

    /**
     * Connects to a cluster. Blocks until a broker has returned metadata.
     *
     * <p>The client stays bound to the cluster of the first listed address that replies. It sends no request to a
     * broker of another cluster, and names such an address in its log and in the exceptions of calls that time out.
     *
     * <p>A bootstrap name or a broker's advertised name may have several IPv4 and IPv6 addresses. Clients and brokers
     * use the first that replies:
     *
     * <ul>
     *   <li>The next address is tried as soon as one fails, or after 250 ms without a reply. The wait is shorter if the
     *       connect timeout would not cover all addresses.
     *   <li>If an address rejects the login, or belongs to another broker or cluster, the next connection starts with
     *       another address.
     *   <li>Each new connection resolves the name again, and starts with the address that replied last. The JVM caches
     *       lookups for {@code networkaddress.cache.ttl}.
     *   <li>TLS verifies the name, so the certificate at each address must list it.
     * </ul>
     *
     * @param target comma-separated {@code host:port} bootstrap addresses, of which one must be reachable; or the URI
     *     of the coordination service, from which the addresses are read now and whenever no broker replies. If
     *     the cluster has no registered broker, as during a repair, the call first waits up to the timeout for one
     * @param config the client configuration
     * @return the client, to be closed by the caller
     * @throws BrokersUnreachableException if no broker replies within {@link ClientConfig#connectTimeout()}
     * @throws IllegalArgumentException if the target is malformed
     */
    static Client connect(String target, ClientConfig config) {
        return TidemarkClient.connect(target, config);
    }

    /**
     * Connects to the target in the key {@code bootstrap.servers}.
     *
     * @param properties that key, and those of {@link ClientConfig#from}
     * @return the client, to be closed by the caller
     * @throws IllegalArgumentException if the target is missing or a value is invalid
     */
    static Client connect(Properties properties) {
        return connect(new ClientProperties(properties).target(), ClientConfig.from(properties));
    }

    /**
     * Opens a producer with the default configuration.
     *
     * @return the producer; closing the client closes it
     */
    default Producer producer() {
        return producer(ProducerConfig.builder().build());
    }

    /**
     * Opens a producer.
     *
     * @param config the producer configuration
     * @return the producer; closing the client closes it
     * @throws io.tidemark.log.MissingCodecException if the compression library is missing; the message names it
     */
    Producer producer(ProducerConfig config);

    /**
     * Opens a consumer with the default configuration.
     *
     * @return the consumer; closing the client closes it
     */
    default Consumer consumer() {
        return consumer(ConsumerConfig.builder().build());
    }

    /**
     * Opens a consumer.
     *
     * @param config the consumer configuration
     * @return the consumer; closing the client closes it
     */
    Consumer consumer(ConsumerConfig config);

    /**
     * Begins to configure a {@link Listener}, which passes the records of a topic to a handler.
     *
     * @param group the consumer group, whose listeners share the topic's partitions
     */
    <T> Listener.Builder<T> listen(Topic<T> topic, String group);

    /** Returns the status of each listener of this client that is neither closed nor stopped. Never blocks. */
    List<ListenerStatus> listeners();

    /**
     * Sends back the {@linkplain DeadLetter dead letters} that a topic has now, and deletes each once its copy is
     * stored. Blocks until that is done. Concurrent calls for one topic can send a record twice.
     *
     * @return the number of records sent
     * @throws AuthorizationException if the client may not read or delete the dead letters; nothing was sent then
     * @throws TidemarkException at the first record that is not a dead letter, or cannot be sent or deleted
     */
    long resendDeadLetters(String topic, ResendOptions options);

    /** Returns the admin interface, which is valid until the client is closed. */
    Admin admin();

    /**
     * Returns a snapshot of the metrics of this client's producers and consumers. Never blocks, and also works in a
     * callback and after a close.
     */
    List<Metric> metrics();

    /**
     * Returns whether one of the client's threads has failed, which is permanent: every incomplete and later call then
     * fails with {@link ClientClosedException}. A passing lack of memory or an unreachable cluster is not a failure.
     */
    boolean isFailed();

    /**
     * Adds a listener that is called once if the client {@linkplain #isFailed() fails}, after its incomplete calls have
     * failed, or at once if that has happened. It may close the client and connect another. What it throws is logged.
     *
     * @param listener receives an exception whose cause is the failure
     */
    void onFailure(java.util.function.Consumer<ClientClosedException> listener);

    /**
     * Calls {@link #close(Duration)} with 5 seconds.
     */
    @Override
    void close();

    /**
     * Closes the listeners, whose running handlers get up to the timeout to finish. Then flushes and closes the
     * producers. Then closes the consumers, the connections and the client thread. A callback that still blocks is
     * interrupted, and delays the return by 4 seconds at most. Members of a group get up to 5 more seconds to leave it.
     * Idempotent. Must not be called from a callback.
     *
     * <p>The listeners get 2 more seconds for their commits, and the timeout starts again for the producers.
     *
     * @param timeout the time after which incomplete sends fail with {@link ClientClosedException}; zero or more
     * @throws FailedSendsException after closing, as {@link Producer#close()} does, unless the client has failed and
     *     has told an {@link #onFailure} listener
     */
    void close(Duration timeout);
}
