package io.tidemark.pipeline.connection;

import io.tidemark.transport.Connection;
import io.tidemark.transport.Transport;
import io.tidemark.wire.PartitionLanes;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Passes connections between a broker's lanes. Lane 0 accepts every connection and hands it to the lane named in its
 * Hello. Each lane registers its own endpoint; any thread can look one up.
 */
public final class ConnectionHandoff {
    private final AtomicReferenceArray<@Nullable Endpoint> endpoints;
    private volatile boolean isEmbeddedOnly;
    private volatile BooleanSupplier isPortUnwanted = () -> false;

    /** A running lane. The acceptor is called on that lane's thread. */
    public record Endpoint(Transport transport, Function<Connection, InboundConnection> acceptor) {}

    public ConnectionHandoff(int lanes) {
        if (lanes < 1 || lanes > PartitionLanes.LANES_MAX) {
            throw new IllegalArgumentException(
                    "a broker has 1 to " + PartitionLanes.LANES_MAX + " lanes: lanes=" + lanes);
        }
        endpoints = new AtomicReferenceArray<>(lanes);
    }

    public int lanes() {
        return endpoints.length();
    }

    /** Returns whether the lanes reject the clients that connect through the network. */
    public boolean isEmbeddedOnly() {
        return isEmbeddedOnly;
    }

    public void embeddedOnly(boolean value) {
        isEmbeddedOnly = value;
    }

    /** Returns whether the lanes reject every peer that connects through the network, also a broker. */
    public boolean isPortUnwanted() {
        return isPortUnwanted.getAsBoolean();
    }

    /** The condition must be thread-safe, and must not block. */
    public void portUnwantedWhile(BooleanSupplier condition) {
        isPortUnwanted = condition;
    }

    public void open(int lane, Endpoint endpoint) {
        endpoints.set(lane, endpoint);
    }

    public void close(int lane) {
        endpoints.set(lane, null);
    }

    /** Returns null if the lane does not exist or is not running. */
    public @Nullable Endpoint endpoint(int lane) {
        return lane >= 0 && lane < endpoints.length() ? endpoints.get(lane) : null;
    }
}
