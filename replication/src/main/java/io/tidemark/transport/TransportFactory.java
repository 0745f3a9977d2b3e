package io.tidemark.transport;

/** Opens transports, so that agents do not depend on an implementation. */
@FunctionalInterface
public interface TransportFactory {
    /** Opens a transport for the calling thread, which becomes its owner. Agents call this in {@code onStart}. */
    Transport open(String name);
}
