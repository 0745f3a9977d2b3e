package io.tidemark.sim;

import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/** The simulated application. Every command is a numbered increment that returns the new value. */
final class MachineCounter implements StateMachine<byte[], byte[]> {
    private final MachineRules rules;
    private final int supportedVersion;

    /** Whether the logic differs from that of other hosts without an upgrade. */
    boolean deviates;

    boolean breaksSnapshot;
    boolean emptiesSnapshot;

    private int version;
    private long value;
    /** Depends on the order and the arguments of all commands. */
    private long digest;

    MachineCounter(MachineRules rules, int supportedVersion) {
        this.rules = rules;
        this.supportedVersion = supportedVersion;
    }

    @Override
    public int logicVersion() {
        return supportedVersion;
    }

    @Override
    public void onLogicVersion(int selected) {
        version = selected;
    }

    static byte[] command(MachineRules.Increment increment) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(increment.number).array();
    }

    long value() {
        return value;
    }

    long hash() {
        return digest * 31 + value;
    }

    @Override
    public byte[] apply(long offset, long timeMs, byte[] command) {
        int number = ByteBuffer.wrap(command).getInt();
        int logic = deviates ? -1 : version;
        value++;
        digest = (((digest * 31 + offset) * 31 + timeMs) * 31 + number) * 31 + logic;
        rules.onApplied(number, offset, timeMs, value);
        return ByteBuffer.allocate(Long.BYTES + 1)
                .putLong(value)
                .put((byte) logic)
                .array();
    }

    @Override
    public Snapshot snapshot() {
        byte[] bytes = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(value)
                .putLong(digest)
                .array();
        int length = emptiesSnapshot ? 0 : breaksSnapshot ? Long.BYTES : bytes.length;
        return out -> out.write(bytes, 0, length);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        DataInputStream data = new DataInputStream(in);
        value = data.readLong();
        digest = data.readLong();
    }
}
