package io.tidemark.remote.s3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStore.Listed;
import io.tidemark.log.io.ObjectStoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Servers with cold storage classes, or without conditional writes. */
@Tag("slow")
class StoreFeaturesTest {
    @TempDir
    Path directory;

    @BeforeAll
    static void useDummyCredentials() {
        S3Server.useDummyCredentials();
    }

    private static String object(String key, String storageClass) {
        return "<Contents><Key>p/d/" + key + "</Key><Size>7</Size><StorageClass>" + storageClass
                + "</StorageClass></Contents>";
    }

    @Test
    void shouldListSizesAndTheClassesThatCannotBeRead() throws IOException {
        final String page = "<ListBucketResult><IsTruncated>false</IsTruncated>" + object("a", "GLACIER")
                + object("b", "DEEP_ARCHIVE") + object("c", "GLACIER_IR") + object("d", "UNHEARD_OF")
                + "<Contents><Key>p/d/e</Key></Contents></ListBucketResult>";
        try (ScriptedServer server = new ScriptedServer();
                ObjectStore store = S3ObjectStore.open(server.location(""))) {
            server.handle(exchange -> ScriptedServer.reply(exchange, 200, page));

            assertEquals(
                    List.of(
                            new Listed("d/a", 7, true),
                            new Listed("d/b", 7, true),
                            new Listed("d/c", 7, false),
                            new Listed("d/d", 7, false),
                            new Listed("d/e", -1, false)),
                    store.listDetails("d/", "", 10));
            server.failWith(403, "InvalidObjectState");
            assertTrue(assertThrows(ObjectStoreException.class, () -> store.read("d/a", 0, 1))
                    .isColdObject());
        }
    }

    @Test
    void shouldRejectAServerThatLetsTwoWritersWinOnlyInALaterRound() throws IOException {
        final AtomicInteger version = new AtomicInteger();
        try (ScriptedServer server = new ScriptedServer()) {
            server.handle(exchange -> {
                final String expected =
                        Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst("If-Match"), "0");
                if (exchange.getRequestMethod().equals("PUT")) {
                    final int before = Integer.parseInt(expected);
                    final boolean wins = version.compareAndSet(before, before + 1) || before == 4;
                    ScriptedServer.reply(exchange, wins ? 200 : 412, "", "ETag", String.valueOf(before + 1));
                } else if (exchange.getRequestURI().getPath().contains("probe-")) {
                    ScriptedServer.reply(exchange, 200, "0", "ETag", version.toString());
                } else {
                    ScriptedServer.reply(exchange, 404, ScriptedServer.error("NoSuchKey", ""));
                }
            });

            assertRejected(server, "ignores the conditions of writes");
        }
    }

    private void assertRejected(ScriptedServer server, String problem) {
        final LogConfig config =
                LogConfig.builder().remote(server.location("").toString()).build();
        final Exception thrown = assertThrows(RemoteStoreException.class, () -> Log.openShared(directory, config));
        assertTrue(thrown.getMessage().contains(problem), thrown::getMessage);
    }

    @ParameterizedTest
    @CsvSource({
        "200, ignores the conditions of writes",
        "400, use a server that supports conditional writes",
        "501, use a server that supports conditional writes"
    })
    void shouldRejectAServerThatIgnoresOrRefusesConditions(int status, String problem) throws IOException {
        final AtomicInteger version = new AtomicInteger();
        try (ScriptedServer server = new ScriptedServer()) {
            server.handle(exchange -> {
                if (exchange.getRequestMethod().equals("PUT")) {
                    final String body = status == 200 ? "" : ScriptedServer.error("NotImplemented", "");
                    ScriptedServer.reply(exchange, status, body, "ETag", "v" + version.incrementAndGet());
                } else if (exchange.getRequestURI().getPath().contains("probe-")) {
                    ScriptedServer.reply(exchange, 200, "0", "ETag", "v" + version.get());
                } else {
                    ScriptedServer.reply(exchange, 404, ScriptedServer.error("NoSuchKey", ""));
                }
            });

            assertRejected(server, problem);
        }
    }
}
