package io.tidemark.remote.s3;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.TestIdentity;
import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectLockEnabled;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;

/** An S3 server from the program {@code minio} on the path. Without it, a test is skipped as for {@link SeaweedFs}. */
final class MinIo extends S3Server {
    /** The name of the server's only key for encryption. */
    static final String KMS_KEY = "test-key";

    private static MinIo shared;

    private TestIdentity identity;

    private MinIo(String scheme) {
        super(scheme);
    }

    /** Returns this JVM's server for plain HTTP. */
    static synchronized MinIo shared() {
        if (shared == null) {
            final Path program = program();
            final MinIo server = new MinIo("http");
            server.start(program);
            shared = server;
        }
        return shared;
    }

    /** Starts another server, whose certificate this JVM does not {@link #trust} yet. */
    static MinIo startWithTls() throws IOException {
        final Path program = program();
        final MinIo server = new MinIo("https");
        final Path certificates = Files.createDirectory(server.home.resolve("certs"));
        server.identity = TestIdentity.create(server.home, "minio", "ip:127.0.0.1");
        Files.copy(server.identity.certificatePem(), certificates.resolve("public.crt"));
        Files.copy(server.identity.keyPem(), certificates.resolve("private.key"));
        server.trust();
        try {
            server.start(program);
        } finally {
            distrust();
        }
        return server;
    }

    private static Path program() {
        return OptionalProgram.require("minio", "install MinIO, or micromamba for ./verify to do it");
    }

    private void start(Path program) {
        final List<String> command = List.of(
                "MINIO_ROOT_USER=" + ACCESS_KEY,
                "MINIO_ROOT_PASSWORD=" + SECRET_KEY,
                "MINIO_UPDATE=off",
                "MINIO_BROWSER=off",
                "MINIO_CALLHOME_ENABLE=off",
                "MINIO_KMS_SECRET_KEY=" + KMS_KEY + ":" + Base64.getEncoder().encodeToString(new byte[32]),
                program.toString(),
                "server",
                "--address=127.0.0.1:" + port(),
                "--console-address=127.0.0.1:" + FreePorts.next(),
                "--certs-dir=" + home.resolve("certs"),
                home.resolve("data").toString());
        start(command, List.of(), ACCESS_KEY, SECRET_KEY);
    }

    /** Makes the clients that are built from now on trust this server's certificate. */
    void trust() {
        System.setProperty("javax.net.ssl.trustStore", identity.trustPkcs12().toString());
        System.setProperty("javax.net.ssl.trustStorePassword", TestIdentity.PASSWORD);
    }

    static void distrust() {
        System.clearProperty("javax.net.ssl.trustStore");
        System.clearProperty("javax.net.ssl.trustStorePassword");
    }

    /** Creates a bucket, and returns a location in it. */
    String newBucket(String name) {
        try (S3Client client = newClient()) {
            client.createBucket(request -> request.bucket(name));
        }
        return locationIn(name);
    }

    /** Like {@link #newBucket}, with Object Lock on every object for a day. */
    String newLockedBucket(String name) {
        try (S3Client client = newClient()) {
            client.createBucket(request -> request.bucket(name).objectLockEnabledForBucket(true));
            client.putObjectLockConfiguration(request -> request.bucket(name)
                    .objectLockConfiguration(lock -> lock.objectLockEnabled(ObjectLockEnabled.ENABLED)
                            .rule(rule -> rule.defaultRetention(retention -> retention
                                    .mode(ObjectLockRetentionMode.COMPLIANCE)
                                    .days(1)))));
        }
        return locationIn(name);
    }

    private String locationIn(String bucket) {
        return "s3://" + bucket + "/log?endpoint=" + endpoint();
    }

    /** The server counts a bucket's size only now and then, but rejects an object above the quota at once. */
    void setQuota(String bucket, long bytes) throws IOException {
        final URI uri = URI.create(endpoint() + "/minio/admin/v3/set-bucket-quota?bucket=" + bucket);
        final String body = "{\"quota\": %d, \"size\": %1$d, \"quotatype\": \"hard\"}".formatted(bytes);
        final SdkHttpRequest signed = AwsV4HttpSigner.create()
                .sign(request -> request.identity(AwsBasicCredentials.create(ACCESS_KEY, SECRET_KEY))
                        .request(SdkHttpRequest.builder()
                                .method(SdkHttpMethod.PUT)
                                .uri(uri)
                                .build())
                        .payload(ContentStreamProvider.fromUtf8String(body))
                        .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "s3")
                        .putProperty(AwsV4HttpSigner.REGION_NAME, "us-east-1"))
                .request();
        final HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
        connection.setRequestMethod("PUT");
        connection.setDoOutput(true);
        signed.forEachHeader((name, values) -> connection.setRequestProperty(name, values.get(0)));
        try (OutputStream out = connection.getOutputStream()) {
            out.write(body.getBytes(StandardCharsets.UTF_8));
        }
        assertEquals(200, connection.getResponseCode());
        connection.disconnect();
    }
}
