package io.tidemark.jmh;

import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.OutboxId;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.fixture.LinkProxy;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.jdbc.Inbox;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The transactions of a listener that inserts a row for each record, as the Spring starter runs them. The records have
 * ids and values of 100 B, and come from memory instead of a broker. A proxy delays the traffic to PostgreSQL.
 */
@Fork(3)
@Warmup(iterations = 3, time = 3)
@Measurement(iterations = 3, time = 3)
@State(Scope.Thread)
@SuppressWarnings("NullAway.Init")
public class InboxBenchmark {
    private static final int BATCH = 100;
    private static final String GROUP = "billing";
    private static final ProducerRecord SENT =
            Topic.of("orders", ValueCodec.utf8()).record("key", "v".repeat(100));

    @Param({"true", "false"})
    public boolean hasInbox;

    /** The delay in each direction. The proxy's own time adds about 100 µs to each. */
    @Param("400")
    public int delayMicros;

    private BenchmarkDirectory directory;
    private LocalPostgres postgres;
    private LinkProxy proxy;
    private HikariDataSource pool;
    private Inbox inbox;
    private long nextOffset;

    @Setup
    public void start() throws IOException, SQLException {
        directory = new BenchmarkDirectory();
        postgres = new LocalPostgres(directory.path().resolve("postgres"), Ports.findFree())
                .create()
                .start();
        LinkProxy.Link link = new LinkProxy.Link(() -> true, () -> true, Duration.ofNanos(1000L * delayMicros));
        proxy = new LinkProxy(0, postgres.port(), 0, prefix -> link);
        proxy.listen();
        pool = new HikariDataSource();
        pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:" + proxy.port() + "/tidemark?user=tidemark");
        pool.setMaximumPoolSize(2);
        inbox = Inbox.open(pool);
        try (Connection connection = pool.getConnection();
                Statement create = connection.createStatement()) {
            create.execute("CREATE TABLE bills (value bytea)");
        }
    }

    /** Applies batches of 100. */
    @Benchmark
    @OperationsPerInvocation(BATCH)
    public void batches() throws SQLException {
        apply(BATCH);
    }

    /** Applies each record in a transaction of its own. */
    @Benchmark
    public void singleRecords() throws SQLException {
        apply(1);
    }

    private void apply(int count) throws SQLException {
        List<ConsumedRecord> records = new ArrayList<>();
        for (int i = 0; i < count; i++, nextOffset++) {
            OutboxId id = new OutboxId(new UUID(nextOffset, 1));
            records.add(new ConsumedRecord(
                    new RecordPosition(SENT.topic(), 0, nextOffset),
                    nextOffset,
                    SENT.key(),
                    SENT.value(),
                    List.of(id.toHeader(SENT))));
        }
        try (Connection connection = pool.getConnection();
                PreparedStatement bill = connection.prepareStatement("INSERT INTO bills VALUES (?)")) {
            connection.setAutoCommit(false);
            boolean[] isNew = hasInbox ? inbox.addAll(connection, GROUP, records) : null;
            for (int i = 0; i < count; i++) {
                if (isNew != null && !isNew[i]) {
                    throw new IllegalStateException("the inbox has skipped a new record: " + records.get(i));
                }
                bill.setBytes(1, records.get(i).value());
                bill.addBatch();
            }
            bill.executeBatch();
            if (hasInbox) {
                inbox.verify(connection, GROUP, records.get(0));
            }
            connection.commit();
        }
    }

    @TearDown
    public void stop() throws IOException {
        inbox.close();
        pool.close();
        proxy.close();
        postgres.close();
        directory.delete();
    }
}
