package io.tidemark.tools.demo;

import io.tidemark.client.AuthenticationException;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.LocalFiles;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The certificates and access rules of {@code demo --secure}, and the checks that they are enforced. */
final class DemoSecurity {
    private static final String RULES = """
            CN=demo    read,write,admin  topic demo*
            CN=demo    describe          cluster
            CN=reader  read              topic demo
            """;

    private final DevelopmentCa ca;
    private final Path rules;
    private final String brokerUsers;

    DemoSecurity(Path directory, int brokers, ProgressPrinter printer) {
        ca = DevelopmentCa.create(directory);
        rules = directory.resolve("access.rules");
        LocalFiles.write(rules, RULES, "access rules", "check the free space");
        brokerUsers = IntStream.rangeClosed(1, brokers)
                .mapToObj(id -> "CN=broker-" + id)
                .collect(Collectors.joining(";"));
        printer.step("secured", "with mutual TLS and access rules, whose files are in %s", directory);
    }

    /** Issues a certificate for a starting broker. The settings contain file names, not secrets. */
    Map<String, String> brokerSettings(int broker) {
        return Map.of(
                "ssl.keystore.location", ca.issue("broker-" + broker).toString(),
                "ssl.truststore.location", ca.trustStore().toString(),
                "ssl.client.auth", "required",
                "authorizer.rules.file", rules.toString(),
                "broker.users", brokerUsers);
    }

    Client connect(String addresses) {
        return connect(addresses, ca.config("demo"));
    }

    private static Client connect(String addresses, SecurityConfig.Builder identity) {
        return Client.connect(
                addresses, ClientConfig.builder().security(identity.build()).build());
    }

    /** Tries to write as clients that must be rejected, and returns the reason that each was given. */
    Map<String, String> checkRejections(String addresses) {
        Map<String, String> reasons = new LinkedHashMap<>();
        reasons.put("plaintext client", rejection(addresses, SecurityConfig.builder(), AuthenticationException.class));
        reasons.put(
                "anonymous client",
                rejection(
                        addresses,
                        SecurityConfig.builder().trustStore(ca.trustStore()),
                        AuthenticationException.class));
        reasons.put("read-only client", rejection(addresses, ca.config("reader"), AuthorizationException.class));
        return reasons;
    }

    private static String rejection(String addresses, SecurityConfig.Builder identity, Class<?> expected) {
        try (Client client = connect(addresses, identity)) {
            client.producer().send(DemoRun.TOPIC, null, new byte[1]).join();
        } catch (TidemarkException | CompletionException e) {
            Throwable cause = e instanceof CompletionException ? e.getCause() : e;
            if (cause instanceof TidemarkException failure && expected.isInstance(failure)) {
                return String.valueOf(failure.getMessage());
            }
            throw new CommandFailure(
                    "a client failed for the wrong reason: expected=" + expected.getSimpleName() + ", cause=" + cause,
                    e);
        }
        throw new CommandFailure("a client without access was able to write: settings=" + identity.build());
    }
}
