package io.tidemark.remote.s3;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStoreException;
import io.tidemark.log.io.ObjectStoreException.Kind;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.SdkResponse;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.core.sync.ResponseTransformer;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectStorageClass;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Object;

/** The requests of an {@link S3ObjectStore}, each sent once unless the clock is wrong. Thread-safe. */
final class S3Requests implements ObjectStore {
    private static final String NAME = "[a-z0-9][a-z0-9.-]*";
    private static final Pattern KEY = Pattern.compile("(" + NAME + "/)*" + NAME);
    private static final Pattern DIRECTORY = Pattern.compile("(" + NAME + "/)+");
    private static final Pattern RANGE = Pattern.compile("bytes (\\d{1,18})-(\\d{1,18})/.*");
    private static final String CONTENT_TYPE = "application/octet-stream";
    private static final int PAGE_KEYS_MAX = 1000;
    static final int PAGES_MAX = 1000;

    private final Clients clients;
    private final S3Location location;
    private final Supplier<Duration> timeout;

    /** Ceph and DigitalOcean Spaces send an ETag in quotes, but match it only without them. */
    private volatile boolean omitsQuotes;

    /** Whether the server has accepted an ETag in the form of {@link #omitsQuotes}. */
    private volatile boolean isFormKnown;

    /** MinIO ignores {@code If-Match} for an object that does not exist. */
    private volatile boolean isMinIo;

    S3Requests(Clients clients, S3Location location, Supplier<Duration> timeout) {
        this.clients = clients;
        this.location = location;
        this.timeout = timeout;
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
        if (clients.isClosed()) {
            throw Failures.permanent("the store is closed: location=" + location);
        }
        return location.prefix() + key;
    }

    private <T> T send(Function<S3Client, T> request) {
        return clients.send(timeout.get(), request);
    }

    /** Every write begins here. A read must not have the headers for encryption. */
    private PutObjectRequest.Builder putRequest(String name, @Nullable String md5) {
        return PutObjectRequest.builder()
                .overrideConfiguration(clients.overrides())
                .bucket(location.bucket())
                .key(name)
                .contentMD5(md5)
                .serverSideEncryption(location.sse())
                .ssekmsKeyId(location.sseKmsKeyId());
    }

    /** A bucket with Object Lock rejects a write without a checksum, and every server knows this one. */
    private @Nullable String md5Of(Upload upload) throws IOException {
        return clients.needsMd5() ? upload.md5() : null;
    }

    @Override
    public void put(String key, long length, Content content) throws IOException {
        final String name = resolve(key, KEY);
        if (length < 0) {
            throw new IllegalArgumentException("the length is negative: key=" + key + ", length=" + length);
        }
        if (length == 0) {
            // The SDK reads nothing, but a content that fails must still prevent the write.
            content.open().close();
        }
        try (Upload upload = new Upload(key, length, content)) {
            final PutObjectRequest request = putRequest(name, md5Of(upload)).build();
            try {
                send(client ->
                        client.putObject(request, RequestBody.fromContentProvider(upload, length, CONTENT_TYPE)));
            } catch (final RuntimeException e) {
                upload.throwIfContentFailed();
                throw Failures.of("put", location, key, e);
            }
        }
    }

    @Override
    public @Nullable String replace(String key, @Nullable String version, byte[] bytes) throws IOException {
        if (version != null && isMinIo && versionOf(key) == null) {
            return null;
        }
        final boolean wasKnown = isFormKnown;
        final boolean hadNoQuotes = omitsQuotes;
        final String written = replace(key, version, bytes, hadNoQuotes);
        // A server might ignore a condition in the other form, so that is tried only if the condition is seen to hold.
        if (written != null || version == null || wasKnown || !version.equals(versionOf(key))) {
            return written;
        }
        if (!isFormKnown) {
            omitsQuotes = !hadNoQuotes;
        }
        return replace(key, version, bytes, omitsQuotes);
    }

