package io.tidemark.coordination;

import io.tidemark.coordination.fixture.Ports;

/** Ports of the loopback address for servers that tests start. No two processes get the same port. Any thread. */
public final class FreePorts {
    private FreePorts() {}

    /** {@return a port on which nothing listens} */
    public static int next() {
        return Ports.findFree();
    }

    /** {@return the first of several consecutive ports, each as {@link #next} gives it} */
    public static int range(int count) {
        return Ports.findFree(Math.max(1, count));
    }
}
