package io.tidemark.broker;

import io.tidemark.conductor.FirstFailure;
import java.util.function.BiConsumer;

/**
 * How an error on one of its threads fails a broker.
 *
 * @param reason names the thread's work
 * @param handler notifies the listeners and the conductor; may allocate, and can be repeated
 */
record AgentErrors(FirstFailure failure, String reason, BiConsumer<String, Throwable> handler) {
    /** Needs no memory. This alone changes the state, and makes the conductor deregister. */
    void record(Throwable thrown) {
        failure.record(reason, thrown);
    }

    void handle(Throwable thrown) {
        handler.accept(reason, thrown);
    }
}