    private @Nullable String replace(String key, @Nullable String version, byte[] bytes, boolean withoutQuotes)
            throws IOException {
        final String name = resolve(key, KEY);
        final Upload upload = new Upload(key, bytes.length, () -> new ByteArrayInputStream(bytes));
        final PutObjectRequest request = putRequest(name, md5Of(upload))
                .ifMatch(version != null && withoutQuotes ? version.replace("\"", "") : version)
                .ifNoneMatch(version == null ? "*" : null)
                .build();
        final RequestBody body = RequestBody.fromContentProvider(upload, bytes.length, CONTENT_TYPE);
        try {
            final PutObjectResponse response = send(client -> client.putObject(request, body));
            final String written = versionIn(response, response.eTag(), key);
            if (version != null) {
                omitsQuotes = withoutQuotes;
                isFormKnown = true;
            }
            return written;
        } catch (final RuntimeException e) {
            // 409 reports a concurrent write, which may have failed too. If it has, this one must be repeated.
            final int status = Failures.statusOf(e);
            if (status == 412
                    || (status == 409 && !Objects.equals(version, versionOf(key)))
                    || (status == 404
                            && version != null
                            && !Failures.codeOf(e).equals("NoSuchBucket")
                            && !Failures.isOfKms(e))) {
                return null;
            }
            throw Failures.of("replace", location, key, e);
        }
    }

    /** Returns null if the object does not exist, and an empty string if the server does not say. */
    private @Nullable String versionOf(String key) throws IOException {
        final HeadObjectRequest request = HeadObjectRequest.builder()
                .overrideConfiguration(clients.overrides())
                .bucket(location.bucket())
                .key(resolve(key, KEY))
                .build();
        try {
            return Objects.requireNonNullElse(
                    send(client -> client.headObject(request)).eTag(), "");
        } catch (final RuntimeException e) {
            if (Failures.statusOf(e) == 404) {
                return null;
            }
            final IOException failure = Failures.of("replace", location, key, e);
            // A reply to HEAD has no error code, so the failure may only seem permanent.
            if (failure instanceof ObjectStoreException known && known.kind() == Kind.PERMANENT) {
                return versionByGet(key);
            }
            throw failure;
        }
    }

    private @Nullable String versionByGet(String key) throws IOException {
        try {
            final ResponseInputStream<GetObjectResponse> body = getObject(resolve(key, KEY), null);
            body.abort();
            return Objects.requireNonNullElse(body.response().eTag(), "");
        } catch (final RuntimeException e) {
            if (isAbsent(e)) {
                return null;
            }
            throw Failures.of("replace", location, key, e);
        }
    }

    /** Notes the kind of server, and returns the version in its response. */
    private String versionIn(SdkResponse response, @Nullable String eTag, String key) throws IOException {
        final SdkHttpResponse http = response.sdkHttpResponse();
        isMinIo = http != null && http.firstMatchingHeader("Server").orElse("").startsWith("MinIO");
        return required(eTag, "ETag", key);
    }

    private ResponseInputStream<GetObjectResponse> getObject(String name, @Nullable String range) {
        return send(client -> client.getObject(
                request -> request.overrideConfiguration(clients.overrides())
                        .bucket(location.bucket())
                        .key(name)
                        .range(range),
                withoutTimer()));
    }

    /** The SDK's timer for unread streams has a static thread, which would outlive the last log. */
    private static ResponseTransformer<GetObjectResponse, ResponseInputStream<GetObjectResponse>> withoutTimer() {
        try {
            return ResponseTransformer.toInputStream(Duration.ZERO);
        } catch (final NoSuchMethodError olderSdk) {
            // The application's version has no timer.
            return ResponseTransformer.toInputStream();
        }
    }

    private <T> T required(@Nullable T value, String header, String key) throws IOException {
        if (value == null) {
            throw unsupported("a response has no " + header, key);
        }
        return value;
    }

