package io.tidemark.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.ClientConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;

final class TidemarkPropertiesTest {
    private static final String REQUIRED = """
            tidemark:
              broker-id: 1
              data-directory: data
              coordination: "local:"
            """;

    @ParameterizedTest
    @ValueSource(strings = {"min.isr: 3", "min-isr: 3", "minIsr: 3", "min_isr: 3", "min: {isr: 3}", "'[min.isr]': 3"})
    void shouldAcceptEverySpelling(String line) throws IOException {
        assertEquals(3, read(REQUIRED + "  " + line, Map.of()).brokerConfig().minIsr());
    }

    @ParameterizedTest
    @ValueSource(strings = {"TIDEMARK_MIN_ISR", "TIDEMARK_MINISR", "tidemark_min_isr"})
    void shouldLetAVariableOverrideAnotherSpelling(String name) throws IOException {
        var properties = read(REQUIRED + "  min-isr: 3", Map.of(name, "1"));

        assertEquals(1, properties.brokerConfig().minIsr());
    }

    @Test
    void shouldJoinListsAndReplaceThemWhole() throws IOException {
        String yaml = REQUIRED + "  broker-users: [a, b]\n  client.bootstrap-servers: ['a:1', 'b:2', 'c:3']";

        assertEquals(
                List.of("a", "b"),
                read(yaml, Map.of()).brokerConfig().security().brokerUsers());
        assertEquals(Optional.of("a:1,b:2,c:3"), read(yaml, Map.of()).bootstrapServers());
        assertEquals(
                Optional.of("d:4"),
                read(yaml, Map.of("TIDEMARK_CLIENT_BOOTSTRAPSERVERS_0", "d:4")).bootstrapServers());
    }

    @Test
    void shouldKeepTheCommasOfACoordinationUri() throws IOException {
        String uri = "zk://a:2181,b:2181/tidemark";

        assertEquals(
                uri,
                read(REQUIRED, Map.of("TIDEMARK_COORDINATION", uri))
                        .brokerConfig()
                        .coordination());
    }

    @Test
    void shouldKeepClientKeysApartFromBrokerKeys() throws IOException {
        var properties = read(
                "tidemark.client: {request-timeout-ms: 1500, idleYieldUs: 5, fetch.max.bytes: 4096}",
                Map.of("TIDEMARK_CLIENT_SOCKET_CONNECTION_SETUP_TIMEOUT_MS", "700"));

        assertFalse(properties.asksForBroker());
        assertEquals(
                ClientConfig.builder()
                        .requestTimeout(Duration.ofMillis(1500))
                        .connectTimeout(Duration.ofMillis(700))
                        .idleYield(Duration.ofNanos(5000))
                        .prefetchBytes(4096)
                        .build(),
                properties.clientConfig());
    }

    @Test
    void shouldIgnoreVariablesOfOtherSoftware() throws IOException {
        var properties = read(
                "other: 1",
                Map.of(
                        "TIDEMARK_OPTS", "-Xmx1g",
                        "TIDEMARK_HOME", "/opt/tidemark",
                        "TIDEMARK_PORT", "tcp://127.0.0.1:9092",
                        "TIDEMARK_KAFKA_PORT", "tcp://127.0.0.1:9092",
                        "TIDEMARK_PORT_9092_TCP_PORT", "9092",
                        "TIDEMARK_SERVICE_HOST", "127.0.0.1"));

        assertFalse(properties.asksForBroker());
    }

    @Test
    void shouldReadUnitsAndIgnoreTheVariableOfTheCommandLine() throws IOException {
        var properties = read(
                REQUIRED + "  retention-ms: 30d\n  client.request-timeout-ms: 90s",
                Map.of("TIDEMARK_SEGMENT_BYTES", "10MB", "TIDEMARK_BROKERS", "h:1"));

        assertEquals(Duration.ofDays(30), properties.brokerConfig().retentionAge());
        assertEquals(10 << 20, properties.brokerConfig().segmentBytes());
        assertEquals(Duration.ofSeconds(90), properties.clientConfig().requestTimeout());
    }

