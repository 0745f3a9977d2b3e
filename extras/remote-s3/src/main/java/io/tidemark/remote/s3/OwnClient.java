package io.tidemark.remote.s3;

import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** The client of stores that were given none, with its connections and credentials. Thread-safe. */
final class OwnClient implements AutoCloseable {
    /** Above what the threads of all logs can use, so that one log's hung requests leave connections to the others. */
    private static final int CONNECTIONS_MAX = 1 << 16;

    /**
     * All that a client depends on.
     *
     * @param properties the system properties that the SDK reads, which may hold secrets
     */
    record Settings(
            @Nullable URI endpoint,
            Region region,
            boolean usesPathStyle,
            boolean usesSdkChain,
            Duration timeout,
            Map<String, String> properties) {
        static Settings of(S3Location location, Region region, Duration timeout) {
            final Map<String, String> properties = new TreeMap<>();
            for (final String name : System.getProperties().stringPropertyNames()) {
                if (name.matches("(aws|https?|javax\\.net\\.ssl)\\..*")) {
                    properties.put(name, System.getProperty(name, ""));
                }
            }
            return new Settings(
                    location.endpoint(),
                    region,
                    location.usesPathStyle(),
                    location.usesSdkChain(),
                    timeout,
                    properties);
        }

        @Override
        public String toString() {
            return "endpoint=" + endpoint + ", region=" + region + ", timeout=" + timeout;
        }
    }

    private final SdkHttpClient http;
    private final S3Client s3;

    /** Contacts nothing. */
    OwnClient(Settings settings) {
        // The HTTP client takes milliseconds as an int.
        final Duration timeout =
                settings.timeout.compareTo(Duration.ofDays(24)) > 0 ? Duration.ofDays(24) : settings.timeout;
        http = new WatchedHttpClient(
                Apache5HttpClient.builder()
                        .connectionTimeout(timeout)
                        .connectionAcquisitionTimeout(timeout)
                        .socketTimeout(timeout)
                        .maxConnections(CONNECTIONS_MAX)
                        .build(),
                timeout);
        try {
            final Supplier<ProfileFile> profiles = ProfileFileSupplier.defaultSupplier();
            final AwsCredentialsProvider credentials = settings.usesSdkChain
                    ? RoleCredentials.create(profiles, settings.region, http)
                    : new LocalCredentials(profiles);
            final S3ClientBuilder builder = S3Client.builder()
                    .region(settings.region)
                    .forcePathStyle(settings.usesPathStyle)
                    // The mode "auto", which the environment can ask for, reads the instance metadata.
                    .defaultsMode(DefaultsMode.STANDARD)
                    .overrideConfiguration(overrides -> overrides.retryStrategy(Retries.afterClockSkew()))
                    .credentialsProvider(credentials)
                    // Many compatible servers reject the checksums that the SDK adds by default.
                    .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                    .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                    .httpClient(http);
            if (settings.endpoint != null) {
                builder.endpointOverride(settings.endpoint);
            }
            s3 = builder.build();
        } catch (final RuntimeException | Error e) {
            http.close();
            throw e;
        }
    }

    S3Client s3() {
        return s3;
    }

    @Override
    public void close() {
        http.close();
        // This also closes the source of the credentials.
        s3.close();
    }

    /** Contacts nothing, unless the location lets the SDK's chain look for a region. */
    static Region regionOf(S3Location location) {
        final Optional<String> configured = Optional.ofNullable(location.region())
                .or(SdkSystemSetting.AWS_REGION::getStringValue)
                .or(() -> ProfileFile.defaultProfileFile()
                        .profile(ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow())
                        .flatMap(profile -> profile.property("region")))
                .filter(name -> !name.isBlank());
        if (configured.isPresent()) {
            return Region.of(configured.get());
        }
        if (location.endpoint() != null) {
            return Region.US_EAST_1;
        }
        final String advice = "the region is unknown: location=" + location
                + "; add the parameter region, as in ?region=eu-west-1, or set AWS_REGION";
        if (!location.usesSdkChain()) {
            throw new IllegalArgumentException(advice);
        }
        try {
            return new DefaultAwsRegionProviderChain().getRegion();
        } catch (final SdkClientException e) {
            throw new IllegalArgumentException(advice, e);
        }
    }
}
