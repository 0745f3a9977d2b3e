package io.tidemark.metrics.internal;

import java.util.concurrent.atomic.AtomicLong;

/** A number that one thread at a time changes and any thread reads. A change needs no atomic instruction. */
public final class Counter {
    private final AtomicLong value = new AtomicLong();

    public void add(long amount) {
        value.setRelease(value.getPlain() + amount);
    }

    public long get() {
        return value.get();
    }
}
