package io.tidemark.transport.http;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.thread.Runner;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class HttpServerTest {
    private static final int LARGE_BYTES = HttpConnections.REPLY_BYTES_MAX / 4;
    private static final int LINES = 8192;
    private static final String LINE = "é".repeat(1000) + "\n";

    private final List<Socket> sockets = new ArrayList<>();
    private final CompletableFuture<HttpReply> late = new CompletableFuture<>();
    private final Semaphore lateRequests = new Semaphore(0);
    private final AtomicInteger linesRendered = new AtomicInteger();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private volatile int failingLine = -1;
    private HttpServer server;
    private Thread thread;
    private RawHttp http;

    @BeforeEach
    void start() {
        start(Duration.ofHours(1));
    }

    private void start(Duration timeout) {
        server = new HttpServer(HttpAddress.parse("127.0.0.1:0"), timeout, this::route, Runnable::run, failures::add);
        thread = new Thread(() -> server.run(new Runner("http")));
        thread.start();
        http = new RawHttp(server.awaitAddress());
    }

    @AfterEach
    void stop() throws Exception {
        server.stop();
        thread.join(DEADLINE.toMillis());
        assertFalse(thread.isAlive());
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    private CompletionStage<HttpReply> route(String path) {
        if (path.equals("/lines")) {
            Iterable<String> lines =
                    () -> IntStream.range(0, LINES).mapToObj(i -> renderLine()).iterator();
            return CompletableFuture.completedStage(HttpReply.of(200, "text/plain", lines, 0));
        }
        if (path.equals("/error")) {
            throw new NoClassDefFoundError("injected");
        }
        if (path.equals("/late")) {
            lateRequests.release();
            return late;
        }
        return CompletableFuture.completedStage(
                HttpReply.of(200, "text/plain", path.equals("/large") ? "x".repeat(LARGE_BYTES) : path));
    }

    private String renderLine() {
        if (linesRendered.incrementAndGet() == failingLine) {
            throw new OutOfMemoryError("injected");
        }
        return LINE;
    }

    @Test
    @Tag("slow")
    void shouldRenderALongReplyOnlyAsFastAsItIsRead() throws IOException {
        Socket slow = open(RawHttp.request("/lines"));
        assertEquals('H', slow.getInputStream().read());
        assertEquals(LINE.repeat(LINES), http.get("/lines").body());

        // Each reply is rendered once for its length.
        assertTrue(linesRendered.get() < 3 * LINES + LINES / 2, linesRendered::toString);
        assertEquals(LINE.repeat(LINES), RawHttp.read(slow).body());
    }

    @Test
    void shouldEndOnlyTheReplyWhoseRenderingFails() {
        failingLine = LINES + LINES / 2;
        RawHttp.Reply failed = http.get("/lines");

        assertTrue(failed.head().contains("Content-Length: " + LINES * 2001), failed.head());
        assertTrue(failed.body().length() < LINES * LINE.length());
        assertEquals("injected", failures.get(0).getCause().getMessage());
        assertEquals(LINE.repeat(LINES), http.get("/lines").body());
    }

    @Test
    void shouldReportAnErrorThatClosesAConnection() throws IOException {
        assertEquals(-1, open(RawHttp.request("/error")).getInputStream().read());
        assertEquals("injected", failures.get(0).getMessage());
        assertEquals(200, http.get("/").status());
    }

    private Socket open(String text) throws IOException {
        Socket socket = http.send(text);
        sockets.add(socket);
        return socket;
    }

    @Test
    void shouldServeOneGetOrHeadPerConnection() {
        assertEquals("/a", http.get("/a?b=%zz").body());
        assertEquals("/a", http.get("http://localhost/a").body());
        assertEquals("/a", http.exchange(RawHttp.request("/a").repeat(1000)).body());
        RawHttp.Reply head = http.exchange("HEAD /abc HTTP/1.0\r\n\r\n");
        assertEquals("", head.body());
        assertTrue(head.head().contains("Content-Length: 4"), head.head());
    }

    @Test
    void shouldRejectOtherRequests() {
        String huge = "x".repeat(1 << 20);
        assertEquals(
                405,
                http.exchange("POST / HTTP/1.1\r\nContent-Length: 9999999\r\n\r\n" + huge)
                        .status());
        assertEquals(431, http.exchange("GET / HTTP/1.1\r\nCookie: " + huge).status());
        assertEquals(414, http.get("/" + huge).status());
        assertEquals(400, http.exchange("this is no request\r\n\r\n").status());
    }

    @Test
    void shouldReplyToAClientThatHasClosedItsOutput() throws IOException {
        Socket socket = open(RawHttp.request("/large"));
        socket.shutdownOutput();
        assertEquals(LARGE_BYTES, RawHttp.read(socket).body().length());
    }

    @Test
    void shouldCloseIdleConnectionsFirst() throws Exception {
        Socket scrape = open(RawHttp.request("/late"));
        assertTrue(lateRequests.tryAcquire(DEADLINE.toSeconds(), TimeUnit.SECONDS));
        Socket oldest = open("");
        for (int i = 0; i < HttpConnections.CONNECTIONS_MAX; i++) {
            open("GET / HTTP/1.1\r\nHo");
        }

        assertEquals(200, http.get("/").status());
        assertEquals(-1, oldest.getInputStream().read());
        late.complete(HttpReply.of(200, "text/plain", "done"));
        assertEquals("done", RawHttp.read(scrape).body());
    }

    @Test
    void shouldServeWhileAllConnectionsWaitForReplies() throws Exception {
        for (int i = 0; i < HttpConnections.CONNECTIONS_MAX; i++) {
            open(RawHttp.request("/late"));
            assertTrue(lateRequests.tryAcquire(DEADLINE.toSeconds(), TimeUnit.SECONDS));
        }

        assertEquals(200, http.get("/").status());
        assertEquals(-1, sockets.get(0).getInputStream().read());
    }

    @Test
    void shouldCloseASlowReaderAtTheMemoryLimit() throws IOException {
        for (int i = 0; i < 6; i++) {
            assertEquals('H', open(RawHttp.request("/large")).getInputStream().read());
        }

        assertEquals(200, http.get("/").status());
        int complete = 0;
        for (Socket socket : sockets) {
            complete += RawHttp.read(socket).body().length() == LARGE_BYTES ? 1 : 0;
        }
        assertEquals(5, complete);
    }

    @Test
    void shouldCloseConnectionsOnStopAndAtTheTimeout() throws Exception {
        Socket waiting = open(RawHttp.request("/late"));
        assertTrue(lateRequests.tryAcquire(DEADLINE.toSeconds(), TimeUnit.SECONDS));
        server.stop();
        assertEquals(-1, waiting.getInputStream().read());

        stop();
        start(Duration.ofMillis(10));
        assertEquals(-1, open("").getInputStream().read());
    }
}
