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
    private long value;
    /** Depends on the order and the arguments of all commands. */
    private long digest;

    MachineCounter(MachineRules rules) {
        this.rules = rules;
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
        value++;
        digest = ((digest * 31 + offset) * 31 + timeMs) * 31 + number;
        rules.onApplied(number, offset, value);
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    @Override
    public Snapshot snapshot() {
        byte[] bytes = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(value)
                .putLong(digest)
                .array();
        return out -> out.write(bytes);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        DataInputStream data = new DataInputStream(in);
        value = data.readLong();
        digest = data.readLong();
    }
}
