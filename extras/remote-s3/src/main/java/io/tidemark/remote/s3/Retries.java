package io.tidemark.remote.s3;

import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.retries.DefaultRetryStrategy;
import software.amazon.awssdk.retries.api.AcquireInitialTokenRequest;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RefreshRetryTokenRequest;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.retries.api.TokenAcquisitionFailedException;

/** The SDK decides which failures are worth another attempt, and the store's caller decides when to make it. */
final class Retries {
    private Retries() {}

    /**
     * Returns the strategy of the clients, which repeats only a request that was rejected for its time, and only once.
     * Such a request has had no effect, and the client has learned the server's time from the reply. The caller could
     * not do this, because the SDK drops the evidence from the exception of a HEAD request.
     */
    static RetryStrategy afterClockSkew() {
        return DefaultRetryStrategy.standardStrategyBuilder()
                .useClientDefaults(false)
                .retryOnException(
                        failure -> failure instanceof SdkServiceException response && response.isClockSkewException())
                .maxAttempts(2)
                .backoffStrategy(BackoffStrategy.retryImmediately())
                .circuitBreakerEnabled(false)
                .build();
    }

    /** Asks the SDK's standard strategy, because its lists of statuses, codes and exceptions are not public. */
    static boolean sdkWouldRepeat(Exception failure) {
        if (failure instanceof SdkException sdk && sdk.retryable()) {
            return true;
        }
        if (failure instanceof AwsServiceException response && response.awsErrorDetails() == null) {
            // The strategy would throw. Only a client that is not the SDK's leaves out the details.
            return false;
        }
        final RetryStrategy standard = AwsRetryStrategy.standardRetryStrategy().toBuilder()
                .maxAttempts(2)
                .build();
        try {
            standard.refreshRetryToken(RefreshRetryTokenRequest.builder()
                    .token(standard.acquireInitialToken(AcquireInitialTokenRequest.create("s3"))
                            .token())
                    .failure(failure)
                    .build());
            return true;
        } catch (final TokenAcquisitionFailedException notRetryable) {
            return false;
        }
    }
}
