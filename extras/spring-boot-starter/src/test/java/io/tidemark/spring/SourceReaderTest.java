package io.tidemark.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.ClientConfig;
import io.tidemark.spring.PropertyNames.ConfigKey;
import io.tidemark.spring.PropertyNames.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.env.ConfigTreePropertySource;
import org.springframework.boot.env.SystemEnvironmentPropertySourceEnvironmentPostProcessor;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.support.PropertySourcesPlaceholderConfigurer;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** The starter finds a setting wherever Spring's binder does. */
final class SourceReaderTest {
    private static final ConfigKey RULES = new ConfigKey(Target.BROKER, "authorizer.rules.file");
    private static final ConfigKey SUPER_USERS = new ConfigKey(Target.BROKER, "super.users");

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({
        "shop, SHOP_TIDEMARK_AUTHORIZER_RULES_FILE",
        "shop_, SHOP_TIDEMARK_AUTHORIZERRULESFILE",
        "shop, shop_tidemark_authorizer_rules_file",
        "my-shop, MYSHOP_TIDEMARK_AUTHORIZER_RULES_FILE",
        "my-shop, MY_SHOP_TIDEMARK_AUTHORIZER_RULES_FILE",
        "my.shop, MY_SHOP_TIDEMARK_AUTHORIZER_RULES_FILE",
        "tidemark, TIDEMARK_TIDEMARK_AUTHORIZER_RULES_FILE"
    })
    void shouldPreferVariablesWithTheEnvironmentPrefix(String prefix, String name) {
        var environment = withPrefix(
                prefix, Map.of(name, "rules", "TIDEMARK_AUTHORIZER_RULES_FILE", "other", "TIDEMARK_SUPER_USERS", "a"));

        assertFinds("rules", environment);
        assertEquals("a", read(environment).values().get(SUPER_USERS));
    }

    @Test
    void shouldReportMisspelledAndMisplacedSecurityKeys() {
        SourceReader reader = read(withPrefix(
                "shop",
                Map.of("SHOP_TIDEMARK_SUPER_USER", "a", "BANK_TIDEMARK_SUPER_USERS", "a", "BANK_TIDEMARK_PORT", "1")));

        assertEquals(Map.of(), reader.values());
        assertTrue(reader.problems().toString().contains("did you mean tidemark.super-users?"));
        assertEquals(Set.of("BANK_TIDEMARK_SUPER_USERS"), reader.ignored());
    }

    @ParameterizedTest
    @ValueSource(strings = {"tide-mark.", "TideMark.", "\uFEFFtidemark.", "[tidemark]."})
    void shouldAcceptEverySpellingOfThePrefix(String prefix) {
        assertFinds("rules", of(new MapPropertySource("map", Map.of(prefix + "authorizer.rulesFile", "rules"))));
    }

    @ParameterizedTest
    @ValueSource(strings = {"authorizer-rules-file", "authorizer.rules.file", "authorizer.rules-file"})
    void shouldAskASourceThatListsNothing(String name) {
        var entries =
                Map.of("tidemark." + name, "rules", "tidemark.super-users[0]", "a", "tidemark.super-users[1]", "b");
        var environment = of(new PropertySource<>("vault") {
            @Override
            public Object getProperty(String property) {
                return entries.get(property);
            }
        });

        assertFinds("rules", environment);
        assertEquals("a;b", read(environment).values().get(SUPER_USERS));
    }

    @Test
    void shouldReadANestedEnvironment() {
        var inner = withPrefix("shop", Map.of("SHOP_TIDEMARK_AUTHORIZER_RULES_FILE", "rules"));

        assertFinds("rules", of(new PropertySource<>("nested", inner) {
            @Override
            public Object getProperty(String property) {
                return null;
            }
        }));
    }

    @Test
    void shouldReadAConfigurationTree() throws IOException {
        Path parent = Files.createDirectories(directory.resolve("tidemark/authorizer"));
        Files.writeString(parent.resolve("rules-file"), "rules");

        assertFinds("rules", of(new ConfigTreePropertySource("tree", directory)));
    }