    @Test
    void shouldRejectAMisspelledVariable() {
        var thrown = assertThrows(
                InvalidPropertiesException.class, () -> read(REQUIRED, Map.of("TIDEMARK_RETENTON_MS", "-1")));

        assertTrue(thrown.getMessage().contains("did you mean tidemark.retention-ms?"), thrown::getMessage);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            retension-ms: 1            | key=tidemark.retension-ms, source=Byte array resource [yaml] - 5:17 (did you
            client.acks: all           | unknown key: key=tidemark.client.acks
            sasl-pasword: secret       | did you mean tidemark.sasl-password?
            broker.id: 2               | tidemark.broker-id is set twice
            session-ttl-ms: 6GiB       | session.ttl.ms must be a whole number
            rack: ${MISSING}           | a placeholder has no value: key=tidemark.rack, value=${MISSING}
            sasl-password: secret${x}  | a placeholder has no value: key=tidemark.sasl-password
            broker-enabled: maybe      | must be true or false: tidemark.broker-enabled=maybe
            """)
    void shouldExplainBadInput(String line, String message) {
        var thrown = assertThrows(InvalidPropertiesException.class, () -> {
            var properties = read(REQUIRED + "  " + line, Map.of());
            assertTrue(properties.asksForBroker());
            properties.brokerConfig();
        });

        assertTrue(thrown.getMessage().contains(message), thrown::getMessage);
        assertFalse(thrown.getMessage().contains("secret"), thrown::getMessage);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " "})
    void shouldNotUseTheWorkingDirectoryForAnEmptyDataDirectory(String value) throws IOException {
        var properties = read(REQUIRED, Map.of("TIDEMARK_DATA_DIRECTORY", value));

        assertThrows(InvalidPropertiesException.class, properties::brokerConfig);
    }

    @Test
    void shouldResolvePlaceholdersButLeaveTidemarksOwn() throws IOException {
        String yaml = "app: orders\ntidemark.client.sasl: {username: '${app}', password: '${env:%s}'}";
        var unset = read(yaml.formatted("TIDEMARK_UNSET"), Map.of());

        assertEquals(
                Optional.of("orders"),
                read(yaml.formatted("PATH"), Map.of()).clientConfig().security().username());
        var thrown = assertThrows(InvalidPropertiesException.class, unset::clientConfig);
        assertTrue(thrown.getMessage().contains("TIDEMARK_UNSET"), thrown::getMessage);
    }

    @Test
    void shouldDescribeEveryKeyToTheIde() throws IOException {
        String json = Files.readString(Path.of("src/main/resources/META-INF/spring-configuration-metadata.json"))
                .replaceAll("\\s*\\n\\s*", " ");

        for (String key : BrokerConfig.keys()) {
            assertDescribed(json, "tidemark." + key.replace('.', '-'), "\\w+");
        }
        PropertyNames.all().forEach(key -> assertDescribed(json, key.property(), "\\w+"));
        assertDescribed(json, "tidemark.session-ttl-ms", "String");
        assertDescribed(json, "tidemark.delete-topic-enable", "Boolean");
        assertDescribed(json, "tidemark.coordination", "String");
        assertFalse(json.matches(".*(`|]\\(|See topic keys).*"), json);
    }

    private static void assertDescribed(String json, String name, String type) {
        assertTrue(
                json.matches(".*\"" + name + "\", \"type\" : \"java.lang." + type + "\", \"description\".*"),
                () -> "describe the key and regenerate the metadata, as CONTRIBUTING.md explains: key=" + name);
    }

    private static TidemarkProperties read(String yaml, Map<String, Object> variables) throws IOException {
        ConfigurableEnvironment environment = new AbstractEnvironment() {};
        environment.getPropertySources().addLast(new SystemEnvironmentPropertySource("systemEnvironment", variables));
        new YamlPropertySourceLoader()
                .load("yaml", new ByteArrayResource(yaml.getBytes(UTF_8), "yaml"))
                .forEach(environment.getPropertySources()::addLast);
        ConfigurationPropertySources.attach(environment);
        return new TidemarkProperties(environment).checked();
    }
}
