package io.tidemark.coordination.etcd;

/**
 * A request in flight. Thread-safe.
 *
 * <p>To determine whether it can take effect, call {@link #cancel} before {@link #maybeSent}. In the opposite order it
 * could be sent between the two calls.
 */
interface EtcdRequest {
    /** Stops waiting for the reply, and prevents an unsent request from being sent. */
    void cancel();

    /** {@return whether the request was handed to a connection} */
    boolean maybeSent();
}
