package io.tidemark.broker.internal;

/** Creates the Kafka listener. Found with {@link java.util.ServiceLoader}. */
public interface ProtocolListenerProvider {
    ProtocolListener create(ProtocolListener.Context context);
}
