package io.tidemark.spring;

import static io.tidemark.spring.DatabaseApplication.MANAGER;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import jakarta.servlet.Filter;
import jakarta.servlet.GenericServlet;
import jakarta.servlet.Servlet;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.AbstractScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.web.context.WebServerApplicationContext;
import org.springframework.boot.web.embedded.tomcat.TomcatServletWebServerFactory;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Beans use transactions and the outbox while their application starts. */
@Tag("slow")
class OutboxStartTest extends DatabaseCase {
    private static final String NAME = "--tidemark.outbox.name=start";

    record Json(int value) {}

    record Own(String text) {}

    static class Mails {
        final Set<String> seen = ConcurrentHashMap.newKeySet();

        @TidemarkListener(topic = "mail", group = "mail")
        void on(String mail) {
            seen.add(mail);
        }
    }

    /** A send needs each of these beans, or examines it. */
    static class Encoding {
        @Bean
        static ObjectMapper mapper() {
            return new ObjectMapper();
        }

        @Bean
        static ValueCodec<Own> own() {
            return ValueCodec.of(own -> own.text().getBytes(StandardCharsets.UTF_8), bytes -> new Own(""));
        }

        @Bean
        static Topic<String> orders() {
            return Topic.of("orders", ValueCodec.utf8());
        }

        @Bean
        static FactoryBean<?> untyped() {
            return new FactoryBean<>() {
                @Override
                public Object getObject() {
                    return "";
                }

                @Override
                public Class<?> getObjectType() {
                    return String.class;
                }
            };
        }
    }

    /** Sends on three threads, and waits for them while it holds Spring's lock. */
    @Lazy(false)
    static class WarmUp {
        WarmUp(TidemarkOutbox outbox, @Qualifier(MANAGER) PlatformTransactionManager manager) throws Exception {
            List<FutureTask<?>> sends = Stream.of("text", new Json(1), new Own("own"))
                    .<FutureTask<?>>map(value -> new FutureTask<>(() -> send(outbox, manager, value), null))
                    .toList();
            sends.forEach(send -> new Thread(send).start());
            await("the workers", () -> sends.stream().allMatch(FutureTask::isDone));
            for (FutureTask<?> send : sends) {
                send.get();
            }
        }
    }

    /** Tomcat creates the filters, and so the bean that sends, before Spring creates the other beans. */
    static class Web {
        @Bean
        static TomcatServletWebServerFactory tomcat() {
            TomcatServletWebServerFactory factory = new TomcatServletWebServerFactory(0);
            factory.setAddress(InetAddress.getLoopbackAddress());
            factory.setBaseDirectory(directory.resolve("tomcat").toFile());
            return factory;
        }

        @Bean
        static FilterRegistrationBean<Filter> first(WarmUp used) {
            return filterThatWrites("first ");
        }

        @Bean
        static FilterRegistrationBean<Filter> second() {
            return filterThatWrites("second ");
        }

        @Bean
        static ServletRegistrationBean<Servlet> servlet() {
            return new ServletRegistrationBean<>(new GenericServlet() {
                @Override
                public void service(ServletRequest request, ServletResponse response) throws IOException {
                    response.getWriter().write("servlet");
                }
            });
        }

        private static FilterRegistrationBean<Filter> filterThatWrites(String text) {
            return new FilterRegistrationBean<>((request, response, chain) -> {
                response.getWriter().write(text);
                chain.doFilter(request, response);
            });
        }
    }

    /** Like Flyway, it fails if the outbox has created its tables first. */
    @Import(DatabaseInitializationDependencyConfigurer.class)
    static class Migration {
        @Bean
        static AbstractScriptDatabaseInitializer migration(DataSource pool) {
            DatabaseInitializationSettings settings = new DatabaseInitializationSettings();
            settings.setSchemaLocations(List.of("classpath:io/tidemark/jdbc/postgresql.sql"));
            assertNull(sql.queryForObject("SELECT to_regclass('tidemark_outbox')::text", String.class));
            return new DataSourceScriptDatabaseInitializer(pool, settings);
        }
    }

    @BeforeEach
    void dropTables() {
        sql.execute("DROP TABLE IF EXISTS tidemark_outbox, tidemark_outbox_group, tidemark_inbox");
    }

    private static void send(TidemarkOutbox outbox, PlatformTransactionManager manager, Object value) {
        new TransactionTemplate(manager).executeWithoutResult(status -> outbox.send("mail", "key", value));
    }

