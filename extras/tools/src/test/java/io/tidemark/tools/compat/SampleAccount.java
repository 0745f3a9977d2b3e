package io.tidemark.tools.compat;

import io.tidemark.broker.Broker;
import io.tidemark.coordination.Await;
import io.tidemark.statemachine.Codec;
import io.tidemark.statemachine.PersistentStateMachine;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.Snapshot;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code digests.zip}: A state machine that adds up deposits, and doubles them from logic version 1 on. Its log has
 * digests of its results, an upgrade and a snapshot after that upgrade. The sample also has a host's state on disk. The
 * host's thread writes the fields.
 */
public final class SampleAccount implements PersistentStateMachine<String, String> {
    /** The file of a host that stopped before the last two deposits. */
    static final String DATABASE = "account.db";

    /** Deposits 1 and 2 count once, and 3 to 7 twice. */
    static final long BALANCE = 53;

    private final Path database;
    private final String currency;
    private final List<String> applied = new ArrayList<>();
    private long balance;
    private int factor = 1;

    /** The recorded results are in euros. */
    public SampleAccount(Path database) {
        this(database, "\u20ac");
    }

    SampleAccount(Path database, String currency) {
        this.database = database;
        this.currency = currency;
    }

    static void write(Path directory, Path scratch) {
        try (Broker broker = SampleBroker.start(directory)) {
            try (Replicated<String, String> host = new SampleAccount(directory.resolve(DATABASE)).start(broker)) {
                deposit(host, "1", "2");
                Await.done(host.upgrade(1));
                deposit(host, "3");
                Await.value(host.snapshot());
                deposit(host, "4", "0", "5");
            }
            try (Replicated<String, String> host = new SampleAccount(scratch.resolve(DATABASE)).start(broker)) {
                deposit(host, "6", "7");
            }
        }
    }

    private static void deposit(Replicated<String, String> host, String... amounts) {
        List.of(amounts).forEach(amount -> Await.done(host.submit(amount)));
    }

    public Replicated<String, String> start(Broker broker) {
        return Replicated.builder("account", broker).start(this, Codec.utf8(), Codec.utf8());
    }

    long balance() {
        return balance;
    }

    /** Returns the commands that this instance has applied. */
    List<String> applied() {
        return List.copyOf(applied);
    }

    @Override
    public int logicVersion() {
        return 1;
    }

    @Override
    public void onLogicVersion(int version) {
        factor = version + 1;
    }

    /** An empty deposit has no result, because the digest has a separate rule for null. */
    @Override
    public @Nullable String apply(long offset, long timeMs, String amount) {
        applied.add(amount);
        balance += factor * Long.parseLong(amount);
        return amount.equals("0") ? null : balance + " " + currency;
    }

    @Override
    public Snapshot snapshot() {
        long copy = balance;
        return out -> new DataOutputStream(out).writeLong(copy);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        balance = new DataInputStream(in).readLong();
    }

    @Override
    public byte @Nullable [] open() throws IOException {
        if (!Files.exists(database)) {
            return null;
        }
        List<String> lines = Files.readAllLines(database);
        balance = Long.parseLong(lines.get(0));
        return HexFormat.of().parseHex(lines.get(1));
    }

    @Override
    public void checkpoint(byte[] token) throws IOException {
        Files.write(database, List.of(Long.toString(balance), HexFormat.of().formatHex(token)));
    }
}
