package io.tidemark.tools.cli;

import io.tidemark.coordination.CoordinationSecurity;
import java.io.PrintStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Credentials and TLS options for the coordination service. Secrets are passed in files, because other users of the
 * machine can read a command line.
 */
public class SecurityOptions {
    @Spec
    private @Nullable CommandSpec spec;

    @Option(
            names = "--credentials-file",
            paramLabel = "FILE",
            description = "Credentials for the coordination service: lines user=NAME, then password=TEXT or "
                    + "password.file=PATH, and method=password or method=sasl.")
    private @Nullable String credentials;

    @Option(names = "--tls", description = "Encrypt the connections to the coordination service, not those to brokers.")
    private boolean tls;

    @Option(
            names = "--tls-trust",
            paramLabel = "FILE",
            description = "Trusted CA certificates for the coordination service, .pem or .p12 (default: the "
                    + "JDK's trust store).")
    private @Nullable String trust;

    @Option(names = "--tls-trust-password-file", paramLabel = "FILE", description = "Password file for --tls-trust.")
    private @Nullable String trustPassword;

    @Option(
            names = "--tls-key",
            paramLabel = "FILE",
            description = "Client key and certificate for the coordination service, .pem or .p12.")
    private @Nullable String key;

    @Option(names = "--tls-key-password-file", paramLabel = "FILE", description = "Password file for --tls-key.")
    private @Nullable String keyPassword;

    @Option(names = "--tls-any-host", description = "Do not verify the host name in the service's certificate.")
    private boolean anyHost;

    public SecurityOptions() {}

    /** Returns the options keyed by the names in {@link CoordinationSecurity#SETTINGS}. */
    public Map<String, String> settings() {
        Map<String, String> settings = new LinkedHashMap<>();
        put(settings, "credentials.file", credentials);
        put(settings, "tls", tls ? "true" : null);
        put(settings, "tls.trust.file", trust);
        put(settings, "tls.trust.password.file", trustPassword);
        put(settings, "tls.key.file", key);
        put(settings, "tls.key.password.file", keyPassword);
        put(settings, "tls.verify.hostname", anyHost ? "false" : null);
        return settings;
    }

    /** Returns the names of the options that the command line has. */
    public List<String> given() {
        CommandSpec own = Objects.requireNonNull(spec);
        return own.options().stream()
                .filter(option -> !option.originalStringValues().isEmpty())
                .map(OptionSpec::longestName)
                .toList();
    }

    /** Like {@link #security()}, for an embedded ZooKeeper. Warns of the setting that it cannot apply. */
    public CoordinationSecurity forMembers(PrintStream err) {
        CoordinationSecurity security = security();
        if (security.tls().filter(config -> !config.verifyHostname()).isPresent()) {
            new UnusedSecurity(err)
                    .warn(
                            List.of(anyHost ? "--tls-any-host" : "coordination.tls.verify.hostname"),
                            "an embedded ZooKeeper always verifies host names; use a name from each certificate");
        }
        return security;
    }

    private static void put(Map<String, String> settings, String name, @Nullable String value) {
        if (value != null) {
            settings.put(name, value);
        }
    }

    public CoordinationSecurity security() {
        return CoordinationSecurity.from(settings());
    }
}