    private static void awaitWarmUp(ConfigurableApplicationContext context) {
        Set<String> seen = context.getBean(Mails.class).seen;
        await("the mails", () -> seen.size() == 3);
        assertEquals(Set.of("text", "{\"value\":1}", "own"), seen);
    }

    @ParameterizedTest
    @CsvSource({"jdbc, none", "jdbc, servlet", "jpa, servlet"})
    void shouldSendFromWorkersOfABeanOrAFilterWithOneConnection(String profile, String webType) {
        try (var context = run(
                List.of(WarmUp.class, Web.class, Encoding.class, Migration.class, Mails.class),
                NAME,
                "--connections=1",
                "--spring.profiles.active=" + profile,
                "--spring.main.web-application-type=" + webType)) {
            awaitWarmUp(context);
        }
    }

    // The starter registers the application's filters again, to come before them.
    @Test
    void shouldKeepTheOrderOfTheFiltersInTomcat() throws IOException {
        try (var context = run(
                List.of(WarmUp.class, Web.class, Encoding.class, Mails.class),
                NAME,
                "--spring.main.web-application-type=servlet")) {
            int port = ((WebServerApplicationContext) context).getWebServer().getPort();

            try (InputStream reply =
                    URI.create("http://127.0.0.1:" + port).toURL().openStream()) {
                assertEquals("first second servlet", new String(reply.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
    }

    @Test
    void shouldSendInATransactionOfTheParentContext() {
        try (var parent = new AnnotationConfigApplicationContext()) {
            parent.registerBean(
                    MANAGER,
                    JdbcTransactionManager.class,
                    () -> new JdbcTransactionManager(new DriverManagerDataSource(url)));
            parent.refresh();
            SpringApplication application = application(List.of(WarmUp.class, Encoding.class, Mails.class));
            application.addInitializers(child -> child.setParent(parent));
            try (var child = application.run(NAME, "--spring.profiles.active=child")) {
                awaitWarmUp(child);
            }
        }
    }

    /** Spring does not know that this bean initializes the database. Like Flyway, it wants to be the first. */
    @Lazy(false)
    static class OwnSchema {
        OwnSchema(Environment environment) {
            assertEquals(List.of(), sql.queryForList("SELECT 1 FROM pg_class WHERE relname = 'tidemark_outbox'"));
            sql.execute("CREATE SCHEMA IF NOT EXISTS " + environment.getProperty("schema"));
        }
    }

    @DependsOn("outboxStartTest.OwnSchema")
    @Lazy(false)
    static class LaterWarmUp extends WarmUp {
        LaterWarmUp(TidemarkOutbox outbox, @Qualifier(MANAGER) PlatformTransactionManager manager) throws Exception {
            super(outbox, manager);
        }
    }

    private static ConfigurableApplicationContext runIn(String schema, Class<?>... beans) {
        return run(
                List.of(beans),
                NAME,
                "--connections=1",
                "--schema=" + schema,
                "--url=" + url + "&currentSchema=" + schema);
    }

    @Test
    void shouldStartAfterABeanThatCreatesTheSchema() {
        try (var quiet = runIn("public", OwnSchema.class)) {
            await(
                    "the relay",
                    () -> quiet.getBean(TidemarkOutbox.class).status().isRelay());
        }
        dropTables();
        try (var sending = runIn("sending", OwnSchema.class, LaterWarmUp.class, Encoding.class, Mails.class)) {
            awaitWarmUp(sending);
        }
        sql.execute("DROP SCHEMA sending CASCADE");
        assertFails("cannot create a table", Mails.class, NAME, "--url=" + url + "&currentSchema=never");
    }

    /** The first transaction is that of a tenant, whose connections have another search path. */
    @Lazy(false)
    static class Tenant {
        private static final ThreadLocal<String> CURRENT = new InheritableThreadLocal<>();

        Tenant(@Qualifier(MANAGER) PlatformTransactionManager manager, TidemarkOutbox outbox) {
            CURRENT.set("tenant");
            new TransactionTemplate(manager).executeWithoutResult(status -> {});
            CURRENT.remove();
        }

        @Bean(MANAGER)
        static JdbcTransactionManager manager() {
            AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
                @Override
                protected Object determineCurrentLookupKey() {
                    return CURRENT.get();
                }
            };
            router.setTargetDataSources(Map.of("tenant", new DriverManagerDataSource(url + "&currentSchema=tenant")));
            router.setDefaultTargetDataSource(new DriverManagerDataSource(url));
            router.afterPropertiesSet();
            return new JdbcTransactionManager(router);
        }
    }

    @Test
    void shouldCreateTheTablesInTheDefaultDatabaseDuringATenantsTransaction() {
        sql.execute("CREATE SCHEMA tenant");
        run(List.of(Tenant.class), NAME, "--spring.profiles.active=child").close();
        String find = "SELECT relnamespace::regnamespace::text FROM pg_class WHERE relname = 'tidemark_outbox'";
        assertEquals(List.of("public"), sql.queryForList(find, String.class));
    }

    @Lazy(false)
    static class LateTopic {
        LateTopic(ConfigurableListableBeanFactory beans) {
            beans.registerSingleton("late", Topic.of("mail", ValueCodec.of(value -> new byte[] {'!'}, bytes -> "!")));
        }
    }

    @Test
    void shouldUseATopicThatABeanRegisters() {
        try (var context = run(List.of(LateTopic.class, Mails.class), NAME)) {
            TidemarkOutbox outbox = context.getBean(TidemarkOutbox.class);
            send(outbox, context.getBean(MANAGER, PlatformTransactionManager.class), "text");
            await("the mail", () -> context.getBean(Mails.class).seen.contains("!"));
        }
    }

    /** The send needs this topic, which needs the bean that waits for the send. */
    static class Cyclic {
        Cyclic(WarmUp used) {}

        @Bean
        Topic<String> notes() {
            return Topic.of("notes", ValueCodec.utf8());
        }
    }

    /** A post-processor, and so created before the start of the outbox. */
    static class Early implements BeanPostProcessor {
        Early(BeanFactory beans, Environment environment) throws Exception {
            TidemarkOutbox outbox = beans.getBean(TidemarkOutbox.class);
            PlatformTransactionManager manager = beans.getBean(MANAGER, PlatformTransactionManager.class);
            if (environment.containsProperty("workers")) {
                var unused = new WarmUp(outbox, manager);
            } else {
                assertEquals("the outbox has not started", outbox.status().error());
                send(outbox, manager, "early");
            }
        }
    }

    @DependsOn(TidemarkOutbox.START_BEAN)
    static class Advised extends Early {
        Advised(BeanFactory beans, Environment environment) throws Exception {
            super(beans, environment);
        }
    }

    @Test
    void shouldLetAnEarlierBeanSendOnItsOwnThreadOrAfterTheAdvice() {
        try (var context = run(List.of(Early.class, Mails.class), NAME)) {
            await("the mail", () -> context.getBean(Mails.class).seen.contains("early"));
        }
        try (var context = run(List.of(Advised.class, Encoding.class, Mails.class), NAME, "--workers")) {
            awaitWarmUp(context);
        }
    }

    // Each case takes the 10 s of the wait.
    @Test
    @Tag("long")
    void shouldFailInsteadOfHangingIfAWorkerNeedsABeanThatWaitsForIt() {
        Throwable failure = assertThrows(RuntimeException.class, () -> run(List.of(Cyclic.class, WarmUp.class), NAME));
        assertTrue(
                NestedExceptionUtils.getMostSpecificCause(failure).getMessage().contains("static"));
        assertFails("@DependsOn(\"" + TidemarkOutbox.START_BEAN, Early.class, NAME, "--workers");
    }

    // Each call of the replacement would fail.
    @Test
    void shouldNotCallAReplacedOutboxOrNeedItsDatabase() {
        BeanFactoryPostProcessor replace = beans -> {
            ((BeanDefinitionRegistry) beans).removeBeanDefinition(TidemarkOutbox.BEAN);
            beans.registerSingleton(TidemarkOutbox.BEAN, new TidemarkOutbox(null, null, null, null));
        };
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        TidemarkAutoConfiguration.class,
                        TidemarkListenerAutoConfiguration.class,
                        TidemarkActuatorAutoConfiguration.class))
                .withBean(BeanFactoryPostProcessor.class, () -> replace)
                .withPropertyValues(
                        "tidemark.broker-id=1",
                        "tidemark.data-directory=" + directory.resolve("replaced"),
                        "tidemark.coordination=local:",
                        "management.health.tidemark.enabled=false",
                        "tidemark.outbox.name=start")
                .run(context -> {
                    assertNull(context.getStartupFailure());
                    assertFalse(healthOf(context).get().details().containsKey("outbox"));
                    var age = metersOf(context).get("tidemark.outbox.oldest.age");
                    assertTrue(age.timeGauge().value() == 0);
                });
    }
}
