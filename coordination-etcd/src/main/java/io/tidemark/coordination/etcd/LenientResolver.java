package io.tidemark.coordination.etcd;

import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a host name that gRPC rejects because {@link URI} does, such as {@code app_etcd_1}. One lookup is enough,
 * since a channel is discarded at its first failure.
 */
final class LenientResolver extends NameResolver.Factory {
    private final EtcdAddress.Member member;

    LenientResolver(EtcdAddress.Member member) {
        this.member = member;
    }

    @Override
    public String getDefaultScheme() {
        return "etcd";
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
        return new NameResolver() {
            private @Nullable Listener2 listener;

            @Override
            public String getServiceAuthority() {
                return member.host();
            }

            @Override
            public void start(Listener2 started) {
                listener = started;
                refresh();
            }

            /** Called after a connection fails, when the name may have a new address. */
            @Override
            public void refresh() {
                Listener2 current = Objects.requireNonNull(listener);
                Objects.requireNonNull(args.getOffloadExecutor()).execute(() -> resolve(current));
            }

            @Override
            public void shutdown() {
                // A lookup cannot be interrupted, and gRPC ignores a late result.
            }
        };
    }

    private void resolve(NameResolver.Listener listener) {
        try {
            List<EquivalentAddressGroup> addresses = new ArrayList<>();
            for (InetAddress address : InetAddress.getAllByName(member.host())) {
                addresses.add(new EquivalentAddressGroup(new InetSocketAddress(address, member.port())));
            }
            listener.onAddresses(addresses, Attributes.EMPTY);
        } catch (UnknownHostException unknown) {
            listener.onError(Status.UNAVAILABLE.withCause(unknown));
        }
    }
}
