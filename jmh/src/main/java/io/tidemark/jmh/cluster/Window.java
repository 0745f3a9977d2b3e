package io.tidemark.jmh.cluster;

import java.util.concurrent.Semaphore;

/** Limits the commands that one thread has in flight. */
final class Window {
    static final int SIZE = 16_384;

    private final Semaphore free = new Semaphore(SIZE);

    void enter() throws InterruptedException {
        if (!free.tryAcquire()) {
            // Waiting for several slots avoids one wake-up per command.
            free.acquire(SIZE / 16);
            free.release(SIZE / 16 - 1);
        }
    }

    void leave() {
        free.release();
    }

    void awaitEmpty() throws InterruptedException {
        free.acquire(SIZE);
        free.release(SIZE);
    }
}
