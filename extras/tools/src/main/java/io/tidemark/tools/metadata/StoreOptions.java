package io.tidemark.tools.metadata;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.migration.MetadataStore;
import io.tidemark.tools.cli.ServiceOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The URI, credentials and TLS options of one store. Built in code so that a command can have two prefixed sets. */
final class StoreOptions {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

    private final Map<String, OptionSpec> bySetting = new LinkedHashMap<>();
    private final String prefix;
    private final OptionSpec commandConfig;
    private OptionSpec uri;

    /** The prefix, such as {@code --} or {@code --from-}, starts the names of the security options. */
    StoreOptions(String prefix, String... uriNames) {
        this.prefix = prefix;
        this.uri = OptionSpec.builder(uriNames)
                .required(true)
                .type(String.class)
                .paramLabel("URI")
                .description("zk://HOST:PORT/PATH, etcd://HOST:PORT/PATH, postgresql://HOST/DATABASE/CLUSTER"
                        + " or local:/DIR. A broker with"
                        + " coordination=local: uses local:/DATA_DIRECTORY/coordination.")
                .build();
        // In a move, the plain name stands for the store that the cluster uses now.
        String[] aliases = prefix.equals("--from-") ? new String[] {"--command-config"} : new String[0];
        this.commandConfig = OptionSpec.builder(prefix + "command-config", aliases)
                .type(Path.class)
                .paramLabel("FILE")
                .description(
                        "A properties file whose coordination.* keys give TLS and the login for " + uriNames[0] + ".")
                .build();

        add("credentials-file", "credentials.file", "User and password for this store.");
        add("tls", "tls", "Encrypt the connections to this store.");
        add("tls-trust", "tls.trust.file", "Trusted certificates, .pem or .p12 (default: the JDK's).");
        add("tls-trust-password-file", "tls.trust.password.file", "Password of the trust store.");
        add("tls-key", "tls.key.file", "Client key and certificate, .pem or .p12.");
        add("tls-key-password-file", "tls.key.password.file", "Password of the key store.");
        add("tls-any-host", "tls.verify.hostname", "Do not verify the server's host name.");
    }

    private void add(String name, String setting, String description) {
        OptionSpec option = OptionSpec.builder(prefix + name)
                .type(setting.endsWith(".file") ? String.class : boolean.class)
                .paramLabel("FILE")
                .description(description)
                .build();

        bySetting.put(setting, option);
    }

    /** Adds the options to a command that checks itself whether the URI {@link #isGiven}. */
    StoreOptions optional() {
        uri = uri.toBuilder().required(false).build();
        return this;
    }

    boolean isGiven() {
        return uri.getValue() != null;
    }

    /** Adds the options to a command; call it from a {@code @Spec} method. */
    void addTo(CommandSpec command) {
        command.addOption(uri);
        command.addOption(commandConfig);
        bySetting.values().forEach(command::addOption);
    }

    String uri() {
        return uri.getValue();
    }

    /** Returns the options and the keys of their file by the names of {@link CoordinationSecurity#SETTINGS}. */
    Map<String, String> settings() {
        Map<String, String> settings = new LinkedHashMap<>();
        bySetting.forEach((setting, option) -> {
            Object value = option.getValue();
            if (value instanceof String file) {
                settings.put(setting, file);
            } else if (Boolean.TRUE.equals(value)) {
                // --tls turns its setting on; --tls-any-host turns its setting off.
                settings.put(setting, Boolean.toString(setting.equals("tls")));
            }
        });
        return ServiceOptions.withFile(settings, commandConfig.getValue(), commandConfig.command());
    }

    /** Returns the names of the security options that the command line has. */
    List<String> given() {
        return Stream.concat(Stream.of(commandConfig), bySetting.values().stream())
                .filter(option -> !option.originalStringValues().isEmpty())
                .map(OptionSpec::longestName)
                .toList();
    }

    MetadataStore open() {
        CoordinationConfig.Builder config =
                CoordinationConfig.builder().clientName("metadata").operationTimeout(REQUEST_TIMEOUT);
        return MetadataStore.open(
                uri.getValue(),
                CoordinationSecurity.from(settings()).applyTo(config).build());
    }
}
