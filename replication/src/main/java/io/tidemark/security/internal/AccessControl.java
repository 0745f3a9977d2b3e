package io.tidemark.security.internal;

import io.tidemark.security.Authorizer;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.Principal;
import io.tidemark.security.SecurityConfig;
import io.tidemark.text.LogText;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/** Decides which principals are brokers, and which are subject to the authorizer. Thread-safe. */
public final class AccessControl {
    private final @Nullable Authorizer authorizer;
    private final List<PrincipalEntry> superUsers;
    private final List<PrincipalEntry> brokers;
    private final boolean checksBrokers;
    private final DenialLog log = new DenialLog(SystemNanoClock.INSTANCE);

    /**
     * Loads the authorizer.
     *
     * @param ownSubjects the subjects of this broker's certificates
     * @throws IllegalArgumentException if the rules file or the class is unusable
     */
    AccessControl(SecurityConfig config, Set<String> ownSubjects) {
        authorizer = config.authorizer()
                .or(() -> config.rulesFile().map(RulesFileAuthorizer::new))
                .or(() -> config.authorizerClassName().map(AccessControl::instantiate))
                .orElse(null);
        superUsers = parse(config.superUsers());
        brokers = config.brokerUsers().isEmpty()
                ? config.username()
                        .filter(user -> config.protocol().usesSasl())
                        .map(user -> List.of(PrincipalEntry.ofCaller(user)))
                        .orElseGet(() -> ownSubjects.stream()
                                .map(PrincipalEntry::ofCaller)
                                .toList())
                : parse(config.brokerUsers());
        checksBrokers = authorizer != null || !config.brokerUsers().isEmpty() || peersAuthenticate(config);
    }

    public boolean hasAuthorizer() {
        return authorizer != null;
    }

    /** Returns the file of the built-in authorizer, if that is in use. */
    public Optional<Path> rulesFile() {
        return builtIn().map(RulesFileAuthorizer::file);
    }

    /** Returns the rules that are in effect, if the built-in authorizer is in use. */
    public Optional<List<AccessRule>> rules() {
        return builtIn().map(RulesFileAuthorizer::rules);
    }

    private Optional<RulesFileAuthorizer> builtIn() {
        return authorizer instanceof RulesFileAuthorizer builtIn ? Optional.of(builtIn) : Optional.empty();
    }

    /** False while security is being enabled, when some brokers still connect anonymously. */
    private static boolean peersAuthenticate(SecurityConfig config) {
        return !config.allowAnonymous() || (config.clientAuth() != ClientAuth.NONE && !config.allowPlaintext());
    }

    private static List<PrincipalEntry> parse(List<String> principals) {
        return principals.stream().map(PrincipalNames::parse).toList();
    }

    private static boolean isListed(Principal principal, List<PrincipalEntry> entries) {
        String key = PrincipalNames.key(principal.name());
        for (int i = 0; i < entries.size(); i++) {
            if (entries.get(i).matches(principal.name(), key)) {
                return true;
            }
        }
        return false;
    }

    private static Authorizer instantiate(String className) {
        ClassLoader loader = Objects.requireNonNullElse(
                Thread.currentThread().getContextClassLoader(), Authorizer.class.getClassLoader());
        try {
            return Class.forName(className, false, loader)
                    .asSubclass(Authorizer.class)
                    .getConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException | ClassCastException | LinkageError e) {
            throw new IllegalArgumentException(
                    "cannot load authorizer.class.name: class=" + className + ", cause="
                            + Objects.requireNonNullElse(e.getCause(), e)
                            + "; name a public " + Authorizer.class.getName()
                            + " with a constructor without parameters, or use authorizer.rules.file",
                    e);
        }
    }

    /** Returns the checks for a connection, or null if the principal has all the rights of clients. */
    public @Nullable Caller caller(Principal principal, String peer) {
        return authorizer == null || isListed(principal, superUsers) || isListed(principal, brokers)
                ? null
                : new Caller(principal, peer, authorizer, log);
    }

    public boolean mayActAsBroker(Principal principal) {
        return !checksBrokers || isListed(principal, brokers);
    }

    /** Logs that a principal claimed the role of a broker, and returns the text for the reply. */
    public String denyBroker(Principal principal, String peer) {
        String denial = "not authorized to act as a broker: principal=" + LogText.escape(principal)
                + "; brokers must authenticate and be listed in broker.users";
        log.onDenied(denial, peer);
        return denial;
    }

    public long denials() {
        return log.total();
    }

    void reload() {
        builtIn().ifPresent(RulesFileAuthorizer::reload);
    }
}
