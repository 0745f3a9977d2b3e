package io.tidemark.remote.s3;

import static io.tidemark.remote.s3.ScriptedServer.error;
import static io.tidemark.remote.s3.ScriptedServer.reply;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.SecretLeaks;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStoreException;
import io.tidemark.log.io.ObjectStoreException.Kind;
import io.tidemark.remote.s3.host.Zeros;
import io.tidemark.testing.Sampled;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** The store against unusual replies and faults. The timeout is below the store's, so that no test passes by that. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class S3RepliesTest {
    private static final byte[] ONE = {1};

    private ScriptedServer server;
    private S3ObjectStore owner;

    /** Sends each request once, unless a test replaces it with the owner. */
    private ObjectStore store;

    @BeforeEach
    void start() throws IOException {
        SeaweedFs.useDummyCredentials();
        server = new ScriptedServer();
        owner = S3ObjectStore.open(server.location(""));
        store = owner.singleAttempts(() -> Duration.ofMinutes(10));
    }

    @AfterEach
    void stop() throws IOException {
        owner.close();
        server.close();
    }

    static List<Executable> everyCall(ObjectStore store) {
        return List.of(
                () -> store.put("key", 1, Zeros::new),
                () -> store.replace("key", null, ONE),
                () -> store.replace("key", "\"1\"", ONE),
                () -> store.get("key", 1),
                () -> store.read("key", 0, 1),
                () -> store.list("d/", "", 1),
                () -> store.delete("key"));
    }

    static IOException assertFails(String text, Executable call) {
        final IOException thrown = assertThrows(IOException.class, call);
        assertTrue(thrown.getMessage().contains(text), thrown::getMessage);
        return thrown;
    }

    private String read(long position, long length) throws IOException {
        try (InputStream in = store.read("key", position, length)) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    @Test
    void shouldSendConditionsAndOnlyMd5() throws IOException {
        assertEquals(List.of(), server.requests);

        assertEquals("\"1\"", store.replace("d/key", null, ONE));
        assertEquals("*", server.lastHeader("If-None-Match"));
        store.replace("d/key", "\"1\"", ONE);
        assertEquals("\"1\"", server.lastHeader("If-Match"));
        assertNull(server.lastHeader("If-None-Match"));
        assertEquals("VaVACK0bpYmqIQ0mKcHfQQ==", server.lastHeader("Content-MD5"));
        store.put("d/key", 1, Zeros::new);
        assertEquals("k7iFrf4NoInN9jSQT9WfcQ==", server.lastHeader("Content-MD5"));
        store.get("d/key", 1);

        for (final var request : server.requests) {
            assertEquals("/bucket/p/d/key", request.getRequestURI().toString());
            final String names = request.getRequestHeaders().keySet().toString();
            assertFalse(names.toLowerCase(Locale.ROOT).matches(".*(checksum|trailer).*"), names);
        }
    }

    @ParameterizedTest
    @CsvSource({"412, PreconditionFailed", "404, NoSuchKey", "404, ''"})
    void shouldReturnNullForAFailedCondition(int status, String code) throws IOException {
        server.handle(exchange -> reply(
                exchange,
                exchange.getRequestMethod().equals("PUT") ? status : 404,
                code.isEmpty() ? "" : error(code, "")));

        assertNull(store.replace("key", "\"1\"", ONE));
    }

    @ParameterizedTest
    @CsvSource({
        "404, NoSuchBucket, PERMANENT, the bucket does not exist",
        "403, AccessDenied, PERMANENT, 'status=403, code=AccessDenied; check that the bucket exists'",
        "501, NotImplemented, PERMANENT, conditional writes",
        "403, InvalidObjectState, PERMANENT, Glacier",
        "400, EntityTooLarge, PERMANENT, limits the size of a request",
        "413, '', PERMANENT, limits the size of a request",
        "400, ExpiredToken, PERMANENT, the credentials have expired",
        "400, AuthorizationHeaderMalformed, PERMANENT, check the region",
        "400, RequestTimeout, TRANSIENT, code=RequestTimeout",
        "400, RequestTimeoutException, TRANSIENT, code=RequestTimeoutException",
        "400, PriorRequestNotComplete, TRANSIENT, code=PriorRequestNotComplete",
        "400, InternalError, TRANSIENT, code=InternalError",
        "400, IncompleteBody, TRANSIENT, code=IncompleteBody",
        "502, '', TRANSIENT, status=502",
        "520, '', TRANSIENT, status=520",
        "400, ThrottlingException, THROTTLED, limits the rate",
        "403, RequestThrottled, THROTTLED, limits the rate",
        "509, BandwidthLimitExceeded, THROTTLED, limits the rate",
        "429, '', THROTTLED, limits the rate",
        "503, SlowDownRead, THROTTLED, limits the rate",
        "503, SlowDownWrite, THROTTLED, limits the rate",
        "503, TooManyRequests, THROTTLED, limits the rate",
        "503, Throttling, THROTTLED, limits the rate",
        "503, RequestLimitExceeded, THROTTLED, limits the rate",
        "503, SlowDown, THROTTLED, 'status=503, code=SlowDown'"
    })
    @Tag("slow")
    void shouldExplainAnErrorAfterOneRequest(int status, String code, Kind kind, String text) {
        server.failWith(status, code);

        for (final Executable call : everyCall(store)) {
            assertEquals(
                    kind,
                    assertInstanceOf(ObjectStoreException.class, assertFails(text, call))
                            .kind());
        }
        assertEquals(everyCall(store).size(), server.requests.size());
    }

    @ParameterizedTest
    @CsvSource({
        "507, XMinioStorageFull, ''",
        "500, InternalError, 'please try again.: cause(no space left on device)'",
        "400, XMinioAdminBucketQuotaExceeded, ''",
        "403, QuotaExceeded, ''"
    })
    void shouldReportAFullStoreAtOnce(int status, String code, String message) {
        server.handle(exchange -> reply(exchange, status, error(code, message)));

        assertThrows(NoSpaceException.class, () -> owner.put("key", 1, Zeros::new));
        assertThrows(NoSpaceException.class, () -> owner.replace("key", null, ONE));

        assertEquals(2, server.requests.size());
    }

    @Test
    void shouldNameTheRegionOfTheBucket() {
        server.handle(exchange -> reply(exchange, 301, "", "x-amz-bucket-region", "eu-central-1"));

        assertFails("put region=eu-central-1 in the location", () -> store.get("key", 1));
    }

    @Test
    void shouldNotTakeAnotherServerForAnEmptyStore() {
        server.failWith(404, "");
        assertFails("check the endpoint", () -> store.get("key", 1));
        assertFails("check the endpoint", () -> store.read("key", 0, 1));
        assertFails("check the endpoint", () -> store.replace("key", null, ONE));

        server.handle(exchange -> reply(exchange, 200, "<html></html>"));
        assertFails("no ETag", () -> store.get("key", 100));
        assertFails("no ETag", () -> store.replace("key", null, ONE));
        assertFails("no IsTruncated", () -> store.list("d/", "", 1));
    }

    @ParameterizedTest
    @CsvSource({"403, InvalidAccessKeyId", "400, " + SeaweedFs.ACCESS_KEY, "500, InternalError"})
    void shouldHideCredentialsThatTheServerRepeats(int status, String code) throws IOException {
        server.handle(exchange -> {
            final String echo = server.lastHeader("Authorization");
            reply(exchange, status, error(code, echo), "x-amz-request-id", echo);
        });

        try (SecretLeaks leaks = SecretLeaks.watch(SeaweedFs.ACCESS_KEY, SeaweedFs.SECRET_KEY)) {
            // At DEBUG, the SDK and the HTTP client print requests and replies.
            ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.INFO);
            everyCall(store).forEach(call -> leaks.check(assertThrows(IOException.class, call)));
            leaks.assertNone();
        }
        assertTrue(server.lastHeader("Authorization").contains(SeaweedFs.ACCESS_KEY));
    }

    @Test
    void shouldSendTheContentAgainAfterAFaultOfTheServer() throws IOException {
        store = owner;
        final CompletableFuture<String> second = new CompletableFuture<>();
        server.handle(exchange -> {
            if (server.requests.size() == 2) {
                second.complete(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            }
            reply(exchange, second.isDone() ? 200 : 500, "");
        });

        store.put("key", 7, () -> new ByteArrayInputStream("payload".getBytes(UTF_8)));

        assertTrue(Await.value(second).contains("payload"));
    }

    @Test
    void shouldNotRepeatAContentThatFails() throws IOException {
        store = owner;
        final AtomicInteger opened = new AtomicInteger();

        assertFails(
                "the disk fails",
                () -> store.put("key", 1, () -> {
                    opened.incrementAndGet();
                    throw new IOException("the disk fails");
                }));

        assertEquals(1, opened.get());
        assertTrue(server.requests.size() <= 1);
    }

    @Test
    void shouldReturnOnlyTheRequestedRange() throws IOException {
        server.handle(exchange -> reply(exchange, 200, "whole"));
        assertEquals("wh", read(0, 2));
        assertEquals("", read(5, 2));
        assertFails("not the requested range", () -> read(1, 2));

        server.handle(exchange -> reply(exchange, 206, "hole", "Content-Range", "bytes 1-4/5"));
        assertEquals("ho", read(1, 2));
        assertFails("not the requested range", () -> read(2, 2));

        server.handle(exchange -> reply(exchange, 206, "ho", "Content-Range", "bytes 1-4/5"));
        assertFails("ends early", () -> read(1, 4));
    }

    @Test
    void shouldThrowIfATransferBreaks() {
        server.handle(exchange -> {
            exchange.getResponseHeaders().add("ETag", "\"1\"");
            exchange.sendResponseHeaders(200, 100);
            exchange.getResponseBody().write(new byte[50]);
            exchange.getResponseBody().flush();
            throw new IOException("makes the server close the connection");
        });

        assertFails("the connection to the S3 server failed", () -> read(0, 100));
        assertFails("the connection to the S3 server failed", () -> store.get("key", 100));
    }

    private void stallAfterOneByte() {
        server.handle(exchange -> {
            exchange.sendResponseHeaders(200, 100);
            exchange.getResponseBody().write(1);
            exchange.getResponseBody().flush();
            server.stall();
        });
    }

    @Test
    void shouldNotWaitForTheRestOfAResponse() throws IOException {
        stallAfterOneByte();

        for (int i = 0; i < 3; i++) {
            try (InputStream in = store.read("key", 0, 100)) {
                assertEquals(1, in.read());
            }
        }
        assertEquals("\1", read(0, 1));
        assertFails("too large", () -> store.get("key", 99));
    }

    @Test
    void shouldUseAConnectionAgainAfterAWholeRange() throws IOException {
        server.handle(exchange -> reply(exchange, 206, "ho", "Content-Range", "bytes 1-2/5"));

        read(1, 2);
        read(1, 2);

        assertEquals(
                server.requests.get(0).getRemoteAddress(),
                server.requests.get(1).getRemoteAddress());
    }

    /** Returns a call that blocks in this phase. */
    private Executable stalledIn(String phase) {
        if (phase.equals("download")) {
            stallAfterOneByte();
        } else {
            server.handle(exchange -> server.stall());
        }
        return phase.equals("upload") ? () -> store.put("key", 1L << 30, Zeros::new) : () -> read(0, 100);
    }

    @ParameterizedTest
    @ValueSource(strings = {"upload", "reply", "download"})
    @Tag("slow")
    @Sampled
    void shouldEndACallThatMakesNoProgress(String phase) throws IOException {
        store = owner.singleAttempts(() -> Duration.ofMillis(300));

        final IOException thrown = assertThrows(IOException.class, stalledIn(phase));

        assertInstanceOf(SocketTimeoutException.class, thrown.getCause(), thrown::toString);
    }

    @ParameterizedTest
    @CsvSource({"upload, true", "reply, true", "download, true", "upload, false", "download, false"})
    @Tag("slow")
    @Sampled
    void shouldEndABlockedCallOnAnInterruptOrAClose(String phase, boolean interrupts) throws IOException {
        store = owner;
        final Executable call = stalledIn(phase);
        final CompletableFuture<Boolean> keepsFlag = new CompletableFuture<>();
        final Thread caller = new Thread(() -> {
            try {
                final Class<? extends IOException> type = interrupts ? InterruptedIOException.class : IOException.class;
                assertThrows(type, call);
                keepsFlag.complete(Thread.interrupted());
            } catch (final AssertionError e) {
                keepsFlag.completeExceptionally(e);
            }
        });
        caller.start();
        final String frames = phase.equals("download") ? ".*Net.poll.*Download.read.*" : ".*Net.poll.*";
        Await.until(
                () -> "the call blocks",
                () -> !server.requests.isEmpty()
                        && List.of(caller.getStackTrace()).toString().matches(frames + "|.*SocketDispatcher.write.*"));

        if (interrupts) {
            caller.interrupt();
        } else {
            owner.close();
        }

        assertEquals(interrupts, Await.value(keepsFlag));
    }

    @Test
    void shouldEndItsThreadOnClose() throws IOException {
        store.put("key", 1, Zeros::new);

        owner.close();

        Await.until(
                () -> "no thread of the store is left",
                () -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().startsWith("tidemark-s3")));
    }

    private static String page(boolean isTruncated, String... keys) {
        final StringBuilder page = new StringBuilder("<ListBucketResult><IsTruncated>" + isTruncated
                + "</IsTruncated><NextContinuationToken>next</NextContinuationToken>");
        for (final String key : keys) {
            page.append("<Contents><Key>").append(key).append("</Key></Contents>");
        }
        return page + "</ListBucketResult>";
    }

    @Test
    void shouldListPastPagesWithoutKeys() throws IOException {
        final List<String> pages = List.of(page(true), page(true, "p/d/", "p/d/README"), page(false, "p/d/a", "p/d/b"));
        server.handle(exchange -> reply(exchange, 200, pages.get(server.requests.size() - 1)));

        assertEquals(List.of("d/a"), store.list("d/", "", 1));

        assertTrue(server.requests.get(2).getRequestURI().getQuery().contains("continuation-token=next"));
    }

    @Test
    void shouldRejectAnUnorderedListing() {
        server.handle(exchange -> reply(exchange, 200, page(false, "p/d/b", "p/d/a")));
        assertFails("ascending order", () -> store.list("d/", "", 1));
    }

    @Test
    @Tag("long")
    void shouldRejectAnEndlessListing() {
        server.handle(exchange -> reply(exchange, 200, page(true)));
        assertFails("has no key", () -> store.list("d/", "", 1));
        assertEquals(S3Requests.PAGES_MAX, server.requests.size());
    }

    @Test
    void shouldSendNothingForInvalidArgumentsOrAfterClose() throws IOException {
        for (final String key : List.of("", "../key", "/key", "d//key", "d/", "Key")) {
            assertThrows(IllegalArgumentException.class, () -> store.get(key, 1));
        }
        assertThrows(IllegalArgumentException.class, () -> store.put("key", -1, Zeros::new));
        assertThrows(IllegalArgumentException.class, () -> store.read("key", -1, 1));
        assertThrows(IllegalArgumentException.class, () -> store.read("key", 0, 0));
        assertThrows(IllegalArgumentException.class, () -> store.list("d", "", 1));
        assertThrows(IllegalArgumentException.class, () -> store.list("d/", "", 0));

        owner.close();

        everyCall(store).forEach(call -> assertFails("the store is closed", call));
        assertEquals(List.of(), server.requests);
    }
}
