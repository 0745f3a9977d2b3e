package io.tidemark.remote.s3;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.ServiceProcess;
import io.tidemark.watchdog.OptionalProgram;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * An S3 server on loopback, from the program {@code weed} on the path. It ends with this JVM. It starts in 3 seconds,
 * but takes writes only 15 seconds after its start, for which the first location waits. Thread-safe.
 */
public final class SeaweedFs {
    public static final String BUCKET = "tidemark";
    public static final String ACCESS_KEY = "DUMMYACCESSKEYID";
    public static final String SECRET_KEY = "dummy-secret-key";

    /** The server creates a missing bucket when an administrator writes to it, so stores use another identity. */
    private static final String IDENTITIES = """
            {"identities": [
              {"name": "admin", "credentials": [{"accessKey": "admin", "secretKey": "admin-secret"}],
               "actions": ["Admin", "Read", "Write", "List"]},
              {"name": "test", "credentials": [{"accessKey": "%s", "secretKey": "%s"}],
               "actions": ["Read", "Write", "List"]}]}
            """.formatted(ACCESS_KEY, SECRET_KEY);

    private static final long POLL_NS = 50_000_000;

    private static SeaweedFs shared;

    private final int port = FreePorts.next();
    private final int masterPort = FreePorts.next();
    private final AtomicInteger locations = new AtomicInteger();

    private SeaweedFs() {}

    /**
     * Returns this JVM's server, and sets system properties with its credentials. Without {@code weed}, it skips or
     * fails the calling test, as {@link OptionalProgram} describes.
     */
    public static synchronized SeaweedFs shared() {
        if (shared == null) {
            final Path program =
                    OptionalProgram.require("weed", "install SeaweedFS 4.18, or micromamba for ./verify to do it");
            useDummyCredentials();
            final SeaweedFs server = new SeaweedFs();
            try {
                server.start(program);
            } catch (final IOException e) {
                throw new UncheckedIOException(e);
            }
            shared = server;
        }
        return shared;
    }

    /** Returns the options that let another JVM use the server. */
    public static List<String> jvmOptions() {
        return List.of(
                "-Daws.disableEc2Metadata=true",
                "-Daws.accessKeyId=" + ACCESS_KEY,
                "-Daws.secretAccessKey=" + SECRET_KEY);
    }

    static void useDummyCredentials() {
        System.setProperty("aws.disableEc2Metadata", "true");
        System.setProperty("aws.accessKeyId", ACCESS_KEY);
        System.setProperty("aws.secretAccessKey", SECRET_KEY);
    }

    private void start(Path program) throws IOException {
        // The paths of the socket files must be short.
        final Path home = Files.createTempDirectory("weed");
        Files.writeString(home.resolve("s3.json"), IDENTITIES);
        // Without these options, it binds to the outer address, reports its use, and has fixed ports and socket files.
        final List<String> command = new ArrayList<>(List.of(
                "env",
                "-i",
                "HOME=" + home,
                program.toString(),
                "-logtostderr",
                "server",
                "-dir=" + home,
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.peers=none",
                "-master.volumeSizeLimitMB=256",
                "-volume.max=32",
                "-filer.localSocket=" + home.resolve("filer.sock"),
                "-s3",
                "-s3.config=" + home.resolve("s3.json"),
                "-s3.localSocket=" + home.resolve("s3.sock"),
                "-s3.port.iceberg=0",
                "-s3.port=" + port,
                "-master.port=" + masterPort,
                "-volume.port=" + FreePorts.next(),
                "-filer.port=" + FreePorts.next()));
        final List<Path> sockets = new ArrayList<>();
        for (final String part : List.of("master", "volume", "filer", "s3")) {
            final int grpcPort = FreePorts.next();
            command.add("-" + part + ".port.grpc=" + grpcPort);
            // No option moves these.
            sockets.add(Path.of("/tmp", "seaweedfs-" + part + "-grpc-" + grpcPort + ".sock"));
        }
        final ServiceProcess process = new ServiceProcess(command, home.resolve("weed.log"));
        process.start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            process.kill();
            sockets.forEach(socket -> socket.toFile().delete());
            deleteTree(home);
        }));
        try (S3Client admin = newClient("admin", "admin-secret")) {
            assertTrue(process.awaitServing(() -> storesAnObject(admin)), process::logText);
        }
    }

    private static boolean storesAnObject(S3Client admin) {
        try {
            if (admin.listBuckets().buckets().isEmpty()) {
                admin.createBucket(request -> request.bucket(BUCKET));
            }
            admin.putObject(request -> request.bucket(BUCKET).key("ready"), RequestBody.fromBytes(new byte[1 << 16]));
            return true;
        } catch (final SdkException notYet) {
            return false;
        }
    }

    private boolean isWarm() {
        final URI assign = URI.create("http://127.0.0.1:" + masterPort + "/dir/assign?collection=" + BUCKET);
        try (InputStream reply = assign.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
            return new String(reply.readAllBytes(), StandardCharsets.UTF_8).contains("\"fid\"");
        } catch (final IOException notYet) {
            return false;
        }
    }

    private static void deleteTree(Path root) {
        try (Stream<Path> paths = Files.walk(root)) {
            paths.sorted(Comparator.reverseOrder())
                    .forEach(path -> path.toFile().delete());
        } catch (final IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public int port() {
        return port;
    }

    public URI endpoint() {
        return URI.create("http://127.0.0.1:" + port);
    }

    /** Returns an empty location that no other test has. */
    public URI newLocation() {
        return location("test-" + locations.incrementAndGet());
    }

    /** Returns a location, once the server takes writes without delay. */
    public URI location(String prefix) {
        Await.until(() -> "SeaweedFS has warmed up", this::isWarm, () -> LockSupport.parkNanos(POLL_NS));
        return URI.create("s3://" + BUCKET + "/" + prefix + "?endpoint=" + endpoint());
    }

    /** Returns a client for the caller to close, with the SDK's default checksums. */
    public S3Client newClient() {
        return newClient(ACCESS_KEY, SECRET_KEY);
    }

    S3Client newClient(String accessKey, String secretKey) {
        return S3Client.builder()
                .endpointOverride(endpoint())
                .region(Region.US_EAST_1)
                .forcePathStyle(true)
                .defaultsMode(DefaultsMode.STANDARD)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create(accessKey, secretKey)))
                .httpClientBuilder(Apache5HttpClient.builder()
                        .proxyConfiguration(ProxyConfiguration.builder()
                                .useEnvironmentVariableValues(false)
                                .useSystemPropertyValues(false)
                                .build()))
                .build();
    }
}
