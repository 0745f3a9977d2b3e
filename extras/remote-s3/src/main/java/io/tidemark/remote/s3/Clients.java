package io.tidemark.remote.s3;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** The clients of one store: the application's, or a {@link SharedClient} for each timeout in use. Thread-safe. */
final class Clients implements AutoCloseable {
    private static final AwsRequestOverrideConfiguration RETRIES = AwsRequestOverrideConfiguration.builder()
            .addPlugin(settings ->
                    settings.overrideConfiguration(overrides -> overrides.retryStrategy(Retries.afterClockSkew())))
            .build();

    private final @Nullable S3Client given;
    private final @Nullable Function<Duration, OwnClient.Settings> settings;
    private final boolean needsMd5;

    /** Guarded by this. */
    private final Map<Duration, SharedClient> shared = new HashMap<>();

    private volatile boolean isClosed;

    Clients(S3Location location) {
        final Region region = OwnClient.regionOf(location);
        given = null;
        settings = timeout -> OwnClient.Settings.of(location, region, timeout);
        needsMd5 = true;
    }

    Clients(S3Client given, boolean needsMd5) {
        this.given = given;
        settings = null;
        this.needsMd5 = needsMd5;
    }

    /** Whether the client adds no checksum to an upload. Some servers reject an upload that has two. */
    boolean needsMd5() {
        return needsMd5;
    }

    /** Returns what each request must carry. */
    @Nullable
    AwsRequestOverrideConfiguration overrides() {
        return given == null ? null : RETRIES;
    }

    /** Builds the client now, so that this does not count against the timeout of the first request. */
    void prepare(Duration timeout) {
        if (given == null && !isClosed) {
            sharedFor(timeout);
        }
    }

    <T> T send(Duration timeout, Function<S3Client, T> request) {
        return given != null ? request.apply(given) : sharedFor(timeout).send(request);
    }

    private synchronized SharedClient sharedFor(Duration timeout) {
        if (isClosed) {
            throw SdkClientException.create("the store is closed");
        }
        return shared.computeIfAbsent(timeout, Objects.requireNonNull(settings).andThen(SharedClient::acquire));
    }

    boolean isClosed() {
        return isClosed;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        shared.values().forEach(SharedClient::release);
        shared.clear();
    }
}
