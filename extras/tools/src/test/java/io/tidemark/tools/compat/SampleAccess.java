package io.tidemark.tools.compat;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.AuthenticationException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.coordination.Secret;
import io.tidemark.security.Principal;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.ScramCredentialsFile;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.AccessControl;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.security.internal.Caller;
import io.tidemark.tools.system.Machine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;

/**
 * {@code access.zip}: A credentials file, a rules file and ways of writing a principal, with everything that a release
 * allows by them.
 */
final class SampleAccess {
    private static final List<String> USERS = List.of("alice", "zo\u00eb", "role=billing", "team=billing");
    private static final List<String> TOPICS = List.of("orders", "orders2", "audit.eu", "audit.us");
    private static final List<String> GROUPS = List.of("night shift", "reports-1", "orders");
    private static final List<String> TRANSACTIONS = List.of("billing-1", "orders");

    private final Path directory;
    private final List<String> callers;
    private final Set<String> allowed = new TreeSet<>();

    private SampleAccess(Path directory) throws IOException {
        this.directory = directory;
        this.callers = Files.readAllLines(directory.resolve("callers.txt"));
    }

    static void write(Path directory, Path scratch) throws IOException {
        for (String name : List.of("principals.txt", "callers.txt", "rules")) {
            Files.copy(ReleasedFiles.sample(name), directory.resolve(name));
        }
        for (String user : USERS) {
            ScramCredentialsFile.at(directory.resolve("users"))
                    .put(user, password(user).toCharArray());
        }
        Files.write(directory.resolve("allowed.txt"), allowed(directory, scratch));
    }

    private static String password(String user) {
        return "p\u00e4ss word," + user;
    }

    /** Returns a line for each decision that is not a denial. */
    static Set<String> allowed(Path directory, Path scratch) throws IOException {
        SampleAccess sample = new SampleAccess(directory);
        for (String entry : Files.readAllLines(directory.resolve("principals.txt"))) {
            sample.match(entry, scratch.resolve("rule"));
        }
        sample.applyRules();
        sample.logIn(scratch.resolve("data"));
        return sample.allowed;
    }

    private void match(String entry, Path rules) throws IOException {
        Files.writeString(rules, '"' + entry.replace("\"", "\"\"") + "\" read topic t\n");
        match(
                "rule " + entry,
                settings(rules),
                (access, caller) -> may(access, caller, Right.READ, ResourceType.TOPIC, "t"));
        Files.writeString(rules, "");
        for (String key : List.of("super.users", "broker.users")) {
            Properties settings = settings(rules);
            settings.setProperty(key, entry);
            match(
                    key + " " + entry,
                    settings,
                    key.equals("super.users")
                            ? (access, caller) -> access.caller(caller, "") == null
                            : AccessControl::mayActAsBroker);
        }
    }

    private void match(String entry, Properties settings, BiPredicate<AccessControl, Principal> matches) {
        AccessControl access;
        try {
            access = BrokerSecurity.open(SecurityConfig.from(settings)).access();
        } catch (IllegalArgumentException rejected) {
            return;
        }
        allowed.add(entry + "\tis accepted");
        for (String caller : callers) {
            if (matches.test(access, new Principal(caller))) {
                allowed.add(entry + "\tmatches " + caller);
            }
        }
    }

    private static Properties settings(Path rules) {
        Properties settings = new Properties();
        settings.setProperty("authorizer.rules.file", rules.toString());
        return settings;
    }

    private static boolean may(AccessControl access, Principal principal, Right right, ResourceType type, String name) {
        Caller caller = access.caller(principal, "");
        return caller == null || caller.check(right, type, name) == null;
    }

    private void applyRules() {
        AccessControl access = BrokerSecurity.open(SecurityConfig.from(settings(directory.resolve("rules"))))
                .access();
        for (String caller : callers) {
            for (Right right : Right.values()) {
                applyRules(access, caller, right, ResourceType.TOPIC, TOPICS);
                applyRules(access, caller, right, ResourceType.GROUP, GROUPS);
                applyRules(access, caller, right, ResourceType.TRANSACTION, TRANSACTIONS);
                applyRules(access, caller, right, ResourceType.CLUSTER, List.of(""));
            }
        }
    }

    private void applyRules(AccessControl access, String caller, Right right, ResourceType type, List<String> names) {
        names.stream()
                .filter(name -> may(access, new Principal(caller), right, type, name))
                .forEach(name -> allowed.add("caller " + caller + "\tmay " + right + " " + type + " " + name));
    }

    private void logIn(Path data) {
        try (Broker broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(data)
                .coordination("local:")
                .reserveBytes(0)
                .security(SecurityConfig.builder()
                        .credentialsFile(directory.resolve("users"))
                        .rulesFile(directory.resolve("rules"))
                        .build())
                .build())) {
            Client own = broker.client();
            TOPICS.forEach(topic -> own.admin().createTopic(topic, 1, 1));
            Machine.await(
                    "the topics",
                    Duration.ofSeconds(60),
                    () -> own.admin().listTopics().containsAll(TOPICS),
                    () -> "");
            USERS.forEach(user -> logIn(broker, user, password(user)));
            logIn(broker, "alice", password("bob"));
            logIn(broker, "Alice", password("alice"));
        }
    }

    private void logIn(Broker broker, String user, String password) {
        ClientConfig config = ClientConfig.builder()
                .connectTimeout(Duration.ofSeconds(60))
                .security(SecurityConfig.builder()
                        .login(user, Secret.of(password))
                        .build())
                .build();
        try (Client client = Client.connect(broker.address(), config)) {
            client.admin()
                    .listTopics()
                    .forEach(topic -> allowed.add("login " + user + " with " + password + "\tsees " + topic));
        } catch (AuthenticationException denied) {
            // Only what is allowed has a line.
        }
    }
}
