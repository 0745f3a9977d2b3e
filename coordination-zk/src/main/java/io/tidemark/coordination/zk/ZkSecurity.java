package io.tidemark.coordination.zk;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.internal.TlsCache;
import io.tidemark.coordination.internal.TlsMaterial;
import io.tidemark.coordination.internal.support.LibraryClasses;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.zookeeper.common.X509Util;
import org.jspecify.annotations.Nullable;

/** A client's credentials, TLS settings and ACLs. Secrets and files are checked for each connection. Thread-safe. */
final class ZkSecurity {
    private static final String DIGEST = "digest";

    private final Optional<Credentials> credentials;
    private final Optional<TlsConfig> tls;
    private final Optional<TlsCache> tlsFiles;
    private final ZkAcl acl;

    ZkSecurity(CoordinationConfig config) {
        this.credentials = config.credentials();
        this.tls = config.tls();
        this.tlsFiles = tls.map(TlsCache::new);
        this.acl = new ZkAcl(credentials.isPresent());
    }

    ZkAcl acl() {
        return acl;
    }

    ZkClientSettings settings() {
        LibraryClasses.initialize(X509Util.class);
        return new ZkClientSettings(tls);
    }

    /** Throws if a TLS file cannot be read, which ZooKeeper's client would only log. */
    void checkFiles() {
        tlsFiles.ifPresent(TlsCache::get);
    }

    /** Returns the reader of the TLS files, or empty for plaintext. */
    Optional<Supplier<TlsMaterial>> material() {
        return tlsFiles.map(files -> files::get);
    }

    /** Returns {@code user:password} for the digest scheme, or null if that scheme is not used. */
    byte @Nullable [] digest() {
        if (credentials.isEmpty() || credentials.get().method() != Credentials.Method.PASSWORD) {
            return null;
        }
        Credentials given = credentials.get();
        return (given.user() + ":" + given.password().reveal()).getBytes(StandardCharsets.UTF_8);
    }

    /** Returns whether the password has changed. One that cannot be read counts as unchanged. */
    boolean hasOtherDigestThan(byte @Nullable [] used) {
        try {
            return !Arrays.equals(used, digest());
        } catch (CoordinationException unreadable) {
            return false;
        }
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
