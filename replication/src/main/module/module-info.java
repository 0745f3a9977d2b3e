/** Brokers and clients. The only API type in {@code io.tidemark.wire} is {@code ErrorCode}. */
module tidemark.replication {
    requires transitive io.tidemark.coordination;
    requires transitive io.tidemark.log;
    requires com.fasterxml.jackson.core;
    requires com.lmax.disruptor;
    requires java.management;
    requires org.slf4j;

    // For the relocated Netty.
    requires java.logging;
    requires jdk.unsupported;
    requires static jdk.jfr;

    exports io.tidemark.broker;
    exports io.tidemark.client;
    exports io.tidemark.metrics;
    exports io.tidemark.migration;
    exports io.tidemark.security;
    exports io.tidemark.wire;

    // For the Kafka listener.
    exports io.tidemark.broker.internal to io.tidemark.kafka;
    exports io.tidemark.conductor to io.tidemark.kafka;
    exports io.tidemark.controller to io.tidemark.kafka;
    exports io.tidemark.fetch to io.tidemark.kafka;
    exports io.tidemark.partition to io.tidemark.kafka;
    exports io.tidemark.pipeline.context to io.tidemark.kafka;
    exports io.tidemark.security.internal to io.tidemark.kafka;
    exports io.tidemark.transport to io.tidemark.kafka;
    exports io.tidemark.transport.local to io.tidemark.kafka;
    exports io.tidemark.wire.sbe to io.tidemark.kafka;

    // For the Kafka listener and the Spring Boot starter.
    exports io.tidemark.coordinator.group to io.tidemark.kafka;
    exports io.tidemark.metadata.image to io.tidemark.kafka, io.tidemark.spring;
    exports io.tidemark.text to io.tidemark.kafka, io.tidemark.spring, io.tidemark.backup;

    // For the Spring Boot starter.
    exports io.tidemark.client.internal to io.tidemark.spring;
    exports io.tidemark.client.internal.producer to io.tidemark.spring;

    // For the backup.
    exports io.tidemark.client.internal.admin to io.tidemark.backup;
    exports io.tidemark.client.internal.agent to io.tidemark.backup;
    exports io.tidemark.client.internal.consumer to io.tidemark.backup;
    exports io.tidemark.client.internal.listener to io.tidemark.backup;

    uses io.tidemark.broker.internal.ProtocolListenerProvider;
}
