package io.tidemark.transport;

/**
 * The limits on accepted connections, shared by all transports of a broker.
 *
 * @param brokerMemory for requests from other brokers, which therefore never wait for clients
 * @param replyMemory for clients only
 */
public record InboundLimits(
        ConnectionQuota clients,
        RequestMemory clientMemory,
        RequestMemory brokerMemory,
        ReplyMemory replyMemory,
        Timeouts timeouts,
        ConnectionProblem.Listener problems) {
    /**
     * The deadlines of a connection.
     *
     * @param transferNs for receiving one request or writing one part of a reply
     * @param idleNs for a client without traffic or pending requests
     */
    public record Timeouts(long handshakeNs, long transferNs, long idleNs) {}
}
