package io.tidemark.security;

/** How a client or a broker protects the connections that it opens. The names are Kafka's. */
public enum SecurityProtocol {
    /** No encryption and no authentication. */
    PLAINTEXT,
    /** TLS, with a client certificate if a key store is configured and the broker asks for one. */
    SSL,
    /** Password login without encryption. */
    SASL_PLAINTEXT,
    /** Password login over TLS. */
    SASL_SSL;

    /** Returns whether connections are encrypted. */
    public boolean usesTls() {
        return this == SSL || this == SASL_SSL;
    }

    /** Returns whether connections log in with a password. */
    public boolean usesSasl() {
        return this == SASL_PLAINTEXT || this == SASL_SSL;
    }
}
