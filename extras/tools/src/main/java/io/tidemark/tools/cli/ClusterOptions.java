package io.tidemark.tools.cli;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.text.ConfigKeys;
import io.tidemark.tools.system.CommandFailure;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Options for connecting to a cluster. */
public final class ClusterOptions {
    private static final String VARIABLE = "TIDEMARK_BROKERS";
    private static final String DEFAULT_BROKERS = "localhost:9092";
    private static final List<String> ADDRESS_KEYS =
            List.of("bootstrap.servers", "metadata.broker.list", "broker.list", "zookeeper.connect");

    /** Every source of the address can hold either kind. A broker's address may start with Kafka's protocol. */
    private static final Pattern COORDINATION_URI =
            Pattern.compile("local:|(?i)(?!\\s*(SASL_)?(PLAINTEXT|SSL)://)[^,]*://");

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    @ArgGroup(exclusive = true, multiplicity = "0..1")
    private Target target = new Target();

    @Mixin
    private SecurityOptions security = new SecurityOptions();

    @Option(
            names = "--command-config",
            paramLabel = "FILE",
            description = "A properties file with client settings, such as TLS and the login for the brokers.")
    private @Nullable Path commandConfig;

    private @Nullable Properties loaded;

    private static final class Target {
        @Option(
                names = "--brokers",
                paramLabel = "HOST:PORT[,HOST:PORT]",
                description = "Bootstrap brokers; at least one must be reachable (default: the environment variable "
                        + VARIABLE + ", bootstrap.servers in --command-config, or " + DEFAULT_BROKERS
                        + "; alias: --bootstrap-server).")
        private @Nullable String brokers;

        @Option(
                names = "--coordination",
                paramLabel = "URI",
                description = "The coordination service of the cluster, such as zk://HOST:PORT/PATH,"
                        + " etcd://HOST:PORT/PATH or postgresql://HOST/DATABASE/CLUSTER.")
        private @Nullable String coordination;
    }

    public ClusterOptions() {}

    /** Returns a connected client, which the caller must close. */
    public Client connect() {
        return connect(properties());
    }

    /** Like {@link #connect()}, with the request timeout to use unless the configuration file has one. */
    public Client connect(Duration requestTimeout) {
        Properties settings = properties();
        settings.putIfAbsent("request.timeout.ms", Long.toString(requestTimeout.toMillis()));
        return connect(settings);
    }

    private Client connect(Properties settings) {
        Map<String, String> file = ConfigKeys.read(settings);
        security.settings().forEach((name, value) -> settings.setProperty("coordination." + name, value));
        Subcommand.Root root =
                (Subcommand.Root) Objects.requireNonNull(command).root().userObject();
        ClientConfig config = ClientConfig.from(settings);
        String given = target.brokers != null ? target.brokers : target.coordination;
        Fallback fallback = given == null ? fallback(root.environment(), settings) : null;
        String address = fallback == null ? Objects.requireNonNull(given) : fallback.address();
        UnusedSecurity unused = new UnusedSecurity(root.terminal().err());
        if (!COORDINATION_URI.matcher(address).lookingAt()) {
            unused.checkWithoutCoordination(security.given(), file, config.security());
        }
        unused.checkClient(file, config.security(), root.environment());
        if (fallback == null) {
            return Client.connect(address, config);
        }
        try {
            return Client.connect(address, config);
        } catch (TidemarkException | IllegalArgumentException failed) {
            throw new CommandFailure(failed.getMessage() + " (" + fallback.origin() + ")", failed);
        }
    }

    /** The address to use if no option gives one, and a clause that says where it is from. */
    record Fallback(String address, String origin) {}

    static Fallback fallback(Map<String, String> environment, Properties settings) {
        String variable = environment.getOrDefault(VARIABLE, "").strip();
        if (!variable.isEmpty()) {
            return new Fallback(variable, "the address is from the environment variable " + VARIABLE);
        }
        Map<String, String> file = ConfigKeys.read(settings);
        for (String key : ADDRESS_KEYS) {
            String address = file.get(key);
            if (address != null) {
                return new Fallback(
                        key.equals("zookeeper.connect") ? ConfigKeys.zooKeeperUri(address) : address,
                        "the address is from " + key + " in --command-config");
            }
        }
        return new Fallback(
                DEFAULT_BROKERS,
                DEFAULT_BROKERS + " is the default address; specify --brokers, set " + VARIABLE
                        + ", or start a broker with --port 9092");
    }

    /** Returns a copy of the settings in {@code --command-config}. The file is read once, since it may be a pipe. */
    public Properties properties() {
        if (loaded == null) {
            loaded = TextFiles.properties(commandConfig, "--command-config");
        }
        return (Properties) loaded.clone();
    }
}
