package io.tidemark.transport;

/** Why a broker closed or rejected a connection. */
public enum ConnectionProblem {
    ACCEPT_FAILED("cannot accept connections; check the limit on open files"),
    TOO_MANY_CLIENTS("rejected a client connection; close clients, or raise max.connections or max.connections.per.ip"),
    TOO_MANY_HANDSHAKES("closed the oldest connection without a handshake to make room for a new one"),
    HANDSHAKE_TIMEOUT("closed a connection without a handshake after socket.connection.setup.timeout.ms"),
    WRONG_PROTOCOL("closed a connection that does not use the Tidemark protocol"),
    OLD_PEER("closed a connection, because the other side is too old"),
    TLS_REQUIRED("rejected a plaintext connection, because this broker requires TLS"),
    TLS_NOT_ENABLED("rejected a TLS connection, because this broker has no ssl.keystore.location"),
    INBOUND_TLS_FAILED("TLS failed on an accepted connection"),
    OUTBOUND_TLS_FAILED("TLS failed on a connection to another broker"),
    LOGIN_FAILED("closed a connection after a failed login"),
    NO_SHA_512_KEYS("a user has no SCRAM-SHA-512 keys; set its password again with 'tidemark user add'"),
    TOO_MANY_LOGINS("closed a connection, because too many PLAIN logins wait for their password check"),
    NOT_AUTHENTICATED("rejected a connection without a login or a client certificate"),
    OUTBOUND_LOGIN_FAILED(
            "cannot log in to another broker; check sasl.username, its password and the credentials files"),
    MALFORMED_REQUEST("closed a connection after a malformed request"),
    UNSUPPORTED_KAFKA_REQUEST(
            "closed a connection after an unsupported Kafka request; see docs/guide/kafka-clients.md"),
    AUTO_CREATION_FAILED("cannot create a topic that a Kafka client uses"),
    NO_KAFKA_PORT("Kafka clients cannot reach a partition leader; set kafka.port on every broker"),
    READER_AWAITS_MIN_ISR("a Kafka consumer waits, because a leader with fewer replicas than min ISR cannot confirm its"
            + " position; start the missing brokers, or lower the topic's min ISR if they are lost"),
    REQUEST_FAILED("closed a connection after an unexpected error"),
    MEMORY_EXCEEDED("closed the connection with the largest pending replies; consider raising memory.bytes"),
    OUT_OF_MEMORY("closed a connection after a failed allocation; lower memory.bytes, or give the JVM more memory"),
    TOO_MANY_FORWARDED("closed a connection, because too many administrative requests wait"),
    REQUEST_TIMEOUT("closed a connection that did not finish sending a request"),
    MEMORY_TIMEOUT("closed a connection that waited too long for memory; consider raising queued.max.request.bytes"),
    REPLY_TIMEOUT("closed a connection that did not read a reply within socket.transfer.timeout.ms");

    /** Receives problems on the threads of all transports. */
    @FunctionalInterface
    public interface Listener {
        void onProblem(ConnectionProblem problem, String details);
    }

    private final String text;

    ConnectionProblem(String text) {
        this.text = text;
    }

    public String text() {
        return text;
    }
}
