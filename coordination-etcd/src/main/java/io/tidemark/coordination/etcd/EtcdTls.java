package io.tidemark.coordination.etcd;

import io.etcd.jetcd.api.AuthenticateRequest;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.spi.TlsMaterial;
import java.util.Optional;
import javax.net.ssl.SSLException;

/** Loads the TLS files for each connection attempt, to pick up renewed certificates. Immutable. */
final class EtcdTls {
    private final Optional<TlsConfig> config;

    EtcdTls(Optional<TlsConfig> config) {
        this.config = config;
    }

    static AuthenticateRequest authentication(Credentials credentials) {
        return AuthenticateRequest.newBuilder()
                .setName(credentials.user())
                .setPassword(credentials.password().reveal())
                .build();
    }

    /** Returns the TLS context, or empty for plaintext. */
    Optional<SslContext> context() {
        if (config.isEmpty()) {
            return Optional.empty();
        }
        TlsMaterial material = TlsMaterial.read(config.get());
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
