/** Brokers and clients. The only API type in {@code io.tidemark.wire} is {@code ErrorCode}. */
module tidemark.replication {
    requires transitive io.tidemark.coordination;
    requires transitive io.tidemark.log;
    requires com.fasterxml.jackson.core;
    requires com.lmax.disruptor;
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
}
