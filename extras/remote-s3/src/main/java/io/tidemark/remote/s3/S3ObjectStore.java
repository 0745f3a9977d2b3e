package io.tidemark.remote.s3;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.retry.RetryingObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ServiceClientConfiguration;

/**
 * An {@link ObjectStore} below a prefix in a bucket of Amazon S3, or of a compatible server with atomic conditional
 * writes. The bucket must exist. An object is written with one request, which Amazon limits to 5 GB. A call
 * briefly repeats a request that fails. Thread-safe.
 *
 * <p>A location is {@code s3://BUCKET/PREFIX}, with these optional parameters:
 *
 * <dl>
 *   <dt>{@code endpoint}
 *   <dd>The URL of a server other than Amazon's.
 *   <dt>{@code region}
 *   <dd>The default is the system property {@code aws.region}, {@code AWS_REGION}, the region of the AWS profile, and
 *       with an endpoint {@code us-east-1}.
 *   <dt>{@code pathStyle}
 *   <dd>{@code true} puts the bucket in the path of a request, {@code false} in its host name. The default is {@code
 *       true} with an endpoint.
 *   <dt>{@code credentials}
 *   <dd>{@code default} uses the SDK's default chains for the credentials and the region, which include the roles of
 *       pods, containers and instances. Without it, credentials come only from system properties, the environment and
 *       the AWS profile file, in this order.
 *   <dt>{@code sse}
 *   <dd>The server-side encryption that each write asks for: {@code AES256} for SSE-S3, {@code aws:kms} or {@code
 *       aws:kms:dsse}. It is needed only if the bucket's policy requires that header.
 *   <dt>{@code sseKmsKeyId}
 *   <dd>The ARN, the id or the alias of the KMS key. Without it, the server chooses the key.
 * </dl>
 *
 * <p>Role and SSO profiles need {@code credentials=default}, and SSO also needs the SDK's {@code sso} module. That
 * setting may contact the instance metadata service. If the role of a pod or container is configured but fails, the
 * request fails, and does not use the machine's role.
 *
 * <p>The store repeats every failure that the AWS SDK would repeat, and a conflict between conditional writes. If its
 * clock differs from the server's, it signs the second attempt and all later requests with the server's time. It does
 * not repeat a request after denied access, expired credentials, a missing bucket, a wrong region, an untrusted
 * certificate, a size limit, or for an object in Glacier. A full store or an exceeded quota causes a
 * {@code NoSpaceException}.
 *
 * <p>The store adapts to these servers:
 *
 * <ul>
 *   <li>For buckets with Object Lock, every write has a {@code Content-MD5} header, unless the application's client
 *       adds a checksum.
 *   <li>If Ceph or DigitalOcean Spaces rejects a quoted ETag that is current, the store sends it without quotes.
 *   <li>MinIO ignores {@code If-Match} for a missing object, so the store first checks that the object exists. A proxy
 *       must pass MinIO's {@code Server} header for that.
 * </ul>
 */
public final class S3ObjectStore implements RetryingObjectStore.Adjustable {
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Clients clients;
    private final S3Location location;
    private final RetryingObjectStore requests;

    private S3ObjectStore(Clients clients, S3Location location, Duration timeout) {
        this.clients = clients;
        this.location = location;
        requests = new RetryingObjectStore(singleAttempts(() -> timeout), () -> timeout);
        requests.retryBriefly();
    }

    /**
     * Returns a store, without contacting the server. Open stores with the same server and settings share a client. An
     * attempt ends after 30 seconds without progress, or after the {@code remoteTimeout} of a log that uses the store.
     *
     * <p>The shared client closes with the last of its stores. If a full heap has closed it, it is replaced.
     *
     * @throws IllegalArgumentException if the location is invalid, its region is unknown, or a library of the client is
     *     missing or too old
     */
    public static S3ObjectStore open(URI location) {
        return open(location, TIMEOUT);
    }

    static S3ObjectStore open(URI location, Duration timeout) {
        final S3Location parsed = S3Location.parse(location);
        try {
            return new S3ObjectStore(new Clients(parsed), parsed, timeout);
        } catch (final LinkageError e) {
            // Callers handle this type like an absent tidemark-remote-s3, and do not try again.
            throw new IllegalArgumentException(
                    "a library of the S3 client is missing or too old: location=" + parsed + ", cause=" + e
                            + "; S3 needs httpclient5 5.4 or newer, httpcore5 and httpcore5-h2 5.3 or newer, and one"
                            + " version of all AWS SDK modules. The BOM of Spring Boot 3.3 or earlier selects an older"
                            + " HttpClient: use Boot 3.4 or newer, or override those three versions",
                    e);
        }
    }

    /**
     * Returns a store that uses the application's client, and never closes it. The client's settings decide on
     * credentials, checksums, timeouts and whether an interrupt ends a call. The store replaces the client's retry
     * strategy for its own requests.
     *
     * @param location names the bucket and the prefix. Its parameters for encryption apply. The others only become part
     *     of {@link #location()}, for programs that open the store without this client. The endpoint and the region
     *     default to the client's.
     * @throws IllegalArgumentException if the location is invalid
     */
    public static S3ObjectStore open(URI location, S3Client client) {
        final S3Location parsed = S3Location.parse(location);
        final S3ServiceClientConfiguration settings;
        try {
            settings = client.serviceClientConfiguration();
        } catch (final UnsupportedOperationException notFromTheSdk) {
            return new S3ObjectStore(new Clients(client, false), parsed, TIMEOUT);
        }
        final Region region = settings.region();
        return new S3ObjectStore(
                new Clients(client, settings.requestChecksumCalculation() == RequestChecksumCalculation.WHEN_REQUIRED),
                parsed.orElse(settings.endpointOverride().orElse(null), region == null ? null : region.id()),
                TIMEOUT);
    }

    @Override
    public String location() {
        return location.toString();
    }

    @Override
    public void put(String key, long length, Content content) throws IOException {
        requests.put(key, length, content);
    }

    @Override
    public @Nullable String replace(String key, @Nullable String version, byte[] bytes) throws IOException {
        return requests.replace(key, version, bytes);
    }

    @Override
    public @Nullable Versioned get(String key, int bytesMax) throws IOException {
        return requests.get(key, bytesMax);
    }

    @Override
    public @Nullable InputStream read(String key, long position, long length) throws IOException {
        return requests.read(key, position, length);
    }

    @Override
    public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
        return requests.list(prefix, afterKey, keysMax);
    }

    @Override
    public List<Listed> listDetails(String prefix, String afterKey, int keysMax) throws IOException {
        return requests.listDetails(prefix, afterKey, keysMax);
    }

    @Override
    public void delete(String key) throws IOException {
        requests.delete(key);
    }

    @Override
    public ObjectStore singleAttempts(Supplier<Duration> timeout) {
        clients.prepare(timeout.get());
        return new S3Requests(clients, location, timeout);
    }

    /** Closes the client, unless it is the application's or another store uses it. Later calls fail. */
    @Override
    public void close() {
        clients.close();
    }

    @Override
    public String toString() {
        return location();
    }
}
