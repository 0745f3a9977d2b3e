package io.tidemark.examples.orders;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the order service on Spring Boot 4. */
@Tag("slow")
final class ShopTest {
    @Test
    void shouldBillEveryGoodOrderAndKeepTheBadOnes(@TempDir Path directory) throws InterruptedException {
        assertEquals(
                Set.of(
                        "100 orders are billed",
                        "dead letter: key=garbled, attempts=1, error=com.fasterxml.jackson.core.JsonParseException",
                        "dead letter: key=refund, attempts=3, error=java.lang.IllegalArgumentException"),
                Set.copyOf(Shop.run(directory)));
    }

    @Test
    void shouldShowTheServiceInTheGuide() throws IOException {
        String source = Files.readString(Path.of("src/main/java/io/tidemark/examples/orders/OrderService.java"));
        String service = source.substring(source.indexOf("@Service"));

        assertTrue(Files.readString(Path.of("../docs/guide/spring-boot.md")).contains(service));
        assertTrue(service.lines().filter(line -> !line.isBlank()).count() <= 15, service);
    }
}
