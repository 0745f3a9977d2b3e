package io.tidemark.jdbc;

import io.tidemark.client.Client;
import io.tidemark.client.OutboxId;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Runner;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import javax.sql.DataSource;

/**
 * Publishes a record if, and only if, a PostgreSQL transaction commits. Thread-safe.
 *
 * <pre>{@code
 * Outbox outbox = Outbox.builder(dataSource, "shop").start(client);
 *
 * connection.setAutoCommit(false);
 * save(connection, order);
 * outbox.send(connection, orders.record(order.id(), order));
 * connection.commit();
 * }</pre>
 *
 * <p>A send inserts a row for this instance's cluster. One of the instances with the same name, database and cluster,
 * the <i>relay</i>, publishes the rows and deletes them. Readers of committed records get each record once. A restore
 * of the database can repeat a record, with the same {@link OutboxId}.
 *
 * <p>Two records of one topic and key keep their order if one transaction sent both, or if the first was committed
 * before the second was sent. The exception is a record of an instance that has not reached its cluster since its
 * start: later records of other instances wait 15 s for it, and then pass it.
 */
public final class Outbox implements AutoCloseable {
    private final Database database;
    private final RowInserter sender;
    private final OtherClusterCounts census;
    private final Waker waker;
    private final OutboxMonitor monitor;
    private final Relay relay;
    private final Thread wakerThread;
    private final Thread monitorThread;
    private final Thread relayThread;

    private Outbox(Builder settings, Supplier<Client> connector, boolean closesClient) throws SQLException {
        TopicPartition partition = new TopicPartition(settings.name + ".outbox", 0);
        // A dead relay's transaction ends with its session. A send fails earlier, so that its topic is known.
        Duration sendTimeout = settings.takeover.multipliedBy(3).dividedBy(4);
        ProducerConfig.Builder producer = ProducerConfig.builder()
                .compression(settings.producer.compression())
                .partitioner(settings.producer.partitioner())
                .bufferBytes(8 << 20)
                .transactionTimeout(settings.takeover)
                .deliveryTimeout(sendTimeout)
                .blockTimeout(sendTimeout);
        database = new Database(settings.source, "tidemark_outbox");
        OutboxSql sql = new OutboxSql(database, settings.name, settings.takeover);
        RelayDatabase relayDatabase = new RelayDatabase();
        GroupTable groups = new GroupTable(sql);
        WriterIdentity writer = new WriterIdentity(groups);
        sender = new RowInserter(sql, relayDatabase, writer);
        ScanFloor floor = new ScanFloor(sql);
        census = new OtherClusterCounts(sql, floor);
        OutboxTable table = new OutboxTable(sql, groups, relayDatabase, writer, floor);
        waker = new Waker(partition.topic());
        Relay.Setup setup = new Relay.Setup(table, groups, writer, partition, producer, settings.takeover);
        relay = new Relay(setup, waker, connector, settings.adoptsRows);
        monitor = new OutboxMonitor(writer, floor, census, relay::hasSeenRows, settings.takeover);
        wakerThread = new Runner("tidemark-outbox-waker-" + settings.name, Runner.DETACHED).newThread(waker::run);
        monitorThread = new Runner("tidemark-outbox-monitor-" + settings.name, Runner.DETACHED).newThread(monitor::run);
        relayThread = new Runner("tidemark-outbox-" + settings.name, Runner.DETACHED)
                .newThread(relay::run, () -> relay.cleanUp(closesClient));
        wakerThread.start();
        monitorThread.start();
        relayThread.start();
    }

    /**
     * Begins to configure an outbox.
     *
     * @param source lends a connection for each query of the relay, so it should be a pool
     * @param name the same in all instances of a service: 1 to 200 letters, digits, dots, underscores or hyphens
     */
    public static Builder builder(DataSource source, String name) {
        if (!name.matches("[\\w.-]{1,200}")) {
            throw new IllegalArgumentException(
                    "invalid outbox name: name=" + name + "; use 1 to 200 letters, digits, '.', '_' or '-'");
        }
        return new Builder(source, name);
    }

    /**
     * Adds a record to the connection's transaction. It contacts no broker, and also works after {@link #close}. If
     * the transaction has {@code synchronous_commit = off}, it gets {@code local}.
     *
     * @param record without a timestamp, it gets the time at which it is published
     * @throws IllegalStateException if the connection commits automatically, or its database is not the relay's
     * @throws IllegalArgumentException if the topic's name is invalid, or the record exceeds 15 MiB
     */
    public void send(Connection connection, ProducerRecord record) throws SQLException {
        Transaction.require(connection, "send through the outbox");
        sender.send(connection, record);
        waker.onSent();
    }

    /**
     * Tells the relay that a transaction with sends has committed. Optional, and never blocks. Without it, the relay
     * looks at doubling intervals after a send, so a row waits about as long again as its transaction stayed open.
     */
    public void wake() {
        waker.onCommitted();
    }

    /** Returns what this instance last saw, usually within a second. Makes no query, and never blocks. */
    public OutboxStatus status() {
        return relay.status();
    }

    /**
     * Returns the rows that have waited some seconds for other clusters, as this instance last counted them. {@link
     * #status} ignores them. Makes no query, and never blocks.
     */
    public List<OtherCluster> otherClusters() {
        return census.others();
    }

    /**
     * Gives the relay 2 s for a last batch, and ends the threads. Other rows stay for another instance. Returns within
     * 5 s, even if the data source ignores interrupts; the relay's thread then ends when that call does. Idempotent.
     */
    @Override
    public void close() {
        waker.stop(wakerThread);
        monitor.stop(monitorThread);
        relay.stop();
        LockSupport.unpark(relayThread);
        database.stop(relayThread, monitorThread, wakerThread);
    }

    /** The settings of an outbox. Not thread-safe. */
    public static final class Builder {
        private final DataSource source;
        private final String name;
        private ProducerConfig producer = ProducerConfig.builder().build();
        private Duration takeover = Duration.ofSeconds(10);
        private boolean adoptsRows;

        private Builder(DataSource source, String name) {
            this.source = source;
            this.name = name;
        }

        /** Makes the relay use the compression and the partitioner of this configuration. */
        public Builder producer(ProducerConfig config) {
            producer = config;
            return this;
        }

        /**
         * True makes this instance take the rows that wait for other clusters, once, when it first reaches its own. It
         * publishes them before its later rows. Use it for a cluster that replaces a lost one, once the former
         * instances have stopped. The records that the lost cluster had published do not return, so the instance
         * logs a warning. The default is false.
         */
        public Builder adoptRows(boolean adopts) {
            adoptsRows = adopts;
            return this;
        }

        /** Sets the time after which a silent relay is replaced, and a silent writer's lease ends. */
        Builder takeover(Duration timeout) {
            takeover = timeout;
            return this;
        }

        /**
         * Creates the tables if they are missing, and starts the outbox without waiting for a broker.
         *
         * @param client is not closed by the outbox
         * @throws SQLException if the database is unreachable or not PostgreSQL, or denies the tables
         */
        public Outbox start(Client client) throws SQLException {
            Objects.requireNonNull(client, "client");
            return new Outbox(this, () -> client, false);
        }

        /**
         * Like {@link #start(Client)}, for an application that must start while the cluster is down.
         *
         * @param connector is called in the background until it returns a client, which the outbox closes
         */
        public Outbox start(Supplier<Client> connector) throws SQLException {
            return new Outbox(this, Objects.requireNonNull(connector, "connector"), true);
        }
    }
}
