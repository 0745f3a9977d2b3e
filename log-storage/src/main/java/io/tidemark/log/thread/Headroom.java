package io.tidemark.log.thread;

import java.lang.ref.Reference;

/** Checks for stack and heap before a step on an application's thread that must not stop halfway. */
public final class Headroom {
    /** About 10 KiB once compiled, and three times that before. A thread with the smallest stack has more. */
    private static final int FRAMES = 128;

    private static final int HEAP_BYTES = 64 * 1024;
    /** About five seconds. */
    private static final int PAUSES_MAX = 250;

    private Headroom() {}

    /** Throws {@link StackOverflowError} now if the stack is nearly full. Takes about a microsecond. */
    public static void requireStack() {
        final long unused = descend(FRAMES, 1, 2, 3, 4, 5);
    }

    /** Each frame has to keep its values across the call, so that the compiler cannot shrink it. */
    private static long descend(int depth, long a, long b, long c, long d, long e) {
        if (depth == 0) {
            return a;
        }
        final long f = a * b + depth;
        final long g = c * d + depth;
        final long h = e * a + depth;
        final long below = descend(depth - 1, f, g, h, b, c);
        return (((((((below ^ a) + b) ^ c) + d) ^ e) + f) ^ g) + h;
    }

    /** Returns whether the heap has room for a little work. */
    @SuppressWarnings("ReachabilityFenceUsage") // It only keeps the compiler from removing the allocation.
    public static boolean hasHeap() {
        try {
            Reference.reachabilityFence(new byte[HEAP_BYTES]);
            return true;
        } catch (final OutOfMemoryError e) {
            return false;
        }
    }

    /** Waits for a few seconds at most while the heap is full. */
    public static void awaitHeap() {
        for (int i = 0; i < PAUSES_MAX && !hasHeap(); i++) {
            Runner.pause();
        }
    }
}
