package io.tidemark.tools;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerListener;
import io.tidemark.broker.BrokerState;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.text.ConfigKeys;
import io.tidemark.text.Spelling;
import io.tidemark.tools.cli.SecurityOptions;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.cli.TextFiles;
import io.tidemark.tools.cli.UnusedSecurity;
import io.tidemark.tools.metadata.LocalMoveRequest;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Shutdown;
import io.tidemark.tools.system.Worker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark broker}: runs a broker until it receives a signal or fails. */
@Command(
        name = "broker",
        resourceBundle = "io.tidemark.tools.cli.BrokerKeyHelp",
        description = {
            "Runs a broker until SIGTERM or Ctrl-C, then shuts it down cleanly. Exits with 1 if the broker fails.",
            "Prints one line when it has started: ready broker=ID address=HOST:PORT [http=HOST:PORT]"
                    + " [kafka=HOST:PORT] [state=FENCED] data=DIR",
            "Prints another when its replicas have caught up, so that the next broker may restart: caught-up broker=ID"
        })
class BrokerCommand extends Subcommand implements Callable<Integer> {
    private static final String READY = "ready broker=";

    private static final Duration GRACE_MIN = Duration.ofSeconds(30);
    private static final Duration READINESS_POLL = Duration.ofMillis(100);

    private static final String JAAS_KEY = "sasl.jaas.config";
    private static final Pattern SECRET_KEYS = ConfigKeys.anyOf(
            "ssl.keystore.password ssl.key.password ssl.truststore.password sasl.password " + JAAS_KEY);
    private static final Pattern ENV_REFERENCE = Pattern.compile("\\$\\{env:[^}]+}");
    private static final Pattern JAAS_ENV_PASSWORD =
            Pattern.compile("\\spassword\\s*=\\s*([\"']?)" + ENV_REFERENCE.pattern() + "\\1[\\s;]");

    @Option(names = "--id", paramLabel = "ID", description = "${bundle:broker.id}")
    private @Nullable Integer id;

    @Option(names = "--data", paramLabel = "DIR", description = "${bundle:data.directory}")
    private @Nullable Path data;

    @Option(names = "--coordination", paramLabel = "URI", description = "${bundle:coordination}")
    private @Nullable String coordination;

    @Mixin
    private SecurityOptions security = new SecurityOptions();

    @Option(names = "--host", paramLabel = "HOST", description = "${bundle:host}")
    private @Nullable String host;

    @Option(names = "--advertised-host", paramLabel = "HOST", description = "${bundle:advertised.host}")
    private @Nullable String advertisedHost;

    @Option(names = "--advertised-port", paramLabel = "PORT", description = "${bundle:advertised.port}")
    private @Nullable Integer advertisedPort;

    @Option(names = "--port", paramLabel = "PORT", description = "${bundle:port}")
    private @Nullable Integer port;

    @Option(names = "--kafka-port", paramLabel = "PORT", description = "${bundle:kafka.port}")
    private @Nullable Integer kafkaPort;

    @Option(names = "--rack", paramLabel = "NAME", description = "${bundle:rack}")
    private @Nullable String rack;

    @Option(names = "--http", paramLabel = "HOST:PORT", description = "${bundle:http.listen}")
    private @Nullable String http;

