package io.tidemark.remote.s3;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStoreContract;
import io.tidemark.remote.s3.host.RoundTrip;
import io.tidemark.remote.s3.host.Zeros;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import software.amazon.awssdk.services.s3.S3Client;

/** The contract, and what only an S3 store does, on a real server. */
@Tag("slow")
class SeaweedFsStoreTest extends ObjectStoreContract {
    private final SeaweedFs server = SeaweedFs.shared();
    private final URI empty = server.newLocation();

    @Override
    protected ObjectStore newClient() {
        return S3ObjectStore.open(empty);
    }

    /** The server makes each further writer wait for seconds. */
    @Override
    protected int writers() {
        return Boolean.getBoolean("tidemark.long") ? 4 : 2;
    }

    @Override
    protected int rounds() {
        return Boolean.getBoolean("tidemark.long") ? 25 : 2;
    }

    @Test
    void shouldKeepPrefixesApart() throws IOException {
        try (ObjectStore a = S3ObjectStore.open(server.location("a"));
                ObjectStore ab = S3ObjectStore.open(server.location("ab"));
                ObjectStore nested = S3ObjectStore.open(server.location("a/d/nested/"));
                ObjectStore root = S3ObjectStore.open(server.location(""))) {
            ab.put("d/key", 1, Zeros::new);
            nested.put("d/key", 1, Zeros::new);
            assertNull(a.get("d/key", 1));
            assertNull(a.get("b/d/key", 1));
            assertEquals(List.of(), a.list("d/", "", 1));

            a.put("d/other", 1, Zeros::new);
            a.delete("d/key");

            assertEquals(List.of("d/other"), a.list("d/", "", 1));
            assertEquals(List.of("d/key"), ab.list("d/", "", 10));
            assertEquals(List.of("ab/d/key"), root.list("ab/d/", "", 10));
        }
    }

    @Test
    void shouldLeaveTheApplicationsClientOpenAndNameItsServer() throws IOException {
        final String location;
        try (S3Client client = server.newClient()) {
            try (ObjectStore opened = S3ObjectStore.open(URI.create("s3://" + SeaweedFs.BUCKET + "/own"), client)) {
                opened.put("key", 300_000, Zeros::new);
                location = opened.location();
            }
            assertNotNull(client.headObject(
                    request -> request.bucket(SeaweedFs.BUCKET).key("own/key")));
        }

        assertEquals(server.location("own") + "&region=us-east-1", location);
        try (ObjectStore opened = ServiceLoader.load(ObjectStore.Provider.class)
                .findFirst()
                .orElseThrow()
                .open(URI.create(location))) {
            assertEquals(location, opened.location());
            assertEquals(300_000, opened.get("key", 300_000).bytes().length);
        }
    }

    /** The program also has its credentials in the environment, and ends only if the store's threads are daemons. */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("long")
    void shouldStreamMoreThanTheHeapOnTheModulePath(@TempDir Path directory) throws Exception {
        final String library = ".*(awssdk|httpcomponents|reactive-streams|slf4j-api|agrona|jspecify).*\\.jar"
                + "|.*(log-storage|remote-s3).target.classes|.*tidemark-log-storage-[\\d.]+(-SNAPSHOT)?\\.jar";
        final String modules = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> entry.matches(library))
                .collect(Collectors.joining(File.pathSeparator));
        final List<String> command = List.of(
                System.getProperty("java.home") + "/bin/java",
                "-Xmx32m",
                "-XX:+UseSerialGC",
                "-Daws.disableEc2Metadata=true",
                "-Daws.configFile=" + directory.resolve("absent"),
                "-Daws.sharedCredentialsFile=" + directory.resolve("absent"),
                "--module-path=" + modules,
                "--add-modules=io.tidemark.log",
                "--class-path=target/test-classes",
                RoundTrip.class.getName(),
                server.newLocation().toString(),
                Long.toString(48 << 20));
        final Path log = directory.resolve("log");
        final ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().put("AWS_ACCESS_KEY_ID", SeaweedFs.ACCESS_KEY);
        builder.environment().put("AWS_SECRET_ACCESS_KEY", SeaweedFs.SECRET_KEY);

        final Process process = builder.start();
        try {
            final boolean hasEnded = process.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS);
            final String output = Files.readString(log);
            assertTrue(hasEnded, output);
            assertTrue(output.contains("s3 in io.tidemark.remote.s3 read " + (48 << 20) + " and null"), output);
        } finally {
            process.destroyForcibly();
        }
    }
}
