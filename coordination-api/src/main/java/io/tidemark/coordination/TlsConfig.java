package io.tidemark.coordination;

import java.util.Objects;
import java.util.Optional;

/**
 * TLS settings for connections to a coordination service. Immutable.
 *
 * @param trust the trusted certificates; empty for the JDK's trust store
 * @param key the client's private key and certificate for mutual TLS; empty for none
 * @param verifyHostname whether the server certificate must match the host name; disable only in tests
 */
public record TlsConfig(Optional<TlsStore> trust, Optional<TlsStore> key, boolean verifyHostname) {
    /** Checks that no component is null. */
    public TlsConfig {
        Objects.requireNonNull(trust, "trust");
        Objects.requireNonNull(key, "key");
    }

    /** Returns settings that use the JDK's trust store. */
    public static TlsConfig ofJdkTrust() {
        return new TlsConfig(Optional.empty(), Optional.empty(), true);
    }

    /** Returns settings that trust the given certificates. */
    public static TlsConfig ofTrust(TlsStore trust) {
        return new TlsConfig(Optional.of(trust), Optional.empty(), true);
    }

    /** Returns a copy that authenticates the client with the given private key and certificate chain. */
    public TlsConfig withKey(TlsStore own) {
        return new TlsConfig(trust, Optional.of(own), verifyHostname);
    }

    /** Returns a copy with host name verification disabled. */
    public TlsConfig withoutHostnameCheck() {
        return new TlsConfig(trust, key, false);
    }
}
