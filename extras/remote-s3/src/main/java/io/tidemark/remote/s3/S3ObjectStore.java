package io.tidemark.remote.s3;

import io.tidemark.log.io.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ServiceClientConfiguration;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * An {@link ObjectStore} below a prefix in a bucket of Amazon S3, or of a compatible server with atomic conditional
 * writes. The bucket must exist. An object is written with one request, which Amazon limits to 5 GB. Thread-safe.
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
 *       containers and instances. Without it, credentials come only from system properties, the environment and the AWS
 *       profile file, in this order.
 * </dl>
 */
public final class S3ObjectStore implements ObjectStore {
    private static final String NAME = "[a-z0-9][a-z0-9.-]*";
    private static final Pattern KEY = Pattern.compile("(" + NAME + "/)*" + NAME);
    private static final Pattern DIRECTORY = Pattern.compile("(" + NAME + "/)+");
    private static final Pattern RANGE = Pattern.compile("bytes (\\d{1,18})-(\\d{1,18})/.*");
    private static final String CONTENT_TYPE = "application/octet-stream";
    private static final int PAGE_KEYS_MAX = 1000;
    static final int PAGES_MAX = 1000;

    private final S3Client client;
    private final S3Location location;
    private final boolean ownsClient;
    private volatile boolean isClosed;

    private S3ObjectStore(S3Client client, S3Location location, boolean ownsClient) {
        this.client = client;
        this.location = location;
        this.ownsClient = ownsClient;
    }

    /**
     * Returns a store with a client of its own, without contacting the server. The client has up to 64 connections, and
     * ends an attempt after 30 seconds without progress.
     *
     * @throws IllegalArgumentException if the location is invalid, or its region is unknown
     */
    public static S3ObjectStore open(URI location) {
        return open(location, OwnClient.TIMEOUT);
    }

    static S3ObjectStore open(URI location, Duration timeout) {
        final S3Location parsed = S3Location.parse(location);
        return new S3ObjectStore(OwnClient.create(parsed, timeout), parsed, true);
    }

    /**
     * Returns a store that uses the application's client, and never closes it. The client's settings decide on
     * credentials, checksums, timeouts and whether an interrupt ends a call.
     *
     * @param location names the bucket and the prefix. Its parameters only become part of {@link #location()}, for
     *     programs that open the store without this client. The endpoint and the region default to the client's.
     * @throws IllegalArgumentException if the location is invalid
     */
    public static S3ObjectStore open(URI location, S3Client client) {
        final S3Location parsed = S3Location.parse(location);
        final S3ServiceClientConfiguration settings;
        try {
            settings = client.serviceClientConfiguration();
        } catch (final UnsupportedOperationException notFromTheSdk) {
            return new S3ObjectStore(client, parsed, false);
        }
        final Region region = settings.region();
        return new S3ObjectStore(
                client,
                parsed.orElse(settings.endpointOverride().orElse(null), region == null ? null : region.id()),
                false);
    }

    @Override
    public String location() {
        return location.toString();
    }

    /** Returns the key in the bucket. */
    private String resolve(String key, Pattern form) throws IOException {
        if (!form.matcher(key).matches()) {
            throw new IllegalArgumentException("invalid object key: key=" + key);
        }
        if (isClosed) {
            throw new IOException("the store is closed: location=" + location);
        }
        return location.prefix() + key;
    }

    private PutObjectRequest.Builder putRequest(String key) throws IOException {
        return PutObjectRequest.builder().bucket(location.bucket()).key(resolve(key, KEY));
    }

    @Override
    public void put(String key, long length, Content content) throws IOException {
        final PutObjectRequest request = putRequest(key).build();
        if (length < 0) {
            throw new IllegalArgumentException("the length is negative: key=" + key + ", length=" + length);
        }
        if (length == 0) {
            // The SDK reads nothing, but a content that fails must still prevent the write.
            content.open().close();
        }
        try (Upload upload = new Upload(key, length, content)) {
            try {
                client.putObject(request, RequestBody.fromContentProvider(upload, length, CONTENT_TYPE));
            } catch (final RuntimeException e) {
                upload.throwIfContentFailed();
                throw Failures.of("put", location, key, e);
            }
        }
    }

    @Override
    public @Nullable String replace(String key, @Nullable String version, byte[] bytes) throws IOException {
        final PutObjectRequest request = putRequest(key)
                .ifMatch(version)
                .ifNoneMatch(version == null ? "*" : null)
                .build();
        final RequestBody body =
                RequestBody.fromContentProvider(() -> new ByteArrayInputStream(bytes), bytes.length, CONTENT_TYPE);
        try {
            return required(client.putObject(request, body).eTag(), "ETag", key);
        } catch (final RuntimeException e) {
            // 409 reports a concurrent write.
            final int status = Failures.statusOf(e);
            if (status == 412
                    || status == 409
                    || (status == 404 && version != null && !Failures.codeOf(e).equals("NoSuchBucket"))) {
                return null;
            }
            throw Failures.of("replace", location, key, e);
        }
    }

    private <T> T required(@Nullable T value, String header, String key) throws IOException {
        if (value == null) {
            throw unsupported("a response has no " + header, key);
        }
        return value;
    }

    private IOException unsupported(String what, String key) {
        return new IOException(what + ": location=" + location + ", key=" + key
                + "; check that the endpoint is an S3 server, and that no proxy changes its responses");
    }

