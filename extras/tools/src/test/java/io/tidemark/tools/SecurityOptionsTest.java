package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.FreePorts;
import io.tidemark.security.SecurityConfig;
import io.tidemark.tools.system.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Every security option of every command is applied or causes a warning. A {@code local:} store rejects credentials and
 * TLS, so its error shows that an option has reached the store. An address without a port ends a command early.
 */
@Tag("slow")
class SecurityOptionsTest {
    private static final Pattern SECURITY = Pattern.compile("(?i)\\b(tls|ssl|sasl|credentials?|passwords?|secure"
            + "|secrets?|token|auth\\w*|cert\\w*|trust\\w*|login|user)\\b");

    /** Options that need a test of their own. The commands that change members connect as the one that lists them. */
    private static final Pattern TESTED_SEPARATELY = Pattern.compile("user add --password-file|user \\w+ --file"
            + "|demo --secure|coordination members list --tls|coordination members \\w+ --command-config"
            + "|coordination members (add|remove|replace) --(tls|tls-trust|tls-key|credentials-file)");

    private static final Pattern APPLIED = Pattern.compile("supports neither authentication nor TLS"
            + "|password\\.file is set, but|require an external service|embedded ZooKeeper does not support SASL"
            + "|embedded ZooKeeper authenticate each other|TLS files cannot be used");

    /** What a command needs to get as far as its connection. DIR is a directory of the test. */
    private static final String ARGUMENTS = """
            broker: --id 1 --data DIR/broker --coordination local:
            demo-host: --id 1 --data DIR/broker --coordination local: --run-directory DIR --run-id 1 --hosts 1
            demo-host: --record-size 100
            demo: --coordination local
            topic create: t
            topic describe: t
            topic alter: t --config retention.ms=1
            topic add-partitions: t --total 2
            topic delete: t
            topic delete-records: t --partition 0 --before 1
            topic elect-unclean: t --accept-loss
            topic reassign plan: t --to 1
            topic reassign start: t --partition 0 --replicas 1
            group describe: g
            group delete: g
            group reset-offsets: g --to beginning
            backup run: DIR/backup
            backup restore: DIR/backup
            dead-letters list: t
            dead-letters resend: t
            transaction describe: x
            transaction abort: x
            cluster drain: 1
            produce: t
            consume: t
            coordination check: local:
            coordination serve: ENSEMBLE --id 1 --data DIR/member
            coordination members list: ENSEMBLE --timeout 1
            coordination members add: ENSEMBLE 2=127.0.0.1:1 --timeout 1
            coordination members remove: ENSEMBLE 2 --timeout 1
            coordination members replace: ENSEMBLE 2 2=127.0.0.1:1 --timeout 1
            metadata export: --from local:DIR/cluster/coordination --file DIR/other.json
            metadata import: --to local:DIR/to --file DIR/export.json
            metadata move: --from local:DIR/cluster/coordination --to local:DIR/to
            metadata rebuild: --to local:DIR/to DIR/cluster
            """;

    private final Path directory;
    private final Path credentials;
    private final String ensemble = "zk+embedded://127.0.0.1:" + FreePorts.range(3) + "/t";

    SecurityOptionsTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        // The name lets the file also stand for a certificate, which no command gets as far as reading.
        credentials = Files.writeString(directory.resolve("credentials.pem"), "user=u\npassword=sesame\nmethod=sasl\n");
    }

    @Test
    @Tag("long")
    void shouldApplyOrWarnAboutEachOptionOfEachCommand() throws IOException {
        startBroker("local:").close();
        run(Map.of(), words("metadata export --from local:DIR/cluster/coordination --file DIR/export.json"));
        Path file = Files.writeString(directory.resolve("client"), "coordination.tls=true");
        Terminal terminal = terminal(OutputStream.nullOutputStream());
        List<String> ignored = new ArrayList<>();
        Set<String> clientFlags = new TreeSet<>();
        int count = 0;
        for (CommandSpec command : all(Tidemark.commandLine(terminal, Map.of())).toList()) {
            String name = command.qualifiedName().replaceFirst("tidemark ?", "");
            for (OptionSpec option : command.options()) {
                String flag = option.longestName();
                if (!SECURITY.matcher(flag + " " + String.join(" ", option.description()))
                                .find()
                        || TESTED_SEPARATELY.matcher(name + " " + flag).matches()) {
                    continue;
                }
                // Client commands share their options, so after the first command one option stands for the rest.
                boolean isRepeated = isClient(command) && !clientFlags.add(flag) && !flag.equals("--tls");
                if (isRepeated && !Boolean.getBoolean("tidemark.long")) {
                    continue;
                }
                boolean isFile = flag.endsWith("-command-config");
                String given = option.arity().max() == 0 ? flag : flag + "=" + (isFile ? file : credentials);
                for (String variant : variants(name, command)) {
                    List<String> args = words(name + " " + argumentsOf(name) + " " + variant);
                    args.add(given);
                    String err = run(Map.of(), args);
                    count++;
                    String reported = isFile && isClient(command) ? "coordination.tls" : flag;
                    if (!APPLIED.matcher(err).find() && !unused(err).contains(reported)) {
                        ignored.add(args + ": " + err);
                    }
                }
            }
        }
        assertEquals("", String.join("", ignored));
        assertTrue(count > 150, "count=" + count);
    }

    private static boolean isClient(CommandSpec command) {
        OptionSpec brokers = command.findOption("--brokers");
        return brokers != null && brokers.type() == String.class;
    }

    private static List<String> variants(String name, CommandSpec command) {
        if (isClient(command)) {
            return List.of("--brokers no-port", "--coordination local:");
        }
        return name.equals("metadata move") ? List.of("", "--live", "--abort") : List.of("");
    }

    @Test
    void shouldStillSendAndSayThatTlsIsNotUsed() {
        try (Broker broker = startBroker("local:")) {
            broker.client().admin().createTopic("t", 1, 1);
            CommandRun run = CommandRun.withInput("pear\n", "produce", "t", "--tls", "--brokers", broker.address());
            assertEquals(0, run.exitCode(), run.describe());
            assertTrue(
                    run.err().matches("(?s)warning: --tls has no effect.*WITHOUT TLS.*--command-config.*"), run.err());
            assertEquals(
                    "",
                    CommandRun.of("topic", "list", "--brokers", broker.address())
                            .err());
        }
    }

    @Test
    void shouldNotListMembersInPlaintextIfTlsIsGiven() {
        try (Broker broker = startBroker(ensemble)) {
            String list = "coordination members list " + broker.coordination();
            assertEquals("", run(Map.of(), words(list)));
            assertTrue(run(Map.of(), words(list + " --tls --timeout 1")).contains("no member replies"));
        }
    }

    @Test
    void shouldJudgeByTheAddressWhereverItComesFrom() throws IOException {
        for (String address : List.of("no-port", "PLAINTEXT://no-port", "local:")) {
            Set<String> expected = address.equals("local:") ? Set.of() : Set.of("--tls");
            assertEquals(expected, unused(run(Map.of("TIDEMARK_BROKERS", address), words("topic list --tls"))));
            for (String source : List.of("--brokers ", "--bootstrap-server ", "--coordination ")) {
                assertEquals(expected, unused(run(Map.of(), words("topic list --tls " + source + address))));
            }
            assertEquals(expected, unused(withFile(Map.of(), "bootstrap.servers=" + address, "topic list --tls")));
        }
    }

    // A plaintext client without a login applies none of these keys.
    @Test
    void shouldNameEachKeyThatAClientDoesNotApply() throws IOException {
        Set<String> keys = new TreeSet<>(SecurityConfig.KEYS);
        CoordinationSecurity.SETTINGS.forEach(name -> keys.add("coordination." + name));
        keys.removeAll(Set.of("security.protocol", "security.inter.broker.protocol"));
        for (String key : keys) {
            String err = withFile(
                    Map.of(),
                    "security.protocol=PLAINTEXT\n" + key + "=" + valueOf(key),
                    "topic list --brokers no-port");
            boolean isRejected = err.contains(" is set, but ") || err.contains("SASL needs");
            assertTrue(isRejected || unused(err).contains(key), key + ": " + err);
            assertFalse(err.contains("sesame"), err);
        }
    }

    @Test
    void shouldNotWarnAboutKeysThatAreApplied() throws IOException {
        String file = """
                security.protocol=SASL_SSL
                ssl.truststore.location=ca
                ssl.truststore.type=PEM
                ssl.keystore.location=key
                ssl.keystore.password=x
                ssl.enabled.protocols=TLSv1.3
                ssl.endpoint.identification.algorithm=
                sasl.mechanism=SCRAM-SHA-256
                sasl.username=u
                sasl.password=x
                """;
        String err = withFile(
                Map.of("TIDEMARK_OPTS", "", "TIDEMARK_MY_PASSWORD", "x"), file, "topic list --brokers no-port");
        assertTrue(err.startsWith("tidemark topic list: not an address"), err);
    }

    @Test
    void shouldWarnAboutKeysInTheEnvironmentAndStartNoBroker() {
        Map<String, String> environment = Map.of("TIDEMARK_SECURITY_PROTOCOL", "SSL");
        assertEquals(environment.keySet(), unused(run(environment, words("topic list --brokers no-port"))));
        // The data directory is a file, so that the broker does not start in any case.
        String err = run(environment, words("broker --id 1 --data DIR/credentials.pem --coordination local:"));
        assertTrue(err.startsWith("tidemark broker: TIDEMARK_SECURITY_PROTOCOL has no effect"), err);
    }

    @Test
    void shouldLeaveTheVariablesOfASpringClientToThatClient() {
        // The data directory is a file, so that the start ends after the check.
        List<String> errors = Stream.of(Map.of("TIDEMARK_CLIENT_SASL_USERNAME", "u"), Map.<String, String>of())
                .map(environment ->
                        run(environment, words("broker --id 1 --data DIR/credentials.pem --coordination local:")))
                .toList();
        assertEquals(errors.get(1), errors.get(0));
    }

    private String valueOf(String key) {
        return switch (key.substring(key.lastIndexOf('.') + 1)) {
            case "tls", "hostname", "plaintext", "anonymous" -> "true";
            case "type" -> "PEM";
            case "auth" -> "required";
            case "algorithm" -> "https";
            case "protocols" -> "TLSv1.3";
            case "mechanism", "mechanisms", "protocol" -> "SCRAM-SHA-256";
            case "ms" -> "1000";
            case "file" -> credentials.toString().replace('\\', '/');
            case "config" ->
                "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"u\" password=\"sesame\";";
            default -> "sesame";
        };
    }

    private Broker startBroker(String coordination) {
        return Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory.resolve("cluster"))
                .coordination(coordination)
                .lanes(1)
                .segmentBytes(1 << 20)
                .build());
    }

    private static Stream<CommandSpec> all(CommandLine line) {
        return Stream.concat(
                Stream.of(line.getCommandSpec()),
                line.getSubcommands().values().stream().flatMap(SecurityOptionsTest::all));
    }

    private static String argumentsOf(String command) {
        return ARGUMENTS
                .lines()
                .filter(line -> line.startsWith(command + ": "))
                .map(line -> line.substring(command.length() + 1))
                .collect(Collectors.joining());
    }

    private List<String> words(String line) {
        return new ArrayList<>(Stream.of(line.strip().split(" +"))
                .map(word -> word.replace("ENSEMBLE", ensemble).replace("DIR", directory.toString()))
                .toList());
    }

    /** Returns the names that the warnings report. */
    private static Set<String> unused(String err) {
        Set<String> names = new TreeSet<>();
        Pattern.compile("(?m)^warning: (.*?) ha(s|ve) no effect")
                .matcher(err)
                .results()
                .forEach(match -> names.addAll(List.of(match.group(1).split(", "))));
        return names;
    }

    private String withFile(Map<String, String> environment, String content, String line) throws IOException {
        Files.writeString(directory.resolve("client"), content);
        return run(environment, words(line + " --command-config DIR/client"));
    }

    /** Returns the standard error. */
    private static String run(Map<String, String> environment, List<String> args) {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Tidemark.run(terminal(err), environment, args.toArray(String[]::new));
        return err.toString(UTF_8);
    }

    private static Terminal terminal(OutputStream err) {
        return new Terminal(
                InputStream.nullInputStream(),
                new PrintStream(OutputStream.nullOutputStream(), true, UTF_8),
                new PrintStream(err, true, UTF_8),
                false,
                /* isPiped= */ false);
    }
}
