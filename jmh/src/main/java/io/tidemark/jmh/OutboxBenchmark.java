package io.tidemark.jmh;

import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.jdbc.Outbox;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.BenchmarkParams;

/** How fast rows get from an outbox to a listener, over three brokers in this JVM and a PostgreSQL server beside it. */
@Fork(3)
@Warmup(iterations = 3, time = 3)
@Measurement(iterations = 3, time = 3)
@State(Scope.Thread)
public class OutboxBenchmark {
    private static final int BACKLOG = 200_000;
    private static final Topic<String> TOPIC = Topic.of("orders", ValueCodec.utf8());
    private static final String VALUE = "v".repeat(100);

    private final Semaphore received = new Semaphore(0);
    private final Semaphore queries = new Semaphore(0);
    private BenchmarkCluster cluster;
    private LocalPostgres postgres;
    private HikariDataSource pool;
    private Outbox outbox;

    /** Commits the backlog for {@link #drain}. */
    @Setup(Level.Invocation)
    public void fill(BenchmarkParams benchmark) throws SQLException {
        if (benchmark.getBenchmark().endsWith("drain")) {
            try (Connection connection = pool.getConnection();
                    Statement insert = connection.createStatement()) {
                connection.setAutoCommit(false);
                outbox.send(connection, TOPIC.record("key", VALUE));
                insert.execute("INSERT INTO tidemark_outbox (name, topic, key, value, headers)"
                        + " SELECT name, topic, n::text::bytea, value, headers FROM generate_series(2, " + BACKLOG
                        + ") n, (SELECT * FROM tidemark_outbox ORDER BY id DESC LIMIT 1) sent");
                connection.commit();
            }
        }
    }

    /** Starts the servers, the outbox and the listener. */
    @Setup
    public void start() throws IOException, SQLException {
        BenchmarkDirectory directory = new BenchmarkDirectory();
        postgres = new LocalPostgres(directory.path().resolve("postgres"), Ports.findFree())
                .create()
                .start();
        cluster = new BenchmarkCluster(directory, 3, false);
        cluster.createTopic(TOPIC.name());
        pool = new HikariDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                queries.release();
                return super.getConnection();
            }
        };
        pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:" + postgres.port() + "/tidemark?user=tidemark");
        outbox = Outbox.builder(pool, "shop").start(cluster.client());
        cluster.client().listen(TOPIC, "billing").start(message -> received.release());
    }

    /** Commits one row, and waits for its record. */
    @Benchmark
    @BenchmarkMode(Mode.SampleTime)
    @OutputTimeUnit(TimeUnit.MILLISECONDS)
    public void latency() throws SQLException, InterruptedException {
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            outbox.send(connection, TOPIC.record("key", VALUE));
            connection.commit();
        }
        await(received, 1);
    }

    /** Waits for the records of a backlog. */
    @Benchmark
    @OperationsPerInvocation(BACKLOG)
    public void drain() throws InterruptedException {
        outbox.wake();
        await(received, BACKLOG);
    }

    /** Waits for the idle relay's next query, for which it borrows a connection. */
    @Benchmark
    @Fork(1)
    public void idle() throws InterruptedException {
        await(queries, 1);
    }

    private static void await(Semaphore events, int count) throws InterruptedException {
        for (int left = count; left > 0; left -= 1 + events.drainPermits()) {
            if (!events.tryAcquire(1, TimeUnit.MINUTES)) {
                throw new IllegalStateException("timed out: missing=" + left);
            }
        }
    }

    /** Stops the servers and deletes their data. */
    @TearDown
    public void stop() throws IOException {
        outbox.close();
        pool.close();
        postgres.close();
        cluster.close();
    }
}
