package io.tidemark.security;

/** Whether a broker asks for a certificate on the TLS connections that it accepts. */
public enum ClientAuth {
    /** The broker does not ask. */
    NONE,
    /** A peer may connect without a certificate. One that it presents must be valid. */
    REQUESTED,
    /** A peer must present a valid certificate. */
    REQUIRED
}
