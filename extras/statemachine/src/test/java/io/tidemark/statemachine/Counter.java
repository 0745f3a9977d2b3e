package io.tidemark.statemachine;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicInteger;

/** Adds each command to a sum, and returns the sum. */
class Counter implements StateMachine<Long, Long> {
    static final Codec<Long> LONGS = Codec.of(
            value -> Codec.utf8().encode(value.toString()),
            bytes -> Long.valueOf(Codec.utf8().decode(bytes)));

    final AtomicInteger applied = new AtomicInteger();
    final AtomicInteger restores = new AtomicInteger();
    private long sum;

    Replicated<Long, Long> start(Replicated.Builder builder) {
        return builder.start(this, LONGS, LONGS);
    }

    void set(long value) {
        sum = value;
    }

    long sum() {
        return sum;
    }

    @Override
    public Long apply(long offset, long timeMs, Long command) {
        applied.incrementAndGet();
        sum += command;
        return sum;
    }

    @Override
    public Snapshot snapshot() {
        final long fixed = sum;
        return out -> new DataOutputStream(out).writeLong(fixed);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        restores.incrementAndGet();
        sum = new DataInputStream(in).readLong();
    }
}
