package io.tidemark.coordination;

import io.tidemark.coordination.internal.support.TypedPath;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Credentials and TLS settings for a coordination service. Immutable; {@link #toString} reveals no secrets.
 *
 * @param credentials the client's credentials; empty for no authentication
 * @param tls the TLS settings; empty for plaintext
 */
public record CoordinationSecurity(Optional<Credentials> credentials, Optional<TlsConfig> tls) {
    private static final String CREDENTIALS_FILE = "credentials.file";
    private static final String TLS = "tls";
    private static final String TRUST_FILE = "tls.trust.file";
    private static final String TRUST_PASSWORD_FILE = "tls.trust.password.file";
    private static final String KEY_FILE = "tls.key.file";
    private static final String KEY_PASSWORD_FILE = "tls.key.password.file";
    private static final String CLUSTER_KEY_FILE = "tls.cluster.key.file";
    private static final String VERIFY_HOSTNAME = "tls.verify.hostname";

    /** The names of the settings that {@link #from} accepts. */
    public static final List<String> SETTINGS = List.of(
            CREDENTIALS_FILE,
            TLS,
            TRUST_FILE,
            TRUST_PASSWORD_FILE,
            KEY_FILE,
            KEY_PASSWORD_FILE,
            CLUSTER_KEY_FILE,
            VERIFY_HOSTNAME);

    /** Checks that neither component is null. */
    public CoordinationSecurity {
        Objects.requireNonNull(credentials, "credentials");
        Objects.requireNonNull(tls, "tls");
    }

    /** Returns settings with no credentials and no TLS. */
    public static CoordinationSecurity none() {
        return new CoordinationSecurity(Optional.empty(), Optional.empty());
    }

    /** Returns a copy with the given credentials. */
    public CoordinationSecurity with(Credentials value) {
        return new CoordinationSecurity(Optional.of(value), tls);
    }

    /** Returns a copy with the given TLS settings. */
    public CoordinationSecurity with(TlsConfig value) {
        return new CoordinationSecurity(credentials, Optional.of(value));
    }

    /**
     * Parses settings from a properties file or command line.
     * <ul>
     * <li>{@code credentials.file}: a file in the format of {@link Credentials#file}.
     * <li>{@code tls}: true or false; default: true if any {@code tls.*} setting is present.
     * <li>{@code tls.trust.file}: the trusted certificates; default: the JDK's trust store.
     * <li>{@code tls.key.file}: the client's private key and certificate.
     * <li>{@code tls.trust.password.file}, {@code tls.key.password.file}: files that contain the stores' passwords.
     * <li>{@code tls.cluster.key.file}: a PEM file with a key and its self-signed certificate, in place of both stores.
     * <li>{@code tls.verify.hostname}: true or false; default: true.
     * </ul>
     *
     * @throws IllegalArgumentException if a name is unknown, a value is invalid or the credentials file is unusable;
     *     the message lists all problems
     */
    public static CoordinationSecurity from(Map<String, String> settings) {
        List<String> problems = new ArrayList<>();
        for (String name : new TreeSet<>(settings.keySet())) {
            if (!SETTINGS.contains(name)) {
                problems.add("unknown setting: name=" + name + ", known=" + SETTINGS);
            }
        }
        Optional<Credentials> credentials = Optional.empty();
        Optional<TlsConfig> tls = Optional.empty();
        try {
            credentials = path(settings, CREDENTIALS_FILE).map(Credentials::file);
        } catch (IllegalArgumentException unusable) {
            problems.add(unusable.getMessage());
        }
        try {
            tls = tls(settings);
        } catch (IllegalArgumentException unusable) {
            problems.add(unusable.getMessage());
        }
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", problems));
        }
        return new CoordinationSecurity(credentials, tls);
    }

    private static Optional<TlsConfig> tls(Map<String, String> settings) {
        boolean isNamed = settings.keySet().stream().anyMatch(name -> name.startsWith(TLS + "."));
        if (!isTrue(settings, TLS, isNamed)) {
            if (isNamed) {
                throw new IllegalArgumentException(
                        "tls=false conflicts with the tls.* settings; remove one or the other");
            }
            return Optional.empty();
        }
        Optional<TlsStore> trust = store(settings, TRUST_FILE, TRUST_PASSWORD_FILE);
        Optional<TlsStore> key = store(settings, KEY_FILE, KEY_PASSWORD_FILE);
        Optional<TlsStore> shared =
                path(settings, CLUSTER_KEY_FILE).map(file -> new TlsStore(file, TlsStore.Format.PEM, Optional.empty()));
        if (shared.isPresent() && (trust.isPresent() || key.isPresent())) {
            throw new IllegalArgumentException(
                    CLUSTER_KEY_FILE + " replaces " + KEY_FILE + " and " + TRUST_FILE + "; remove it or them");
        }
        return Optional.of(
                new TlsConfig(shared.or(() -> trust), shared.or(() -> key), isTrue(settings, VERIFY_HOSTNAME, true)));
    }

    private static Optional<TlsStore> store(Map<String, String> settings, String name, String passwordName) {
        Optional<Path> file = path(settings, name);
        Optional<Secret> password = path(settings, passwordName).map(Secret::file);
        if (file.isEmpty() && password.isPresent()) {
            throw new IllegalArgumentException(passwordName + " is set, but " + name + " is not");
        }
        return file.map(at -> password.isPresent() ? TlsStore.of(at, password.get()) : TlsStore.of(at));
    }

    private static Optional<Path> path(Map<String, String> settings, String name) {
        String text = settings.get(name);
        if (text == null) {
            return Optional.empty();
        }
        if (text.isBlank()) {
            throw new IllegalArgumentException(name + " must be a path, but is empty");
        }
        return Optional.of(TypedPath.parse(name, text.strip()));
    }

    private static boolean isTrue(Map<String, String> settings, String name, boolean otherwise) {
        String text = settings.get(name);
        if (text == null) {
            return otherwise;
        }
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new IllegalArgumentException(name + " must be true or false: " + name + "=" + text);
        };
    }

    /** Applies these settings to a builder and returns it. */
    public CoordinationConfig.Builder applyTo(CoordinationConfig.Builder builder) {
        credentials.ifPresent(builder::credentials);
        tls.ifPresent(builder::tls);
        return builder;
    }
}
