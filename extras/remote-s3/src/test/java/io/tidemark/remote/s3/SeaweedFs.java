package io.tidemark.remote.s3;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.FreePorts;
import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * An S3 server on loopback, from the program {@code weed} on the path. It ends with this JVM. It starts in 3 seconds,
 * but takes writes only 15 seconds after its start, for which the first location waits. Thread-safe.
 */
public final class SeaweedFs extends S3Server {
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

    private final int masterPort = FreePorts.next();

    private SeaweedFs() {
        super("http");
    }

    /**
     * Returns this JVM's server, and sets system properties with its credentials. Without {@code weed}, it skips or
     * fails the calling test, as {@link OptionalProgram} describes.
     */
    public static synchronized SeaweedFs shared() {
        if (shared == null) {
            final Path program =
                    OptionalProgram.require("weed", "install SeaweedFS 4.18, or micromamba for ./verify to do it");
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

    private void start(Path program) throws IOException {
        Files.writeString(home.resolve("s3.json"), IDENTITIES);
        // Without these options, it binds to the outer address, reports its use, and has fixed ports and socket files.
        final List<String> command = new ArrayList<>(List.of(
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
                "-s3.port=" + port(),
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
        start(command, sockets, "admin", "admin-secret");
    }

    private boolean isWarm() {
        final URI assign = URI.create("http://127.0.0.1:" + masterPort + "/dir/assign?collection=" + BUCKET);
        try (InputStream reply = assign.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
            return new String(reply.readAllBytes(), StandardCharsets.UTF_8).contains("\"fid\"");
        } catch (final IOException notYet) {
            return false;
        }
    }

    /** Waits until the server takes writes without delay. */
    @Override
    public URI location(String prefix) {
        Await.until(() -> "SeaweedFS has warmed up", this::isWarm, () -> LockSupport.parkNanos(POLL_NS));
        return super.location(prefix);
    }
}
