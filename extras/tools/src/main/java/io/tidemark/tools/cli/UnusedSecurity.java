package io.tidemark.tools.cli;

import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.security.SecurityConfig;
import io.tidemark.tools.system.CommandFailure;
import java.io.PrintStream;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Warns about security options, keys and environment variables that a command accepts but does not apply. One file
 * serves many commands, so only a broker rejects them. The messages name the settings, never their values.
 */
public final class UnusedSecurity {
    private static final String COORDINATION = "coordination.";

    /** A client warns about every other security key, so a new key is never dropped silently. */
    private static final Pattern CLIENT_KEYS = Pattern.compile("security\\.(inter\\.broker\\.)?protocol"
            + "|ssl\\.((cluster|keystore|key|truststore)\\..*|endpoint\\..*|enabled\\.protocols|cipher\\.suites)"
            + "|sasl\\.(username|password.*|jaas\\.config|mechanism.*)");

    private final PrintStream err;

    public UnusedSecurity(PrintStream err) {
        this.err = err;
    }

    /** Prints one line, unless there are no names. */
    public void warn(Collection<String> names, String reason) {
        if (!names.isEmpty()) {
            err.println("warning: " + describe(names, reason));
            err.flush();
        }
    }

    private static String describe(Collection<String> names, String reason) {
        return SafeText.escape(String.join(", ", names)) + (names.size() == 1 ? " has" : " have")
                + " no effect, because " + reason;
    }

    private static String notFromEnvironment(String option) {
        return "commands take no security keys from the environment; set them in the " + option
                + " file, where a password can be ${env:NAME}";
    }

    /** For a client that is given the addresses of brokers, and so never contacts the coordination service. */
    void checkWithoutCoordination(List<String> options, Map<String, String> file, SecurityConfig security) {
        // One file serves all commands. Its keys are suspect only if the brokers lack the same kind of protection.
        boolean hasTls = security.protocol().usesTls();
        boolean hasLogin =
                security.protocol().usesSasl() || (hasTls && security.keyStore().isPresent());
        Predicate<String> isCovered = key -> key.startsWith(COORDINATION + "tls") ? hasTls : hasLogin;
        List<String> keys = keys(file, key -> key.startsWith(COORDINATION) && isKnown(key) && !isCovered.test(key));
        warn(
                Stream.concat(options.stream(), keys.stream()).toList(),
                "such settings are only for --coordination URI, and this command connects directly to brokers, "
                        + (hasTls ? "with" : "WITHOUT") + " TLS and "
                        + (security.protocol().usesSasl() ? "with" : "without") + " a login. For brokers, use"
                        + " --command-config FILE with security.protocol, ssl.truststore.location,"
                        + " ssl.keystore.location, or sasl.username and sasl.password.file");
    }

    /** For a command that connects only to the coordination service, and has no security settings for that. */
    void checkWithoutBrokers(Map<String, String> file) {
        warn(
                keys(file, CLIENT_KEYS.asMatchPredicate()),
                "such settings are only for brokers, and this command connects to the coordination service. For that,"
                        + " add coordination.tls.trust.file, coordination.tls.key.file or"
                        + " coordination.credentials.file");
    }

    /** Checks the keys of {@code --command-config}. */
    void checkClient(Map<String, String> file, SecurityConfig security, Map<String, String> environment) {
        Predicate<String> isForClients = CLIENT_KEYS.asMatchPredicate();
        warn(
                keys(file, key -> SecurityConfig.KEYS.contains(key) && !isForClients.test(key)),
                "only a broker reads such keys; set them in the --config file of 'tidemark broker'");
        if (security.protocol().usesTls()) {
            checkStoreTypes(file, security);
        } else {
            warn(
                    keys(file, isForClients.and(key -> key.startsWith("ssl."))),
                    "security.protocol=" + security.protocol() + " connects WITHOUT TLS; set it to SSL or SASL_SSL");
        }
        checkLogin(file, security);
        warn(inEnvironment(file, environment), notFromEnvironment("--command-config"));
    }

    /**
     * Fails the start of a broker if the environment has security keys. Its configuration checks the others. Those of a
     * Spring client are not meant for it, although one shell or one file of variables may serve both.
     */
    public static void checkBroker(Map<String, String> given, Map<String, String> environment) {
        List<String> names = inEnvironment(given, environment).stream()
                .filter(name -> !name.startsWith("TIDEMARK_CLIENT_"))
                .toList();
        if (!names.isEmpty()) {
            throw new CommandFailure(describe(names, notFromEnvironment("--config")) + ", or unset them");
        }
    }

    private void checkStoreTypes(Map<String, String> given, SecurityConfig security) {
        if (security.keyStore().isEmpty()) {
            warn(keys(given, "ssl.keystore.type"::equals), "ssl.keystore.location is not set");
        }
        if (security.trustStore().isEmpty()) {
            warn(keys(given, "ssl.truststore.type"::equals), "ssl.truststore.location is not set");
        }
    }

    private void checkLogin(Map<String, String> given, SecurityConfig security) {
        if (!security.protocol().usesSasl()) {
            warn(
                    keys(given, CLIENT_KEYS.asMatchPredicate().and(key -> key.startsWith("sasl."))),
                    "outgoing connections use " + security.protocol() + ", without a login; set sasl.username and its"
                            + " password, and security.protocol=SASL_SSL or SASL_PLAINTEXT");
        }
    }

    /** The Spring Boot starter reads variables that are named after keys, and the command line does not. */
    private static List<String> inEnvironment(Map<String, String> given, Map<String, String> environment) {
        return keys(
                environment,
                name -> name.startsWith("TIDEMARK_")
                        && isKnown(name.replaceFirst("TIDEMARK_((CLIENT|BROKER)_)?", "")
                                .replace('_', '.')
                                .toLowerCase(Locale.ROOT))
                        && given.values().stream().noneMatch(value -> value.contains("${env:" + name + "}")));
    }

    private static boolean isKnown(String key) {
        return key.startsWith(COORDINATION)
                ? CoordinationSecurity.SETTINGS.contains(key.substring(COORDINATION.length()))
                : SecurityConfig.KEYS.contains(key);
    }

    private static List<String> keys(Map<String, String> given, Predicate<String> filter) {
        return new TreeSet<>(given.keySet()).stream().filter(filter).toList();
    }
}