    /** A 404 without this code may come from a missing bucket, or from something other than an S3 server. */
    private static boolean isAbsent(RuntimeException failure) {
        return Failures.codeOf(failure).equals("NoSuchKey");
    }

    @Override
    public @Nullable Versioned get(String key, int bytesMax) throws IOException {
        final String name = resolve(key, KEY);
        final ResponseInputStream<GetObjectResponse> body;
        try {
            body = client.getObject(request -> request.bucket(location.bucket()).key(name));
        } catch (final RuntimeException e) {
            if (isAbsent(e)) {
                return null;
            }
            throw Failures.of("get", location, key, e);
        }
        final Long size = body.response().contentLength();
        try (InputStream in = download("get", key, body, Objects.requireNonNullElse(size, Long.MAX_VALUE))) {
            if (required(size, "Content-Length", key) > bytesMax) {
                throw new IOException(
                        "object is too large: location=" + location + ", key=" + key + ", sizeBytes=" + size);
            }
            return new Versioned(in.readAllBytes(), required(body.response().eTag(), "ETag", key));
        }
    }

    @Override
    public @Nullable InputStream read(String key, long position, long length) throws IOException {
        final String name = resolve(key, KEY);
        if (position < 0 || length < 1) {
            throw new IllegalArgumentException(
                    "invalid range: key=" + key + ", position=" + position + ", length=" + length);
        }
        final String range =
                "bytes=" + position + "-" + (length > Long.MAX_VALUE - position ? "" : position + length - 1);
        final ResponseInputStream<GetObjectResponse> body;
        try {
            body = client.getObject(
                    request -> request.bucket(location.bucket()).key(name).range(range));
        } catch (final RuntimeException e) {
            if (isAbsent(e)) {
                return null;
            }
            if (Failures.statusOf(e) == 416) {
                return InputStream.nullInputStream();
            }
            throw Failures.of("read", location, key, e);
        }
        final long size = sizeFrom(position, body.response());
        if (size < 0) {
            body.abort();
            throw unsupported("a response is not the requested range", key);
        }
        return download("read", key, body, Math.min(length, size));
    }

    /** Returns the size of the body, or a negative number if it does not begin at the position. */
    private static long sizeFrom(long position, GetObjectResponse response) {
        if (response.contentRange() == null) {
            // The whole object.
            final long size = Objects.requireNonNullElse(response.contentLength(), -1L);
            return position == 0 ? size : size >= 0 && size <= position ? 0 : -1;
        }
        final Matcher range = RANGE.matcher(response.contentRange());
        return range.matches() && Long.parseLong(range.group(1)) == position
                ? Long.parseLong(range.group(2)) - position + 1
                : -1;
    }

    private InputStream download(String operation, String key, ResponseInputStream<GetObjectResponse> body, long size) {
        return new Download(body, size, failure -> Failures.of(operation, location, key, failure));
    }

    @Override
    public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
        final String directory = resolve(prefix, DIRECTORY);
        if (keysMax < 1) {
            throw new IllegalArgumentException("keysMax must be positive: keysMax=" + keysMax);
        }
        if (afterKey.compareTo(prefix) > 0 && !afterKey.startsWith(prefix)) {
            return List.of();
        }
        final ListObjectsV2Request.Builder request = ListObjectsV2Request.builder()
                .bucket(location.bucket())
                .prefix(directory)
                .delimiter("/")
                .startAfter(afterKey.startsWith(prefix) ? location.prefix() + afterKey : null)
                .maxKeys(Math.min(keysMax, PAGE_KEYS_MAX));
        // A page can be empty, or have only names that are no keys, such as the folder marker of a console.
        for (int pages = 0; pages < PAGES_MAX; pages++) {
            final ListObjectsV2Response page;
            try {
                page = client.listObjectsV2(request.build());
            } catch (final RuntimeException e) {
                throw Failures.of("list", location, prefix, e);
            }
            final boolean isTruncated = required(page.isTruncated(), "IsTruncated", prefix);
            final List<String> keys = page.contents().stream()
                    .map(S3Object::key)
                    .filter(name -> name != null && name.startsWith(directory))
                    .map(name -> name.substring(location.prefix().length()))
                    .filter(key ->
                            key.compareTo(afterKey) > 0 && KEY.matcher(key).matches())
                    .toList();
            if (!keys.equals(keys.stream().sorted().toList())) {
                throw unsupported("a listing is not in ascending order", prefix);
            }
            if (!keys.isEmpty() || !isTruncated) {
                return keys.subList(0, Math.min(keys.size(), keysMax));
            }
            request.continuationToken(required(page.nextContinuationToken(), "NextContinuationToken", prefix))
                    .maxKeys(PAGE_KEYS_MAX);
        }
        throw unsupported("a listing has no key in " + PAGES_MAX + " pages", prefix);
    }

    @Override
    public void delete(String key) throws IOException {
        final String name = resolve(key, KEY);
        try {
            client.deleteObject(request -> request.bucket(location.bucket()).key(name));
        } catch (final RuntimeException e) {
            if (!isAbsent(e)) {
                throw Failures.of("delete", location, key, e);
            }
        }
    }

    /** Closes the client, unless it is the application's. Later calls fail. */
    @Override
    public void close() {
        isClosed = true;
        if (ownsClient) {
            client.close();
        }
    }

    @Override
    public String toString() {
        return location();
    }
}
