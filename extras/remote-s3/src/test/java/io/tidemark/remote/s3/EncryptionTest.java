package io.tidemark.remote.s3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.remote.s3.host.Zeros;
import io.tidemark.testing.Sampled;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Buckets whose policy requires the header for server-side encryption. */
@Tag("slow")
class EncryptionTest {
    private static final String HEADER = "x-amz-server-side-encryption";
    private static final String ARN = "arn:aws:kms:eu-west-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab";

    @TempDir
    Path directory;

    @BeforeAll
    static void useDummyCredentials() {
        S3Server.useDummyCredentials();
    }

    @Test
    void shouldSendTheHeadersWithEveryWriteAndWithNoOtherRequest() throws IOException {
        try (ScriptedServer server = new ScriptedServer();
                ObjectStore store = S3ObjectStore.open(server.location("&sseKmsKeyId=" + ARN + "&sse=aws%3Akms"))) {
            store.put("key", 10, Zeros::new);
            store.replace("key", store.replace("key", null, new byte[1]), new byte[1]);
            assertEquals(3, server.requests.size());
            for (final HttpExchange write : server.requests) {
                assertEquals("aws:kms", write.getRequestHeaders().getFirst(HEADER));
                assertEquals(ARN, write.getRequestHeaders().getFirst(HEADER + "-aws-kms-key-id"));
            }

            server.failWith(404, "NoSuchKey");
            assertNull(store.get("key", 1));

            assertNull(server.lastHeader(HEADER));
            // A log stores this form, and does not take the key's id for a secret.
            assertEquals(
                    server.location("&sse=aws:kms&sseKmsKeyId=" + ARN).toString(),
                    LogConfig.builder().remote(store).build().remote().location());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'', 403, AccessDenied, add sse=AES256 or sse=aws:kms",
        "&sse=AES256, 403, AccessDenied, sse and sseKmsKeyId are what the bucket's policy requires",
        "&sse=aws:kms, 400, KMS.NotFoundException, code=KMS.NotFoundException; check that the KMS key",
        "&sse=aws:kms, 404, kms:KeyNotFound, status=404; check that the KMS key",
        "&sse=AES256, 501, NotImplemented, must also support sse=AES256"
    })
    void shouldNameTheOptionIfAWriteIsRefused(String parameters, int status, String code, String advice)
            throws IOException {
        try (ScriptedServer server = new ScriptedServer();
                ObjectStore store = S3ObjectStore.open(server.location(parameters))) {
            server.failWith(status, code);

            final Exception put = assertThrows(IOException.class, () -> store.put("key", 1, Zeros::new));
            final Exception replace = assertThrows(IOException.class, () -> store.replace("key", "1", new byte[1]));

            assertTrue(put.getMessage().contains(advice), put::getMessage);
            assertTrue(replace.getMessage().contains(advice), replace::getMessage);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "sse=secret, sse must be",
        "sseKmsKeyId=secret, needs sse=aws:kms",
        "sse=AES256&sseKmsKeyId=secret, needs sse=aws:kms",
        "sse=aws:kms&sseKmsKeyId=secret%0D%0A, sseKmsKeyId must be"
    })
    void shouldRejectInvalidOptions(String query, String rule) {
        final String message = assertThrows(
                        IllegalArgumentException.class, () -> S3Location.parse(URI.create("s3://bucket?" + query)))
                .getMessage();

        assertTrue(message.contains(rule), message);
        assertFalse(message.contains("secret"), message);
    }

    /** The log began without the option, as it has if the policy comes later. */
    @ParameterizedTest
    @CsvSource({"managed, AES256, ''", "kms, aws:kms, &sseKmsKeyId=" + MinIo.KMS_KEY})
    @Sampled
    void shouldEncryptAnArchiveInMinIo(String bucket, String sse, String key) throws InterruptedException {
        final String plain = MinIo.shared().newBucket(bucket);
        final String location = plain + "&sse=" + sse + key;
        Log.openShared(
                        directory.resolve("log"),
                        LogConfig.builder().remote(plain).build())
                .close();
        try (Log log = Log.openShared(
                directory.resolve("log"), LogConfig.builder().remote(location).build())) {
            for (int offset = 0; offset < 2; offset++) {
                log.append(new byte[200_000]);
                assertEquals(offset + 1, log.upload(TestDeadline.DEADLINE));
            }
        }

        assertEquals(0, Log.restore(location, directory.resolve("restored")).lostOffsets());

        try (RemoteLog withoutOption = RemoteLog.open(plain);
                S3Client client = MinIo.shared().newClient()) {
            assertTrue(withoutOption.verify().isIntact());
            final var objects =
                    client.listObjectsV2(request -> request.bucket(bucket)).contents();
            assertTrue(objects.size() >= 3);
            for (final S3Object object : objects) {
                assertEquals(
                        sse,
                        client.headObject(request -> request.bucket(bucket).key(object.key()))
                                .serverSideEncryptionAsString(),
                        object.key());
            }
        }
    }
}
