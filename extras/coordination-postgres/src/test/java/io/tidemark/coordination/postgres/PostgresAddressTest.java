package io.tidemark.coordination.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.internal.UriLogin;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PostgresAddressTest {
    private static PostgresAddress parse(String uri) {
        return PostgresAddress.parse(UriLogin.of(uri));
    }

    @Test
    void shouldReadEveryPart() {
        assertEquals(
                new PostgresAddress(
                        List.of("db_1:5432", "db2:6432"),
                        "my shop",
                        "app",
                        new Location("Ops", "eu.orders", "/a/b"),
                        Map.of()),
                parse("postgresql://db_1,db2:6432/my%20shop/eu.orders/a/b/?user=app&schema=Ops"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"postgresql://[::1]/shop", "postgresql://[::1]:5432/shop/", "postgresql://[::1]/shop/tidemark"})
    void shouldHaveDefaults(String uri) {
        assertEquals(
                new PostgresAddress(List.of("[::1]:5432"), "shop", "", new Location("", "tidemark", ""), Map.of()),
                parse(uri));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            postgresql://app:s3cret%@db/shop         | escape
            postgresql://app:s3cret/x@db/shop        | NAME:PORT
            postgresql://db/shop?password=s3cret     | the user must
            postgresql://db/shop?sslkey=s3cret       | tls settings
            postgresql://db/shop?sslfactory=s3cret   | parameter sslfactory
            postgresql://db/shop?ssl=s3cret          | ssl must be
            postgresql://db/shop?gssencmode=require&gssEncMode=disable | two spellings
            postgresql://db/shop?sslmode=s3cret      | verify-full
            postgresql://db/shop?schema=             | no value
            postgresql://db/shop?user=a&user=s3cret  | once each
            postgresql://db/shop#s3cret              | malformed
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

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            postgres://app:a%2Fb%20%C3%BC@db/shop        | app       | a/b ü
            postgres://app:a+b&c=d#e@f:[^]@db:5432/shop  | app       | a+b&c=d#e@f:[^]
            postgresql://app@azure:x@db/shop             | app@azure | x
            postgresql://db/shop?password=x%26y&user=a@b | a@b       | x&y
            POSTGRES://shop:x@db                         | shop      | x
            """)
    void shouldSeparateThePassword(String uri, String user, String password) {
        UriLogin login = UriLogin.of(Coordinations.parse(uri).toString());
        assertEquals(password, login.credentials().orElseThrow().password().reveal());
        assertTrue(login.uri().matches("postgresql://db(:5432)?(/shop)?\\?user=" + user), login.uri());
        assertEquals(parse("postgresql://db/shop?user=" + user), PostgresAddress.parse(login));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            sslmode=require&channel_binding=require   | {channelBinding=require, sslmode=require}
            options=endpoint%3Dep-1&connect_timeout=9 | {options=endpoint=ep-1}
            pgbouncer=true&supa=base-pooler.x         | {}
            ssl=true&sslrootcert=/ca.pem              | {sslmode=verify-full, sslrootcert=/ca.pem}
            ssl=true&sslmode=require                  | {sslmode=require}
            channelBinding=require&ApplicationName=a  | {ApplicationName=a, channelBinding=require}
            targetServerType=primary&ssl=false        | {}
            currentSchema=a,b&prepareThreshold=0      | {currentSchema=a,b}
            """)
    void shouldTranslateTheParametersOfProviders(String query, String expected) {
        assertEquals(
                expected, new TreeMap<>(parse("postgres://db/shop?" + query).properties()).toString());
    }

    /** Brokers and commands parse a URI before they quote it. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "jdbc:postgresql://db/s?password=s3cret",
                "postgress://db/s?password=s3cret",
                "postgres:/a:s3cret@db/s",
                "a:s3cret@db/s",
                "host=db password=s3cret",
                "postgres://a:s3cret/s",
                "postgres://a:1/s3cret@db/s",
                "postgres://a:1?x=s3cret@db/s",
                "postgres://a:x@y/s3cret@db/s",
                "postgres://db/s?user=a&password=x&s3cret",
                "postgres://db/s?user=a;password=s3cret",
                "postgres://db/s&password=s3cret",
                "postgres://db/s?sslpassword=s3cret"
            })
    void shouldRejectAPastedConnectionStringEarly(String uri) {
        String message = assertThrows(IllegalArgumentException.class, () -> Coordinations.parse(uri))
                .getMessage();
        assertTrue(message.contains("credentials file") && !message.contains("s3cret"), message);
    }
}
