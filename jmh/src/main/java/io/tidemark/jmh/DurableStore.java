package io.tidemark.jmh;

import io.tidemark.log.Log;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.agrona.CloseHelper;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/** A store that all threads share. An append gives a value the next number, and returns when it is fsynced. */
@State(Scope.Benchmark)
@SuppressWarnings("NullAway.Init")
public class DurableStore {
    private static final int PAGE_BYTES = 4096;
    private static final int BARE_FILE_BYTES = 1 << 20;

    /** {@code bare} overwrites a file, so that an fsync has no metadata to write. */
    @Param({"tidemark", "sqlite", "rocksdb", "bare"})
    public String system;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final AtomicLong next = new AtomicLong();
    private BenchmarkDirectory directory;
    private Appender appender;

    private interface Appender {
        void append(byte[] value) throws Exception;
    }

    public DurableStore() {}

    @Setup
    public void open() throws Exception {
        directory = new BenchmarkDirectory();
        Path path = directory.path().resolve(system);
        appender = switch (system) {
            case "tidemark" -> tidemark(path);
            case "sqlite" -> sqlite(path);
            case "rocksdb" -> rocksDb(path);
            case "bare" -> bare(path);
            default -> throw new IllegalArgumentException("unknown system: system=" + system);
        };
    }

    @TearDown
    public void close() throws IOException {
        CloseHelper.closeAll(opened);
        directory.delete();
    }

    void append(byte[] value) throws Exception {
        appender.append(value);
    }

    private Appender tidemark(Path path) {
        Log log = closeLater(Log.open(path));
        return log::append;
    }

    private Appender sqlite(Path path) throws SQLException {
        Connection connection = closeLater(DriverManager.getConnection(
                "jdbc:sqlite:" + path + "?journal_mode=WAL&synchronous=FULL&jdbc.get_generated_keys=false"));
        closeLater(connection.createStatement()).execute("CREATE TABLE records (id INTEGER PRIMARY KEY, value BLOB)");
        PreparedStatement insert = closeLater(connection.prepareStatement("INSERT INTO records (value) VALUES (?)"));
        // SQLite has one writer at a time, and further connections would sleep while they wait for it. The lock is
        // fair, because JMH adds up the threads' rates, and would time only the last append of a thread that starved.
        ReentrantLock writer = new ReentrantLock(true);
        return value -> {
            writer.lock();
            try {
                insert.setBytes(1, value);
                insert.executeUpdate();
            } finally {
                writer.unlock();
            }
        };
    }

    private Appender rocksDb(Path path) throws RocksDBException {
        RocksDB.loadLibrary();
        RocksDB database = closeLater(RocksDB.open(path.toString()));
        WriteOptions fsynced = closeLater(new WriteOptions()).setSync(true);
        return value -> {
            ByteBuffer key = ByteBuffer.allocate(Long.BYTES).putLong(next.getAndIncrement());
            database.put(fsynced, key.array(), value);
        };
    }

    private Appender bare(Path path) throws IOException {
        FileChannel file = closeLater(FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
        // After one large write, the kernel would cache and write back the file in larger units.
        while (file.position() < BARE_FILE_BYTES) {
            file.write(ByteBuffer.allocate(PAGE_BYTES));
        }
        file.force(true);
        return value -> {
            file.write(ByteBuffer.wrap(value), next.getAndAdd(value.length) % (BARE_FILE_BYTES - value.length));
            file.force(false);
        };
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        opened.push(resource);
        return resource;
    }
}
