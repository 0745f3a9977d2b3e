package io.tidemark.remote.s3;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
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

/** Builds the client of a store that was given none. */
final class OwnClient {
    static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final int CONNECTIONS_MAX = 64;

    private OwnClient() {}

    /** Contacts nothing, unless the location lets the SDK's chain look for a region. */
    static S3Client create(S3Location location, Duration timeout) {
        final Supplier<ProfileFile> profiles = ProfileFileSupplier.defaultSupplier();
        final S3ClientBuilder builder = S3Client.builder()
                .region(regionOf(location, profiles))
                .forcePathStyle(location.usesPathStyle())
                // The mode "auto", which the environment can ask for, reads the instance metadata.
                .defaultsMode(DefaultsMode.STANDARD)
                .credentialsProvider(
                        location.usesSdkChain()
                                ? DefaultCredentialsProvider.builder()
                                        .profileFile(profiles)
                                        .build()
                                : new LocalCredentials(profiles))
                // Many compatible servers reject the checksums that the SDK adds by default.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                // The S3 client closes an HTTP client only if it comes from a builder.
                .httpClientBuilder(httpClient(timeout));
        if (location.endpoint() != null) {
            builder.endpointOverride(location.endpoint());
        }
        return builder.build();
    }

    private static <B extends SdkHttpClient.Builder<B>> SdkHttpClient.Builder<B> httpClient(Duration timeout) {
        return defaults -> new WatchedHttpClient(
                Apache5HttpClient.builder()
                        .connectionTimeout(timeout)
                        .connectionAcquisitionTimeout(timeout)
                        .socketTimeout(timeout)
                        .maxConnections(CONNECTIONS_MAX)
                        .build(),
                timeout);
    }

    private static Region regionOf(S3Location location, Supplier<ProfileFile> profiles) {
        final Optional<String> configured = Optional.ofNullable(location.region())
                .or(SdkSystemSetting.AWS_REGION::getStringValue)
                .or(() -> profiles.get()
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
