package io.tidemark.broker;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A host that fills its heap. It prints its broker's addresses, and then obeys its input: each byte makes it fill the
 * heap for a while, and the end makes it close the broker.
 */
final class FullHeapMain {
    private static final long FULL_NS = TimeUnit.MILLISECONDS.toNanos(Long.getLong("tidemark.heap.ms", 1000));

    private static volatile Object @Nullable [] ballast;

    private FullHeapMain() {}

    public static void main(String[] arguments) throws IOException {
        BrokerConfig config = SingleBroker.config(Path.of(arguments[0]))
                .httpListen("127.0.0.1:0")
                .build();
        try (Broker broker = Broker.start(config)) {
            System.out.println(
                    "ready " + broker.address() + " " + broker.httpAddress().orElseThrow());
            while (System.in.read() >= 0) {
                fillHeap();
                System.out.println("freed");
            }
        }
        System.out.println("closed");
    }

    private static void fillHeap() {
        LockSupport.parkNanos(1);
        long endNs = System.nanoTime();
        for (int length = 1 << 16; length > 0; length /= 8) {
            take(length);
            endNs = System.nanoTime() + FULL_NS;
        }
        while (System.nanoTime() - endNs < 0) {
            take(1);
            LockSupport.parkNanos(20_000_000);
        }
        ballast = null;
    }

    private static void take(int length) {
        try {
            while (true) {
                Object[] next = new Object[length];
                next[0] = ballast;
                ballast = next;
            }
        } catch (OutOfMemoryError full) {
            // As intended.
        }
    }
}