    private IOException unsupported(String what, String key) {
        return Failures.permanent(what + ": location=" + location + ", key=" + key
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
            body = getObject(name, null);
        } catch (final RuntimeException e) {
            if (isAbsent(e)) {
                return null;
            }
            throw Failures.of("get", location, key, e);
        }
        final Long size = body.response().contentLength();
        try (InputStream in = download("get", key, body, Objects.requireNonNullElse(size, Long.MAX_VALUE))) {
            if (required(size, "Content-Length", key) > bytesMax) {
                throw Failures.permanent(
                        "object is too large: location=" + location + ", key=" + key + ", sizeBytes=" + size);
            }
            return new Versioned(
                    in.readAllBytes(),
                    versionIn(body.response(), body.response().eTag(), key));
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
            body = getObject(name, range);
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
        return listDetails(prefix, afterKey, keysMax).stream().map(Listed::key).toList();
    }

    @Override
    public List<Listed> listDetails(String prefix, String afterKey, int keysMax) throws IOException {
        final String directory = resolve(prefix, DIRECTORY);
        if (keysMax < 1) {
            throw new IllegalArgumentException("keysMax must be positive: keysMax=" + keysMax);
        }
        if (afterKey.compareTo(prefix) > 0 && !afterKey.startsWith(prefix)) {
            return List.of();
        }
        final ListObjectsV2Request.Builder request = ListObjectsV2Request.builder()
                .overrideConfiguration(clients.overrides())
                .bucket(location.bucket())
                .prefix(directory)
                .delimiter("/")
                .startAfter(afterKey.startsWith(prefix) ? location.prefix() + afterKey : null)
                .maxKeys(Math.min(keysMax, PAGE_KEYS_MAX));
        // A page can be empty, or have only names that are no keys, such as the folder marker of a console.
        for (int pages = 0; pages < PAGES_MAX; pages++) {
            final ListObjectsV2Response page;
            try {
                page = send(client -> client.listObjectsV2(request.build()));
            } catch (final RuntimeException e) {
                throw Failures.of("list", location, prefix, e);
            }
            final boolean isTruncated = required(page.isTruncated(), "IsTruncated", prefix);
            final List<Listed> objects = page.contents().stream()
                    .filter(object -> object.key() != null && object.key().startsWith(directory))
                    .map(this::listed)
                    .filter(object -> object.key().compareTo(afterKey) > 0
                            && KEY.matcher(object.key()).matches())
                    .toList();
            if (!objects.equals(
                    objects.stream().sorted(Comparator.comparing(Listed::key)).toList())) {
                throw unsupported("a listing is not in ascending order", prefix);
            }
            if (!objects.isEmpty() || !isTruncated) {
                return objects.subList(0, Math.min(objects.size(), keysMax));
            }
            request.continuationToken(required(page.nextContinuationToken(), "NextContinuationToken", prefix))
                    .maxKeys(PAGE_KEYS_MAX);
        }
        throw unsupported("a listing has no key in " + PAGES_MAX + " pages", prefix);
    }

    /** Glacier Instant Retrieval has a class of its own, and can be read. A restored object keeps its class. */
    private Listed listed(S3Object object) {
        return new Listed(
                object.key().substring(location.prefix().length()),
                Objects.requireNonNullElse(object.size(), -1L),
                object.storageClass() == ObjectStorageClass.GLACIER
                        || object.storageClass() == ObjectStorageClass.DEEP_ARCHIVE);
    }

    @Override
    public void delete(String key) throws IOException {
        final String name = resolve(key, KEY);
        try {
            send(client -> client.deleteObject(request -> request.overrideConfiguration(clients.overrides())
                    .bucket(location.bucket())
                    .key(name)));
        } catch (final RuntimeException e) {
            if (!isAbsent(e)) {
                throw Failures.of("delete", location, key, e);
            }
        }
    }
}
