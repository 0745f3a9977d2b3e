package io.tidemark.remote.s3;

import static io.tidemark.remote.s3.S3RepliesTest.assertFails;
import static io.tidemark.remote.s3.S3RepliesTest.everyCall;
import static io.tidemark.remote.s3.ScriptedServer.reply;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** A server whose clock differs from the machine's. */
class S3ClockTest {
    private static final byte[] ONE = {1};

    private ScriptedServer server;
    private OtherClock clock;
    private S3ObjectStore store;

    @BeforeEach
    void start() throws IOException {
        S3Server.useDummyCredentials();
        server = new ScriptedServer();
        clock = new OtherClock(URI.create(server.endpoint()).getPort());
        store = S3ObjectStore.open(URI.create("s3://bucket/p?endpoint=" + clock.endpoint()));
    }

    @AfterEach
    void stop() throws IOException {
        store.close();
        clock.close();
        server.close();
    }

    /** Sets the server's clock ahead, behind and right in turn, so that each call meets a new difference. */
    private void assertEveryCallFollowsTheClock(S3ObjectStore owner) throws Throwable {
        server.handle(exchange -> {
            final boolean lists = exchange.getRequestURI().toString().contains("list-type");
            final String page = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
            reply(exchange, 200, lists ? page : "x", "ETag", "\"1\"");
        });
        final ObjectStore once = owner.singleAttempts(() -> S3ObjectStore.TIMEOUT);
        final List<Executable> calls = everyCall(once);
        for (int i = 0; i < calls.size(); i++) {
            clock.minutesAhead = List.of(20, -2000, 0).get(i % 3);
            calls.get(i).execute();
        }
        once.delete("key");

        assertEquals(calls.size(), clock.rejected.get(), "the client keeps the difference");
        assertEquals(calls.size() + 1, server.requests.size());
        assertEquals("*", server.requests.get(1).getRequestHeaders().getFirst("If-None-Match"));
        assertEquals("\"1\"", server.requests.get(2).getRequestHeaders().getFirst("If-Match"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"RequestTimeTooSkewed", "RequestExpired", "AccessDenied"})
    void shouldSignEveryCallAgainWithTheServersTime(String code) throws Throwable {
        clock.code = code;
        assertEveryCallFollowsTheClock(store);
    }

    @Test
    void shouldDoSoThroughTheApplicationsClient() throws Throwable {
        try (S3Client client = S3Client.builder()
                        .endpointOverride(clock.endpoint())
                        .region(Region.US_EAST_1)
                        .forcePathStyle(true)
                        .build();
                S3ObjectStore opened = S3ObjectStore.open(URI.create("s3://bucket"), client)) {
            assertEveryCallFollowsTheClock(opened);
        }
    }

    /** MinIO would accept the write, although the object of its condition is gone. */
    @Test
    void shouldNotWriteUncheckedAfterTheTimeOfAHeadRequestWasRejected() throws IOException {
        server.handle(exchange -> reply(
                exchange, exchange.getRequestMethod().equals("PUT") ? 200 : 404, "", "ETag", "1", "Server", "MinIO"));
        final String version = store.replace("key", null, ONE);
        clock.minutesAhead = 20;

        assertNull(store.replace("key", version, ONE));

        assertEquals(1, clock.rejected.get());
        assertEquals(2, server.requests.size());
    }

    @Test
    void shouldReportWrongCredentialsAtOnceAlthoughTheClockIsWrongToo() {
        clock.minutesAhead = -20;
        server.failWith(403, "SignatureDoesNotMatch");

        everyCall(store).forEach(call -> assertFails("check the credentials", call));

        assertEquals(everyCall(store).size(), server.requests.size());
    }

    @Test
    void shouldGiveUpIfTheServerAlsoRejectsItsOwnTime() {
        server.failWith(403, "RequestTimeTooSkewed");

        everyCall(store).forEach(call -> assertFails("correct the clocks", call));

        assertEquals(2 * everyCall(store).size(), server.requests.size());
    }
}
