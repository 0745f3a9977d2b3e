package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TlsConfigurationTest {
    @ParameterizedTest
    @CsvSource({
        "security.protocol=SSL, needs ssl.keystore.location",
        "security.protocol=TLS, must be one of",
        "security.protocol=SSL;security.inter.broker.protocol=PLAINTEXT, conflicts",
        "ssl.keystore.location=k;ssl.client.auth=required, needs ssl.truststore.location",
        "ssl.keystore.location=k;security.inter.broker.protocol=PLAINTEXT, security.allow.plaintext",
        "ssl.keystore.location=k;ssl.enabled.protocols=TLSv1, ssl.enabled.protocols must be",
        "ssl.keystore.location=k;ssl.key.password=${env:TIDEMARK_UNSET}, name=TIDEMARK_UNSET",
        "ssl.keystore.password=hunter2, ssl.keystore.location is not",
        "ssl.keystore.location=, must be a path"
    })
    void shouldRejectSettingsThatCannotWork(String lines, String expected) {
        String text =
                assertThrows(IllegalArgumentException.class, () -> parse(lines)).toString();
        assertTrue(text.contains(expected), text);
        assertFalse(text.contains("hunter2"), text);
    }

    @Test
    void shouldDefaultToTheSafeChoicesAndHidePasswords() throws IOException {
        BrokerConfig config = parse("ssl.keystore.location=k;ssl.keystore.password=hunter2");
        assertTrue(config.security().protocol().usesTls());
        assertTrue(config.security().verifyHostname());
        assertFalse(config.security().allowPlaintext());
        assertEquals(
                "hunter2", config.security().keyStorePassword().orElseThrow().reveal());
        assertFalse(config.toString().contains("hunter2"));
    }

    @Test
    void shouldFailBeforeTouchingTheDataDirectory(@TempDir Path root) {
        BrokerConfig config = SingleBroker.config(root.resolve("data"))
                .security(SecurityConfig.builder()
                        .keyStore(root.resolve("missing.pem"))
                        .build())
                .build();
        String text = assertThrows(BrokerStartException.class, () -> Broker.start(config))
                .toString();
        assertTrue(text.contains("missing.pem"), text);
        assertFalse(Files.exists(root.resolve("data")));
    }

    private static BrokerConfig parse(String lines) throws IOException {
        Properties properties = new Properties();
        properties.load(
                new StringReader(("broker.id=1;data.directory=d;coordination=local:;" + lines).replace(';', '\n')));
        return BrokerConfig.from(properties);
    }
}
