package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.backup.Backup;
import io.tidemark.backup.Restore;
import io.tidemark.broker.Broker;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/** The beans with which the manual backs an application up and restores it. */
@Tag("slow")
final class BackupBeansTest {
    @TempDir
    Path directory;

    static class Billing {
        final List<String> seen = new CopyOnWriteArrayList<>();

        @Bean
        static NewTopic orders() {
            return NewTopic.builder("orders").partitions(1).build();
        }

        @Bean
        static Backup backup(Client client, Environment environment) {
            return Backup.builder(environment.getRequiredProperty("location")).start(client);
        }

        @TidemarkListener(topic = "orders", group = "billing", id = "billing")
        void on(String order) {
            seen.add(order);
        }
    }

    /** Everything that the starter runs needs the client, and so waits for this bean. */
    static class Restoring {
        @Bean
        Client restoredClient(Broker broker, Environment environment) {
            Client client = broker.client();
            Restore.builder(environment.getRequiredProperty("location"))
                    .plan(client)
                    .run();
            return client;
        }
    }

    @BeforeEach
    void createLocation() throws IOException {
        Files.createDirectories(directory.resolve("backup"));
    }

    private String location() {
        return directory.resolve("backup").toString();
    }

    private ApplicationContextRunner service(String data) {
        return new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(TidemarkAutoConfiguration.class, TidemarkListenerAutoConfiguration.class))
                .withUserConfiguration(Billing.class)
                .withPropertyValues(
                        "tidemark.broker-id=1",
                        "tidemark.data-directory=" + directory.resolve(data),
                        "tidemark.coordination=local:",
                        "location=" + location());
    }

    @Test
    void shouldContinueAfterARestoreInTheClientBean() {
        service("lost").run(context -> {
            TidemarkTemplate template = context.getBean(TidemarkTemplate.class);
            template.send("orders", null, "pears").join();
            await("the first order", () -> context.getBean(Billing.class).seen.contains("pears"));
            context.getBean(ListenerRegistry.class).get("billing").stop();
            Admin admin = context.getBean(Client.class).admin();
            TopicPartition orders = new TopicPartition("orders", 0);
            await("the commit", () -> admin.listConsumerGroupOffsets("billing").containsKey(orders));
            template.send("orders", null, "plums").join();
            await("the writer", context.getBean(Backup.class)::isWriter);
            Backup.builder(location()).runOnce(context.getBean(Client.class));
        });

        service("new").withUserConfiguration(Restoring.class).run(context -> {
            await("the second order", () -> !context.getBean(Billing.class).seen.isEmpty());
            assertEquals(List.of("plums"), context.getBean(Billing.class).seen);
        });
    }
}
