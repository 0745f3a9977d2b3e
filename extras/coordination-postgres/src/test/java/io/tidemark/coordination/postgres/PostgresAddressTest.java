package io.tidemark.coordination.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Coordinations;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PostgresAddressTest {
    private static PostgresAddress parse(String uri) {
        return PostgresAddress.parse(URI.create(uri));
    }

    @Test
    void shouldReadEveryPart() {
        assertEquals(
                new PostgresAddress(
                        List.of("db_1:5432", "db2:6432"), "my shop", "app", new Location("Ops", "eu.orders", "/a/b")),
                parse("postgresql://db_1,db2:6432/my%20shop/eu.orders/a/b/?user=app&schema=Ops"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"postgresql://[::1]/shop", "postgresql://[::1]:5432/shop/", "postgresql://[::1]/shop/tidemark"})
    void shouldHaveDefaults(String uri) {
        assertEquals(
                new PostgresAddress(List.of("[::1]:5432"), "shop", "", new Location("", "tidemark", "")), parse(uri));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            postgresql://app:s3cret@db/shop          | credentials file
            postgresql://app:s3cret/x@db/shop        | NAME:PORT
            postgresql://db/shop?password=s3cret     | credentials file
            postgresql://db/shop?sslmode=require     | tls settings
            postgresql://db/shop?user=a&user=s3cret  | once each
            postgresql://db/shop#s3cret              | '#'
            postgresql://db/shop?schema=a%22;s3cret  | the schema must
            postgresql://db/shop/a;s3cret            | name of a cluster
            postgresql://db/shop//a                  | name of a cluster
            postgresql://db,/shop                    | a host is missing
            postgresql://db:65536/shop               | NAME:PORT
            postgresql:///shop                       | a host is missing
            postgresql:shop                          | a host is missing
            postgresql://db                          | no database
            postgresql://db/                         | no database
            """)
    void shouldRejectWithoutQuoting(String uri, String advice) {
        String message =
                assertThrows(IllegalArgumentException.class, () -> parse(uri)).getMessage();
        assertTrue(message.contains(advice) && !message.contains("s3cret"), message);
    }

    /** Brokers and commands parse a URI before they quote it. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "jdbc:postgresql://db/s?password=s3cret",
                "postgres://db/s?password=s3cret",
                "postgresql://a:s3cret@db/s"
            })
    void shouldRejectAPastedConnectionStringEarly(String uri) {
        String message = assertThrows(IllegalArgumentException.class, () -> Coordinations.parse(uri))
                .getMessage();
        assertTrue(message.contains("credentials file") && !message.contains("s3cret"), message);
    }
}