    @Test
    void shouldJoinValuesThatAreLists() {
        for (Map<String, Object> entries : List.<Map<String, Object>>of(
                Map.of("tidemark.super-users", List.of("a", "b")),
                Map.of("tidemark.super-users", new String[] {"a", "b"}),
                Map.of("tidemark.super-users.0", "a", "tidemark.super-users.1", "b"))) {
            assertEquals(
                    Map.of(SUPER_USERS, "a;b"),
                    read(of(new MapPropertySource("map", entries))).values());
        }
    }

    @Test
    void shouldReadThePropertiesOfAPlaceholderConfigurer() {
        Properties local = new Properties();
        local.putAll(Map.of("tidemark.broker-users", "${admin}", "admin", "a", "tidemark.not-for-the-starter", "x"));
        var configurer = new PropertySourcesPlaceholderConfigurer();
        configurer.setProperties(local);

        runner().withPropertyValues("tidemark.broker-id=1", "tidemark.data-directory=" + directory)
                .withPropertyValues("tidemark.coordination=local:")
                .withBean(PropertySourcesPlaceholderConfigurer.class, () -> configurer)
                .run(context -> assertEquals(
                        List.of("a"),
                        context.getBean(BrokerConfig.class).security().brokerUsers()));
    }

    @Test
    void shouldRejectTheSecuritySettingsThatABeanReplaces() {
        runner().withPropertyValues("tidemark.ssl.client-auth=required", "tidemark.client.sasl-username=a")
                .withBean(
                        BrokerConfig.class,
                        () -> BrokerConfig.builder()
                                .brokerId(1)
                                .dataDirectory(directory)
                                .coordination("local:")
                                .build())
                .withBean(ClientConfig.class, () -> ClientConfig.builder().build())
                .run(context -> assertUnused(context, "[tidemark.ssl-client-auth, tidemark.client.sasl-username]"));
    }

    @Test
    void shouldRejectTheSecuritySettingsOfADisabledBrokerOnlyBesideAnUnprotectedClient() {
        ApplicationContextRunner disabled =
                runner().withPropertyValues("tidemark.broker-enabled=false", "tidemark.ssl-cluster-key-file=key.pem");
        disabled.run(context -> assertNull(context.getStartupFailure()));
        disabled.withPropertyValues(
                        "tidemark.client.bootstrap-servers=no-port", "tidemark.security-allow-anonymous=true")
                .run(context -> assertUnused(context, "[tidemark.ssl-cluster-key-file]"));
    }

    private static void assertUnused(AssertableApplicationContext context, String keys) {
        String message = String.valueOf(context.getStartupFailure());
        assertTrue(message.contains("have no effect") && message.contains("keys=" + keys), message);
    }

    private static ApplicationContextRunner runner() {
        return new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(TidemarkAutoConfiguration.class));
    }

    private static void assertFinds(String value, ConfigurableEnvironment environment) {
        Binder binder = Binder.get(environment);
        assertTrue(RULES.spellings().stream()
                .anyMatch(name -> value.equals(binder.bind(name, String.class).orElse(""))));
        assertEquals(value, read(environment).values().get(RULES));
        assertEquals(List.of(), read(environment).problems());
    }

    private static SourceReader read(ConfigurableEnvironment environment) {
        return new SourceReader(List.of(), environment);
    }

    private static ConfigurableEnvironment withPrefix(String prefix, Map<String, Object> variables) {
        var environment = of(new SystemEnvironmentPropertySource("systemEnvironment", variables));
        var application = new SpringApplication();
        application.setEnvironmentPrefix(prefix);
        new SystemEnvironmentPropertySourceEnvironmentPostProcessor().postProcessEnvironment(environment, application);
        return environment;
    }

    private static ConfigurableEnvironment of(PropertySource<?> source) {
        ConfigurableEnvironment environment = new AbstractEnvironment() {};
        environment.getPropertySources().addLast(source);
        return environment;
    }
}
