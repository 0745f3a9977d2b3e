package io.tidemark.coordination.etcd;

import io.etcd.jetcd.api.AuthenticateRequest;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.internal.TlsCache;
import io.tidemark.coordination.internal.TlsMaterial;
import java.util.Optional;
import javax.net.ssl.SSLException;

/** Checks the TLS files at each connection attempt, to pick up renewed certificates. Thread-safe. */
final class EtcdTls {
    private final Optional<TlsCache> files;

    EtcdTls(Optional<TlsConfig> config) {
        files = config.map(TlsCache::new);
    }

    static AuthenticateRequest authentication(Credentials credentials) {
        return AuthenticateRequest.newBuilder()
                .setName(credentials.user())
                .setPassword(credentials.password().reveal())
                .build();
    }

    /** Returns the TLS context, or empty for plaintext. */
    Optional<SslContext> context() {
        if (files.isEmpty()) {
            return Optional.empty();
        }
        TlsMaterial material = files.get().get();
        try {
            SslContextBuilder builder = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                    .trustManager(material.trustManager());
            material.keyManagers().ifPresent(builder::keyManager);
            return Optional.of(builder.build());
        } catch (SSLException unusable) {
            throw new CoordinationException(
                    "cannot initialize TLS for etcd; check the JDK's security settings", unusable);
        }
    }
}
