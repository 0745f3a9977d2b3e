package io.tidemark.log.tail;

/**
 * Makes the JVM throw the error of an earlier fault in mapped memory here instead of in the application's code. It does
 * so when a thread returns from its runtime, which allocates every array of arrays whose length is not a constant.
 */
final class PendingFault {
    /** Stays 0. It keeps the compiler from removing the allocation. */
    private int length;

    void raise() {
        length = new byte[length][0].length;
    }
}
