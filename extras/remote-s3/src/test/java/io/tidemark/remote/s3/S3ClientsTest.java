package io.tidemark.remote.s3;

import static io.tidemark.remote.s3.S3RepliesTest.assertFails;
import static io.tidemark.remote.s3.ScriptedServer.error;
import static io.tidemark.remote.s3.ScriptedServer.reply;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.retry.RetryingObjectStore;
import io.tidemark.remote.s3.host.Zeros;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** How stores share and replace clients, and how they adapt a conditional write to the server. */
class S3ClientsTest {
    private static final byte[] ONE = {1};

    private ScriptedServer server;
    private S3ObjectStore store;
    private ObjectStore once;

    @BeforeEach
    void start() throws IOException {
        S3Server.useDummyCredentials();
        server = new ScriptedServer();
        store = S3ObjectStore.open(server.location(""));
        once = store.singleAttempts(() -> S3ObjectStore.TIMEOUT);
    }

    @AfterEach
    void stop() throws IOException {
        store.close();
        server.close();
    }

    private ObjectStore openOther() {
        return S3ObjectStore.open(URI.create("s3://other/q?endpoint=" + server.endpoint()));
    }

    private InetSocketAddress connectionOf(ObjectStore user) throws IOException {
        user.delete("key");
        return server.requests.get(server.requests.size() - 1).getRemoteAddress();
    }

    private List<String> conditions() {
        return server.requests.stream()
                .map(request -> request.getRequestMethod() + " "
                        + request.getRequestHeaders().getFirst("If-Match"))
                .toList();
    }

    @Test
    void shouldShareAClientUntilItsLastStoreCloses() throws IOException {
        final InetSocketAddress first = connectionOf(store);
        try (ObjectStore other = openOther()) {
            assertEquals(first, connectionOf(other));
            store.close();
            store.close();
            assertEquals(first, connectionOf(other));
        }
        try (ObjectStore later = openOther()) {
            assertNotEquals(first, connectionOf(later));
        }
    }

    @Test
    @Tag("slow")
    void shouldServeAStoreWhileTheRequestsOfAnotherHangOrTimeOut() throws IOException {
        server.handle(exchange -> {
            if (exchange.getRequestURI().getPath().startsWith("/other")) {
                reply(exchange, 200, "");
            } else {
                exchange.sendResponseHeaders(200, 100);
                exchange.getResponseBody().write(1);
                exchange.getResponseBody().flush();
                server.stall();
            }
        });
        final List<InputStream> hung = new ArrayList<>();
        for (int i = 0; i < 70; i++) {
            hung.add(store.read("key", 0, 100));
        }

        try (ObjectStore other = openOther()) {
            other.delete("key");
            assertFails(
                    "TimeoutException",
                    () -> new RetryingObjectStore(store, () -> Duration.ofMillis(50)).get("key", 100));
            other.delete("key");
        }

        for (final InputStream in : hung) {
            assertEquals(1, in.read());
            in.close();
        }
    }

    @Test
    void shouldReplaceAClientWhosePoolAnErrorHasClosed() throws IOException {
        final AtomicInteger opened = new AtomicInteger();
        try (ObjectStore other = openOther()) {
            // The first stream gives the checksum, and the HTTP client reads the second.
            assertThrows(
                    OutOfMemoryError.class,
                    () -> store.put("key", 1, () -> {
                        if (opened.incrementAndGet() == 2) {
                            throw new OutOfMemoryError("a full heap");
                        }
                        return new Zeros();
                    }));

            assertEquals("\"1\"", other.replace("key", null, ONE));
            assertEquals("\"1\"", once.replace("key", null, ONE));
        }
    }

    /** MinIO closes it without saying so. */
    @Test
    void shouldNotUseTheConnectionOfARejectedWriteAgain() throws IOException {
        final InetSocketAddress first = connectionOf(store);
        server.failWith(412, "PreconditionFailed");
        assertNull(once.replace("key", null, ONE));
        server.handle(exchange -> reply(exchange, 200, ""));

        assertNotEquals(first, connectionOf(once));
    }

