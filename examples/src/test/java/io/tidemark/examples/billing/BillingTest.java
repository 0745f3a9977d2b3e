package io.tidemark.examples.billing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the outbox and the inbox on Spring Boot 4. */
final class BillingTest {
    @Test
    @Tag("slow")
    void shouldBillEachCommittedOrderOnce(@TempDir Path directory) throws Exception {
        OptionalProgram.require(LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        assertEquals("orders=20, rolledBack=5, deliveries=40, bills=20", Billing.run(directory));
    }

    @Test
    void shouldShowTheServiceInTheGuide() throws IOException {
        String source = Files.readString(Path.of("src/main/java/io/tidemark/examples/billing/Orders.java"));
        String guide = Files.readString(Path.of("../docs/guide/database-outbox.md"));
        assertTrue(guide.contains(source.substring(source.indexOf("import"))));
    }
}
