package io.tidemark.jmh;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.LogTail;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/** A durable queue with one thread that adds and one that relays. */
interface LocalQueue {
    int BATCH = 100;
    Duration WAIT = Duration.ofMillis(20);

    /** Returns when all the copies are durable. */
    void add(byte[] message, int copies) throws SQLException, InterruptedException;

    /** Waits for messages, delivers a batch, durably notes that, and returns its size. */
    int relay(Consumer<byte[]> destination) throws SQLException, InterruptedException;

    void close() throws SQLException;

    /** The program of the guide "A durable local queue". */
    final class OnLog implements LocalQueue {
        private static final long DELETION_INTERVAL_NS = Duration.ofSeconds(1).toNanos();

        private final Log log;
        private final LogTail tail;
        private long nextDeletionNs = System.nanoTime();

        OnLog(Path directory) {
            LogConfig config = LogConfig.builder()
                    .cleanupPolicy(CleanupPolicy.NONE)
                    .segmentBytes(16 << 20)
                    .build();
            log = Log.openShared(
                    directory,
                    config,
                    LogStoreConfig.builder().bytesMax(1L << 30).build());
            tail = log.positions().tail("relay").flushedOnly();
        }

        @Override
        public void add(byte[] message, int copies) throws InterruptedException {
            for (int i = 0; i < copies; i++) {
                log.appendWaiting(null, message, Duration.ofSeconds(30));
            }
        }

        @Override
        public int relay(Consumer<byte[]> destination) throws InterruptedException {
            long start = tail.position();
            tail.poll(record -> destination.accept(record.value()), BATCH, WAIT);
            if (System.nanoTime() - nextDeletionNs >= 0) {
                log.positions().deleteConsumedRecords();
                nextDeletionNs = System.nanoTime() + DELETION_INTERVAL_NS;
            }
            if (tail.position() > start) {
                log.positions().commit("relay", tail.position());
            }
            return (int) (tail.position() - start);
        }

        @Override
        public void close() {
            tail.close();
            log.close();
        }
    }

    /** A table on one connection. An add wakes the relay, which deletes each batch that it has delivered. */
    final class OnSqlite implements LocalQueue {
        private final ReentrantLock lock = new ReentrantLock(true);
        private final Semaphore waiting = new Semaphore(0);
        private final Connection connection;
        private final PreparedStatement insert;
        private final PreparedStatement select;
        private final PreparedStatement delete;

        OnSqlite(Path file) throws SQLException {
            connection = DriverManager.getConnection(
                    "jdbc:sqlite:" + file + "?journal_mode=WAL&synchronous=FULL&jdbc.get_generated_keys=false");
            try (Statement create = connection.createStatement()) {
                create.execute("CREATE TABLE queue (id INTEGER PRIMARY KEY, message BLOB)");
            }
            connection.setAutoCommit(false);
            insert = connection.prepareStatement("INSERT INTO queue (message) VALUES (?)");
            select = connection.prepareStatement("SELECT id, message FROM queue ORDER BY id LIMIT " + BATCH);
            delete = connection.prepareStatement("DELETE FROM queue WHERE id <= ?");
        }

        @Override
        public void add(byte[] message, int copies) throws SQLException {
            lock.lock();
            try {
                for (int i = 0; i < copies; i++) {
                    insert.setBytes(1, message);
                    insert.executeUpdate();
                }
                connection.commit();
                waiting.release(copies);
            } finally {
                lock.unlock();
            }
        }

        @Override
        public int relay(Consumer<byte[]> destination) throws SQLException, InterruptedException {
            if (!waiting.tryAcquire(WAIT.toNanos(), TimeUnit.NANOSECONDS)) {
                return 0;
            }
            List<byte[]> messages = new ArrayList<>();
            long lastId = 0;
            lock.lock();
            try (ResultSet row = select.executeQuery()) {
                while (row.next()) {
                    lastId = row.getLong(1);
                    messages.add(row.getBytes(2));
                }
            } finally {
                lock.unlock();
            }
            waiting.acquire(messages.size() - 1);
            messages.forEach(destination);
            lock.lock();
            try {
                delete.setLong(1, lastId);
                delete.executeUpdate();
                connection.commit();
            } finally {
                lock.unlock();
            }
            return messages.size();
        }

        @Override
        public void close() throws SQLException {
            connection.close();
        }
    }
}
