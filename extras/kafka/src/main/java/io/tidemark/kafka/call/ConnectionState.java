package io.tidemark.kafka.call;

import io.tidemark.transport.ReplyMemory;

/** What the calls of one connection share. Listener thread only. */
public interface ConnectionState {
    SaslLogin login();

    /** Creates the session on first use. The client must be authenticated. */
    ClientSession session();

    ConnectionAge age();

    /** Returns whether the client has named librdkafka, or a library that wraps it, in ApiVersions. */
    boolean isLibrdkafka();

    /** Returns whether the client has named itself as Kafka's Java client in ApiVersions. */
    boolean isJavaClient();

    /** Returns the account for long polls and unread replies. */
    ReplyMemory.Account replyMemory();

    /** Counts heap that a call has taken, or has freed if the number is negative. */
    void onRetained(long bytes);
}