    @Option(names = "--on-coordination-loss", paramLabel = "POLICY", description = "${bundle:on.coordination.loss}")
    private @Nullable String onCoordinationLoss;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "A properties file of broker settings (broker.id, data.directory, ...); command-line "
                    + "options override it.")
    private @Nullable Path config;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Set one configuration key; may be repeated.")
    private Map<String, String> settings = new LinkedHashMap<>();

    @Option(
            names = "--exit-with-parent",
            description = "Shut down when standard input closes because the parent process has exited.")
    private boolean exitWithParent;

    @Override
    public Integer call() throws InterruptedException {
        BrokerConfig checked = brokerConfig();
        try (Shutdown shutdown = Shutdown.graceful(grace(checked.closeTimeout()))) {
            serve(checked, shutdown);
            out().println("closed broker=" + checked.brokerId());
            out().flush();
        }
        return 0;
    }

    /** Returns how long the JVM waits for the broker after a signal. The timeout applies to each of several steps. */
    static Duration grace(Duration closeTimeout) {
        Duration steps = closeTimeout.multipliedBy(3);
        return steps.compareTo(GRACE_MIN) > 0 ? steps : GRACE_MIN;
    }

    private void serve(BrokerConfig checked, Shutdown shutdown) throws InterruptedException {
        Broker broker = Broker.start(checked, new BrokerListener() {
            @Override
            public void onStateChanged(BrokerState state) {
                if (state.status() == BrokerState.Status.FAILED) {
                    shutdown.request();
                }
            }
        });
        try (broker;
                Worker moves = Worker.named("tidemark-move-requests");
                Worker readiness = Worker.named("tidemark-readiness")) {
            shutdown.hold();
            if (broker.coordination().equals("local:")) {
                LocalMoveRequest requests =
                        new LocalMoveRequest(checked.dataDirectory().resolve("coordination"));
                var unused = moves.run(() -> requests.serve(broker));
            }
            if (exitWithParent) {
                Processes.watchParent(terminal().in(), shutdown::request);
            }
            BrokerState.Status status = broker.state().status();
            out().println(READY + broker.brokerId() + " address=" + broker.address()
                    + broker.httpAddress().map(address -> " http=" + address).orElse("")
                    + broker.kafkaAddress().map(address -> " kafka=" + address).orElse("")
                    + (status == BrokerState.Status.RUNNING ? "" : " state=" + status) + " data="
                    + checked.dataDirectory().toAbsolutePath());
            out().flush();
            var unused = readiness.run(() -> reportCatchUp(broker));
            runUntilShutdown(broker, shutdown);
        }
        BrokerState last = broker.state();
        if (last.cause().isPresent()) {
            throw new CommandFailure(
                    "the broker failed: brokerId=" + checked.brokerId() + ", reason=" + last.reason()
                            + "; see its log, then restart it",
                    last.cause().get());
        }
    }

    /** Prints a line once {@code /ready} passes, unless the thread is interrupted first. */
    private void reportCatchUp(Broker broker) {
        while (!Thread.currentThread().isInterrupted()) {
            if (broker.health().isReady()) {
                out().println("caught-up broker=" + broker.brokerId());
                out().flush();
                return;
            }
            Machine.park(READINESS_POLL.toNanos());
        }
    }

    /** Occupies the main thread while the broker serves. The broker is closed when this returns. */
    void runUntilShutdown(Broker broker, Shutdown shutdown) throws InterruptedException {
        shutdown.awaitRequest();
    }

    private BrokerConfig brokerConfig() {
        Properties file = TextFiles.properties(config, "--config");
        Properties overrides = overrides();
        ConfigKeys.read(overrides).forEach(this::rejectLiteralSecret);
        Map<String, String> values = new TreeMap<>(ConfigKeys.read(file));
        values.putAll(ConfigKeys.read(overrides));
        Set<String> given = values.keySet();
        requireSet(given, "--id", "broker.id", "node.id");
        requireSet(given, "--data", "data.directory", "log.dirs", "log.dir");
        // For a KRaft file, BrokerConfig explains what is missing.
        requireSet(given, "--coordination", "coordination", "zookeeper.connect", "process.roles");
        BrokerConfig checked = BrokerConfig.from(file, overrides);
        UnusedSecurity.checkBroker(values, environment());
        return checked;
    }

    private void rejectLiteralSecret(String key, String value) {
        boolean isJaas = key.equals(JAAS_KEY);
        boolean isReference = ENV_REFERENCE.matcher(value).matches()
                || (isJaas && JAAS_ENV_PASSWORD.matcher(value).find());
        if (SECRET_KEYS.matcher(key).matches() && !value.isEmpty() && !isReference) {
            throw usageError("other users can read a secret on the command line: key=" + key + "; use "
                    + (isJaas ? "sasl.username with sasl.password" : key)
                    + ".file, the value '${env:NAME}' in single quotes, or the --config file");
        }
    }

    private Properties overrides() {
        Properties properties = new Properties();
        settings.forEach(properties::setProperty);
        set(properties, "broker.id", id);
        set(properties, "data.directory", data);
        set(properties, "coordination", coordination);
        security.settings().forEach((name, value) -> properties.setProperty("coordination." + name, value));
        set(properties, "host", host);
        set(properties, "advertised.host", advertisedHost);
        set(properties, "advertised.port", advertisedPort);
        set(properties, "port", port);
        set(properties, "kafka.port", kafkaPort);
        set(properties, "rack", rack);
        set(properties, "http.listen", http);
        set(properties, "on.coordination.loss", onCoordinationLoss);
        return properties;
    }

    private static void set(Properties properties, String key, @Nullable Object value) {
        if (value != null) {
            properties.setProperty(key, value.toString());
        }
    }

    private void requireSet(Set<String> given, String option, String... keys) {
        // BrokerConfig reports a misspelled key by name.
        if (Stream.of(keys).allMatch(key -> Spelling.nearest(key, given, 2).isEmpty())) {
            throw usageError("missing setting: specify " + option + ", or set " + keys[0] + " in the --config file");
        }
    }
}
