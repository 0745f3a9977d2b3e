package io.tidemark.coordination.zk;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.spi.LibraryClasses;
import io.tidemark.coordination.spi.TlsMaterial;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.apache.zookeeper.common.X509Util;
import org.jspecify.annotations.Nullable;

/** A client's credentials, TLS settings and ACLs. Secrets and files are reread for each connection. Immutable. */
final class ZkSecurity {
    private static final String DIGEST = "digest";

    private final Optional<Credentials> credentials;
    private final Optional<TlsConfig> tls;
    private final ZkAcl acl;

    ZkSecurity(CoordinationConfig config) {
        this.credentials = config.credentials();
        this.tls = config.tls();
        this.acl = new ZkAcl(credentials.isPresent());
    }

    ZkAcl acl() {
        return acl;
    }

    ZkClientSettings settings() {
        LibraryClasses.initialize(X509Util.class);
        return new ZkClientSettings(tls);
    }

    Optional<TlsMaterial> material() {
        return tls.map(TlsMaterial::read);
    }

    /** Returns {@code user:password} for the digest scheme, or null if that scheme is not used. */
    byte @Nullable [] digest() {
        if (credentials.isEmpty() || credentials.get().method() != Credentials.Method.PASSWORD) {
            return null;
        }
        Credentials given = credentials.get();
        return (given.user() + ":" + given.password().reveal()).getBytes(StandardCharsets.UTF_8);
    }

    /** Adds the digest credentials to a client before it connects. */
    void addAuthInfo(RevisionClient client, byte @Nullable [] digest) {
        if (digest != null) {
            client.addAuthInfo(DIGEST, digest);
        }
    }

    Optional<Credentials> sasl() {
        return credentials.filter(given -> given.method() == Credentials.Method.SASL);
    }
}
