package io.tidemark.jmh;

import io.tidemark.log.LogQueue;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/** A durable queue with a thread that delivers batches, and durably notes its progress. Any thread may add. */
interface LocalQueue {
    int BATCH = 100;

    /** Returns when all the copies are durable. */
    void add(byte[] message, int copies) throws SQLException, InterruptedException;

    void close() throws SQLException, InterruptedException, ExecutionException;

    /** A {@link LogQueue} with its defaults. */
    final class OnLog implements LocalQueue {
        private final LogQueue queue;

        OnLog(Path directory, Consumer<List<?>> destination) {
            queue = LogQueue.builder(directory).open();
            queue.relay("relay", BATCH, destination::accept);
        }

        @Override
        public void add(byte[] message, int copies) throws InterruptedException {
            for (int i = 1; i < copies; i++) {
                var unused = queue.addAsync(message);
            }
            queue.add(message);
        }

        @Override
        public void close() {
            queue.close();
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
        private final FutureTask<Boolean> loop;
        private volatile boolean isClosed;

        OnSqlite(Path file, Consumer<List<?>> destination) throws SQLException {
            connection = DriverManager.getConnection(
                    "jdbc:sqlite:" + file + "?journal_mode=WAL&synchronous=FULL&jdbc.get_generated_keys=false");
            try (Statement create = connection.createStatement()) {
                create.execute("CREATE TABLE queue (id INTEGER PRIMARY KEY, message BLOB)");
            }
            connection.setAutoCommit(false);
            insert = connection.prepareStatement("INSERT INTO queue (message) VALUES (?)");
            select = connection.prepareStatement("SELECT id, message FROM queue ORDER BY id LIMIT " + BATCH);
            delete = connection.prepareStatement("DELETE FROM queue WHERE id <= ?");
            loop = new FutureTask<>(() -> {
                while (!isClosed) {
                    relay(destination);
                }
                return true;
            });
            new Thread(loop, "relay").start();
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

        private void relay(Consumer<List<?>> destination) throws SQLException, InterruptedException {
            if (!waiting.tryAcquire(20, TimeUnit.MILLISECONDS)) {
                return;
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
            destination.accept(messages);
            lock.lock();
            try {
                delete.setLong(1, lastId);
                delete.executeUpdate();
                connection.commit();
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void close() throws SQLException, InterruptedException, ExecutionException {
            isClosed = true;
            loop.get();
            connection.close();
        }
    }
}