    @ParameterizedTest
    @ValueSource(strings = {"WHEN_REQUIRED", "WHEN_SUPPORTED"})
    void shouldSendOneRequestWithOneChecksumThroughTheApplicationsClient(RequestChecksumCalculation checksums)
            throws IOException {
        server.failWith(500, "InternalError");
        try (S3Client client = S3Client.builder()
                        .endpointOverride(URI.create(server.endpoint()))
                        .region(Region.US_EAST_1)
                        .forcePathStyle(true)
                        .requestChecksumCalculation(checksums)
                        .build();
                S3ObjectStore opened = S3ObjectStore.open(URI.create("s3://bucket"), client)) {
            final var calls = S3RepliesTest.everyCall(opened.singleAttempts(() -> S3ObjectStore.TIMEOUT));

            calls.forEach(call -> assertFails("status=500", call));

            assertEquals(calls.size(), server.requests.size());
            final var headers = server.requests.get(0).getRequestHeaders();
            assertNotEquals(headers.containsKey("Content-MD5"), headers.containsKey("x-amz-sdk-checksum-algorithm"));
        }
    }

    /** Answers as a server whose object has the ETag "1", and that accepts only this form of it in a condition. */
    private void acceptOnly(String condition) {
        server.handle(exchange -> {
            final String sent = exchange.getRequestHeaders().getFirst("If-Match");
            if (sent == null || sent.equals(condition)) {
                reply(exchange, 200, "", "ETag", "\"1\"");
            } else {
                reply(exchange, 412, error("PreconditionFailed", ""));
            }
        });
    }

    @Test
    void shouldOmitQuotesForAServerThatRejectsThem() throws IOException {
        acceptOnly("1");

        assertEquals("\"1\"", store.replace("key", "\"1\"", ONE));
        assertEquals("\"1\"", store.replace("key", "\"1\"", ONE));
        assertNull(store.replace("key", "\"0\"", ONE));

        assertEquals(List.of("PUT \"1\"", "HEAD null", "PUT 1", "PUT 1", "PUT 0"), conditions());
    }

    /** A server might ignore a condition without quotes, and a fenced writer would then overwrite the manifest. */
    @Test
    void shouldKeepTheQuotesOfAStaleVersion() throws IOException {
        acceptOnly("\"1\"");

        assertNull(store.replace("key", "\"0\"", ONE));

        assertEquals(List.of("PUT \"0\"", "HEAD null"), conditions());
    }

    /** MinIO would accept the write, although the object of its condition is gone. */
    @Test
    void shouldNotWriteUncheckedAfterAHeadRequestHasFailedWithoutACode() throws IOException {
        server.handle(exchange -> {
            switch (exchange.getRequestMethod()) {
                case "PUT" -> reply(exchange, 200, "", "ETag", "\"1\"", "Server", "MinIO");
                case "HEAD" -> reply(exchange, 400, "");
                default -> reply(exchange, 404, error("NoSuchKey", ""));
            }
        });

        assertNull(once.replace("key", once.replace("key", null, ONE), ONE));

        assertEquals(List.of("PUT null", "HEAD null", "GET null"), conditions());
    }

    @Test
    void shouldRepeatAWriteAfterAConflictOnlyIfItsConditionStillHolds() throws IOException {
        server.handle(exchange -> {
            if (exchange.getRequestMethod().equals("PUT") && server.requests.size() != 3) {
                reply(exchange, 409, error("ConditionalRequestConflict", ""));
            } else {
                reply(exchange, 200, "", "ETag", "\"1\"");
            }
        });

        assertEquals("\"1\"", store.replace("key", "\"1\"", ONE));
        assertNull(store.replace("key", null, ONE));

        assertEquals(List.of("PUT \"1\"", "HEAD null", "PUT \"1\"", "PUT null", "HEAD null"), conditions());
    }
}
