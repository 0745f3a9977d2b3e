package io.tidemark.remote.s3;

import static io.tidemark.remote.s3.S3RepliesTest.assertFails;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.SecretLeaks;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.remote.s3.host.Zeros;
import java.io.IOException;
import java.net.URI;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.s3.S3Client;

/** Requests that a real server refuses. It runs first, so that the server warms up during the tests that need none. */
@Tag("slow")
class RefusedRequestsTest {
    private final SeaweedFs server = SeaweedFs.shared();

    @Test
    void shouldSayThatTheBucketIsMissing() throws IOException {
        try (ObjectStore store = S3ObjectStore.open(URI.create("s3://missing/a?endpoint=" + server.endpoint()))) {
            assertFails("the bucket does not exist", () -> store.get("key", 1));
            assertFails("the bucket does not exist", () -> store.read("key", 0, 1));
            assertFails("the bucket does not exist", () -> store.list("d/", "", 1));
            assertFails("the bucket does not exist", () -> store.delete("key"));
            // This server tries to create the bucket, and reports only that it may not.
            assertFails("check that the bucket exists", () -> store.put("key", 1, Zeros::new));
            assertFails("check that the bucket exists", () -> store.replace("key", null, new byte[1]));
        }
    }

    @Test
    void shouldReportWrongCredentialsWithoutThem() throws IOException {
        try (S3Client client = server.newClient(SeaweedFs.ACCESS_KEY, "wrong-secret");
                ObjectStore store = S3ObjectStore.open(URI.create("s3://" + SeaweedFs.BUCKET), client)) {
            for (final var call : S3RepliesTest.everyCall(store)) {
                final IOException thrown = assertThrows(IOException.class, call);
                assertTrue(thrown.getMessage().contains("check the credentials"), thrown::getMessage);
                try (SecretLeaks leaks = SecretLeaks.watch(SeaweedFs.ACCESS_KEY, "wrong-secret")) {
                    leaks.check(thrown);
                    leaks.assertNone();
                }
            }
        }
    }
}
