package io.tidemark.tools.cli;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options for connecting to a cluster. */
public final class ClusterOptions {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

    @ArgGroup(exclusive = true, multiplicity = "1")
    private Target target = new Target();

    @Mixin
    private SecurityOptions security = new SecurityOptions();

    private static final class Target {
        @Option(
                names = "--brokers",
                paramLabel = "HOST:PORT[,HOST:PORT]",
                description = "Bootstrap brokers; at least one must be reachable.")
        private @Nullable String brokers;

        @Option(
                names = "--coordination",
                paramLabel = "URI",
                description = "The coordination service of the cluster, such as zk://HOST:PORT/PATH or"
                        + " etcd://HOST:PORT/PATH.")
        private @Nullable String coordination;
    }

    public ClusterOptions() {}

    /** Returns a connected client, which the caller must close. */
    public Client connect() {
        return connect(ClientConfig.builder());
    }

    /** Like {@link #connect()}, with further settings. */
    public Client connect(ClientConfig.Builder config) {
        String found = target.brokers != null ? target.brokers : target.coordination;
        return Client.connect(
                found == null ? "" : found,
                config.connectTimeout(CONNECT_TIMEOUT)
                        .coordinationSecurity(security.security())
                        .build());
    }
}
