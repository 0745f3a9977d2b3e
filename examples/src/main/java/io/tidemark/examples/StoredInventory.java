package io.tidemark.examples;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import io.tidemark.examples.Inventory.Change;
import io.tidemark.examples.Inventory.Receipt;
import io.tidemark.statemachine.PersistentStateMachine;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.Snapshot;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Inventory} in SQLite, so that it may exceed the heap, and a restart applies only the commands since the
 * last checkpoint. Both write the same snapshots, so their hosts can be mixed. Close it after its host.
 */
final class StoredInventory implements PersistentStateMachine<Change, Receipt>, AutoCloseable {
    private static final JsonFactory JSON = new JsonFactory();

    private final String url;
    private final Connection database;

    StoredInventory(Path file) throws SQLException {
        // With a write-ahead log, a snapshot can read while commands write.
        url = "jdbc:sqlite:" + file + "?journal_mode=WAL&synchronous=NORMAL";
        database = DriverManager.getConnection(url);
        database.setAutoCommit(false);
        update("CREATE TABLE IF NOT EXISTS stock (item TEXT PRIMARY KEY, quantity INTEGER NOT NULL)");
        update("CREATE TABLE IF NOT EXISTS position (id INTEGER PRIMARY KEY, token BLOB NOT NULL)");
        database.commit();
    }

    @Override
    public byte @Nullable [] open() throws IOException {
        try (Statement query = database.createStatement();
                ResultSet row = query.executeQuery("SELECT token FROM position")) {
            return row.next() ? row.getBytes(1) : null;
        } catch (SQLException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void checkpoint(byte[] token) throws IOException {
        update("REPLACE INTO position VALUES (0, ?)", token);
        try {
            database.commit();
        } catch (SQLException e) {
            throw new IOException(e);
        }
    }

    @Override
    public Receipt apply(long offset, long timeMs, Change change) {
        int before = left(change.item());
        int left = before + change.quantity();
        if (left < 0) {
            return new Receipt(false, before);
        }
        update("REPLACE INTO stock VALUES (?, ?)", change.item(), left);
        return new Receipt(true, left);
    }

    /** Call it inside {@link Replicated#read}. */
    int left(String item) {
        try (PreparedStatement query = database.prepareStatement("SELECT quantity FROM stock WHERE item = ?")) {
            query.setString(1, item);
            try (ResultSet row = query.executeQuery()) {
                return row.next() ? row.getInt(1) : 0;
            }
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A failure of the database must stop the host, because a result that reports it would differ between hosts. */
    private void update(String sql, Object... values) {
        try (PreparedStatement statement = database.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            statement.executeUpdate();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public Snapshot snapshot() {
        try {
            return new View(DriverManager.getConnection(url));
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void restore(InputStream in) throws IOException {
        update("DELETE FROM stock");
        try (JsonParser json = JSON.createParser(in)) {
            if (json.nextToken() == null) {
                throw new IOException("the snapshot is empty");
            }
            for (String item = json.nextFieldName(); item != null; item = json.nextFieldName()) {
                update("INSERT INTO stock VALUES (?, ?)", item, json.nextIntValue(0));
            }
        }
    }

    @Override
    public void close() throws SQLException {
        database.rollback();
        database.close();
    }

    /** A query on a connection of its own, which sees the checkpoint that precedes every snapshot. */
    private static final class View implements Snapshot {
        private final Connection reader;
        private final ResultSet rows;

        View(Connection reader) throws SQLException {
            this.reader = reader;
            try {
                reader.setAutoCommit(false);
                rows = reader.createStatement().executeQuery("SELECT item, quantity FROM stock");
            } catch (SQLException e) {
                reader.close();
                throw e;
            }
        }

        @Override
        public void writeTo(OutputStream out) throws IOException {
            try (JsonGenerator json = JSON.createGenerator(out)) {
                json.writeStartObject();
                while (rows.next()) {
                    json.writeNumberField(rows.getString(1), rows.getInt(2));
                }
                json.writeEndObject();
            } catch (SQLException e) {
                throw new IOException(e);
            }
        }

        @Override
        public void close() {
            try {
                reader.close();
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
