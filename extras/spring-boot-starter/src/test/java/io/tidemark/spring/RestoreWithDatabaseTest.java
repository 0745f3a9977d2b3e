package io.tidemark.spring;

import static io.tidemark.spring.DatabaseApplication.MANAGER;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Each start has an empty data directory, and the same database. */
@Tag("slow")
@Tag("long")
final class RestoreWithDatabaseTest extends DatabaseCase {
    @Test
    void shouldRejectARestoreWithASharedCoordinationStore() {
        assertFails(
                "needs one embedded broker with tidemark.coordination=local:",
                Object.class,
                "--tidemark.coordination=datasource:orders",
                "--tidemark.backup.location=" + directory.resolve("unused"),
                "--tidemark.backup.restore-if-empty=true");
    }

    @Test
    void shouldReportTheRowsThatWaitForTheLostCluster() throws IOException {
        String[] settings = {
            "--tidemark.outbox.name=restored",
            "--tidemark.backup.location=" + Files.createDirectories(directory.resolve("backup")),
            "--tidemark.backup.restore-if-empty=true"
        };
        try (var lost = run(List.of(), settings)) {
            lost.getBean(TidemarkTemplate.class).send("mail", "key", "sent").join();
            TidemarkOutbox outbox = lost.getBean(TidemarkOutbox.class);
            await("the relay", () -> outbox.status().isRelay());
            outbox.close();
            new TransactionTemplate(lost.getBean(MANAGER, PlatformTransactionManager.class))
                    .executeWithoutResult(status -> outbox.send("mail", "key", "left"));
        }

        try (var restored = run(List.of(), settings);
                Consumer consumer = restored.getBean(Client.class).consumer()) {
            var health = healthOf(restored);
            await("the statement", () -> health.get().details().toString().contains("UPDATE public.tidemark_outbox"));
            TopicPartition mail = new TopicPartition("mail", 0);
            assertEquals(1, consumer.endOffsets(List.of(mail)).get(mail));
        }
    }
}
