package io.tidemark.kafka;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerState;
import io.tidemark.broker.internal.ProtocolListener;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.broker.PeerLinks;
import io.tidemark.kafka.broker.Timers;
import io.tidemark.kafka.call.ConnectionAge;
import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.kafka.message.RequestReader;
import io.tidemark.metadata.image.Endpoint;
import io.tidemark.transport.NettyTransport;
import io.tidemark.transport.RawConnection;
import io.tidemark.transport.Transport;
import io.tidemark.transport.TransportException;
import io.tidemark.transport.local.LocalConnector;
import io.tidemark.wire.ErrorCode;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The agent that owns the Kafka port. A duty cycle visits only the connections that have work. */
final class KafkaListener implements ProtocolListener {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaListener.class);
    private static final long PARK_NS_MAX = TimeUnit.MILLISECONDS.toNanos(200);

    private static final int FIELDS_MIN = 1 << 16;
    private static final int FIELDS_MAX = 1 << 20;

    private final Context context;
    private final Timers timers;
    private final LocalConnector connector;
    private final int fieldsMax;
    private final CompletableFuture<Endpoint> endpoint = new CompletableFuture<>();
    private final Set<KafkaConnection> connections = new HashSet<>();
    private final Queue<KafkaConnection> ready = new ConcurrentLinkedQueue<>();
    private volatile @Nullable Transport transport;
    private volatile boolean hasBrokerStarted;
    private volatile boolean isStopping;
    private volatile @Nullable Thread parkedThread;
    private @Nullable BrokerView broker;
    private @Nullable ApiRegistry apis;
    private long acceptedCount;
    private boolean isServing;
    private boolean hasParked;
    private boolean mustCloseAll;
    private boolean wasFenced;

    KafkaListener(Context context) {
        long budgetBytes = context.config().requestMemoryBytes();
        this.context = context;
        this.timers = new Timers(context.clock());
        this.connector = new LocalConnector(context.lanes(), budgetBytes / 4);
        this.fieldsMax =
                (int) Math.max(FIELDS_MIN, Math.min(FIELDS_MAX, budgetBytes / 8 / RequestReader.HEAP_BYTES_PER_FIELD));
    }

    @Override
    public void onStart() {
        try {
            Transport opened = context.transports().open(roleName());
            transport = opened;
            Endpoint advertised = bind(opened);
            broker = new BrokerView(context, advertised, new PeerLinks(opened, timers, context.image()));
            endpoint.complete(advertised);
        } catch (RuntimeException | Error e) {
            endpoint.completeExceptionally(e);
            throw e;
        }
        // Loads classes while the broker registers.
        apis = new ApiRegistry(broker());
        var unused = KafkaErrors.ofPartition(ErrorCode.NONE);
    }

    private Endpoint bind(Transport opened) {
        BrokerConfig config = context.config();
        InetSocketAddress bound;
        try {
            bound = ((NettyTransport) opened.unwrap()).listenRaw(config.host(), config.kafkaPort(), this::accept);
        } catch (TransportException e) {
            throw new TransportException("kafka.port is unusable: " + e.getMessage(), e);
        }
        String host = config.kafkaAdvertisedHost().isEmpty() ? config.advertisedHost() : config.kafkaAdvertisedHost();
        // Clients expect an IPv6 address without brackets.
        return new Endpoint(
                host.replace("[", "").replace("]", ""),
                config.kafkaAdvertisedPort() == 0 ? bound.getPort() : config.kafkaAdvertisedPort());
    }

    private KafkaConnection accept(RawConnection socket) {
        KafkaConnection connection = new KafkaConnection(
                this, socket, ConnectionAge.of(++acceptedCount, context.image().get()));
        connections.add(connection);
        return connection;
    }

    @Override
    public int doWork() {
        Transport network = transport;
        if (network == null) {
            return 0;
        }
        if (context.lanes().get(0).isClosed() || context.state().get().status() == BrokerState.Status.FAILED) {
            // A Kafka client would keep asking this broker, whose metadata no longer changes.
            onClose();
            return 1;
        }
        if (!isServing && hasBrokerStarted) {
            isServing = true;
            connections.forEach(KafkaConnection::wakeUp);
        }
        try {
            boolean isNowFenced = isFenced();
            mustCloseAll |= isNowFenced && !wasFenced;
            wasFenced = isNowFenced;
            if (mustCloseAll) {
                closeAll();
            }
            int work = hasParked ? network.pollAfterPark() : network.poll();
            hasParked = false;
            return work + timers.runDue() + advanceReady();
        } catch (InternalError | OutOfMemoryError fault) {
            onUnattributed(fault);
            return 1;
        }
    }

    /** Bounded, so that busy lanes cannot keep the sockets waiting. */
    private int advanceReady() {
        int count = 0;
        for (int max = connections.size() + 1; count < max && !ready.isEmpty(); count++) {
            ready.remove().advance();
        }
        return count;
    }

    @Override
    public void park() {
        Transport network = transport;
        if (network == null) {
            parkedThread = Thread.currentThread();
            LockSupport.parkNanos(isStopping ? 1 : PARK_NS_MAX);
            return;
        }
        try {
            network.park(isStopping || !ready.isEmpty() ? 0 : Math.min(PARK_NS_MAX, timers.nanosUntilNext()));
            hasParked = true;
        } catch (InternalError | OutOfMemoryError fault) {
            onUnattributed(fault);
        }
    }

    /**
     * Handles a failure outside a connection's own handlers, so it is unknown whose reply is affected. The JVM reports
     * a failed read of a mapped segment late.
     */
    private void onUnattributed(Error fault) {
        mustCloseAll = true;
        try {
            closeAll();
            LOG.warn(
                    "broker {} closes its Kafka connections, because {}",
                    context.config().brokerId(),
                    fault instanceof InternalError ? "a segment could not be read" : "it ran out of memory",
                    fault);
        } catch (OutOfMemoryError again) {
            // The next cycle closes the rest.
        }
    }

    private void closeAll() {
        connections.forEach(KafkaConnection::close);
        mustCloseAll = false;
    }

    @Override
    public void onClose() {
        Transport network = transport;
        if (network == null) {
            return;
        }
        transport = null;
        try {
            connections.forEach(KafkaConnection::close);
            network.close();
        } catch (OutOfMemoryError e) {
            // Lets the runner repeat the call.
            transport = network;
            throw e;
        } finally {
            List.copyOf(connections).forEach(KafkaConnection::release);
            connector.close();
        }
    }

    @Override
    public String roleName() {
        return "kafka-" + context.config().brokerId();
    }

    @Override
    public CompletableFuture<Endpoint> endpoint() {
        return endpoint;
    }

    @Override
    public void startServing() {
        hasBrokerStarted = true;
        wakeUp();
    }

    @Override
    public void stopWaiting() {
        isStopping = true;
        wakeUp();
        LockSupport.unpark(parkedThread);
    }

    void wakeUp() {
        Transport network = transport;
        if (network != null) {
            network.wakeUp();
        }
    }

    void onReady(KafkaConnection connection) {
        ready.add(connection);
    }

    void onReleased(KafkaConnection connection) {
        connections.remove(connection);
    }

    boolean isServing() {
        return isServing;
    }

    /** Returns whether the broker serves nothing. A Kafka client would keep asking it, unless it is disconnected. */
    boolean isFenced() {
        return context.state().get().status() == BrokerState.Status.FENCED
                && !context.isLapsed().getAsBoolean();
    }

    RequestReader newReader(ByteBuffer request) {
        return new RequestReader(request, fieldsMax, context.clock());
    }

    Context context() {
        return context;
    }

    BrokerView broker() {
        return Objects.requireNonNull(broker);
    }

    ApiRegistry apis() {
        return Objects.requireNonNull(apis);
    }

    Timers timers() {
        return timers;
    }

    LocalConnector connector() {
        return connector;
    }
}
