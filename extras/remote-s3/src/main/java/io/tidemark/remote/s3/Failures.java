package io.tidemark.remote.s3;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.ObjectStoreException;
import io.tidemark.log.io.ObjectStoreException.Kind;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.security.cert.CertificateException;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.exception.SdkServiceException;

/**
 * Turns the SDK's exceptions into ones that name the cause, say whether to try again, and have no credentials. A
 * server's message can repeat the access key id or the session token, and the SDK copies it into its exceptions and
 * their suppressed ones. So those are never the cause, and only the status and the error code of a response are shown.
 */
final class Failures {
    private static final int CAUSES_MAX = 16;
    private static final Pattern CODE = Pattern.compile("(KMS\\.)?[A-Z]{1,8}[a-z][A-Za-z.]{1,55}(MD5|256Mismatch)?");
    private static final Pattern REGION = Pattern.compile("[a-z]{2,4}(-[a-z]{2,16}){1,2}-\\d{1,2}");
    /** Leaves out the exceptions of parsers, which quote their input. */
    private static final Pattern NETWORK = Pattern.compile("(javax?|sun|org\\.apache\\.(hc|http))\\..*");

    /** MinIO's disk and its bucket quota, and Ceph's quota. */
    private static final Set<String> FULL =
            Set.of("XMinioStorageFull", "XMinioAdminBucketQuotaExceeded", "QuotaExceeded");

    /** Codes of MinIO and other servers that the SDK does not take for throttling. */
    private static final Set<String> ALSO_THROTTLED = Set.of("SlowDownRead", "SlowDownWrite", "TooManyRequests");

    /** Report a request that was damaged on its way, or an identity provider that is down. The SDK repeats none. */
    private static final Set<String> ALSO_TRANSIENT = Set.of("IncompleteBody", "BadDigest", "IDPCommunicationError");

    private Failures() {}

    /** Returns the HTTP status of the S3 server's response, or 0 without one. */
    static int statusOf(Exception failure) {
        return failure instanceof AwsServiceException response ? response.statusCode() : 0;
    }

    /** Returns the error code of the response, or an empty string. */
    static String codeOf(Exception failure) {
        return detailsOf(failure).map(AwsErrorDetails::errorCode).orElse("");
    }

    /** Amazon's codes begin with "KMS.", and MinIO's with "kms:". MinIO reports a missing key with the status 404. */
    static boolean isOfKms(Exception failure) {
        return codeOf(failure).toLowerCase(Locale.ROOT).startsWith("kms");
    }

    private static Optional<AwsErrorDetails> detailsOf(Exception failure) {
        return Optional.ofNullable(failure instanceof AwsServiceException response ? response.awsErrorDetails() : null);
    }

    static IOException permanent(String message) {
        return new ObjectStoreException(Kind.PERMANENT, message, null);
    }

    /** Whether the client's pool has closed, or may have. The credential chain keeps only the text of a cause. */
    static boolean isClientBroken(Throwable failure) {
        return causesOf(failure)
                .anyMatch(cause -> cause instanceof Error
                        || cause.getClass().getSimpleName().equals("ConnectionShutdownException")
                        || String.valueOf(cause.getMessage()).contains("Connection pool shut down"));
    }

    /** Keeps the interrupt flag. */
    static IOException of(String operation, S3Location location, String key, Exception failure) {
        final String where = ": operation=" + operation + ", location=" + location + ", key=" + key;
        if (Thread.currentThread().isInterrupted()) {
            return new InterruptedIOException("the S3 request was interrupted" + where);
        }
        if (failure instanceof AwsServiceException response) {
            return ofResponse(where, response, encryptionAdvice(operation, location, response));
        }
        if (isClientBroken(failure)) {
            return new ObjectStoreException(
                    Kind.TRANSIENT,
                    "the S3 client has closed its connections, as it does when the heap is full" + where
                            + "; if the client is the application's own, replace it",
                    null);
        }
        final RoleCredentials.Unavailable role = causeOf(failure, RoleCredentials.Unavailable.class);
        if (role != null) {
            return ofCredentials(where, role);
        }
        final Throwable network = networkCauseOf(failure);
        if (network != null) {
            return ofConnection(where, network);
        }
        // The SDK gives up at the timeout of a whole call, but here that call is one attempt.
        final boolean mayPass = Retries.sdkWouldRepeat(failure) || failure instanceof ApiCallTimeoutException;
        return new ObjectStoreException(
                mayPass ? Kind.TRANSIENT : Kind.PERMANENT,
                "the S3 request failed" + where + "; " + reasonOf(failure),
                null);
    }

    private static String reasonOf(Throwable failure) {
        return failure instanceof SdkException sdk ? sdk.rawMessage() : failure.toString();
    }

    private static IOException ofResponse(String where, AwsServiceException response, String furtherAdvice) {
        final String code = codeOf(response);
        if (code.equals("NoSuchBucket")) {
            return permanent("the bucket does not exist" + where + "; create it, or correct the location");
        }
        if (isFull(response)) {
            return new NoSpaceException("the S3 store is full, or its quota is used up" + where + describe(response)
                    + "; add space, or raise the quota");
        }
        final String message =
                "the S3 server refused a request" + where + describe(response) + adviceFor(response) + furtherAdvice;
        return code.equals("InvalidObjectState")
                ? ObjectStoreException.ofColdObject(message)
                : new ObjectStoreException(kindOf(response), message, null);
    }

    private static boolean isFull(AwsServiceException response) {
        // MinIO reports a disk that fills during a write as an internal error, with the cause only in its message.
        final String message =
                detailsOf(response).map(AwsErrorDetails::errorMessage).orElse("");
        return response.statusCode() == 507
                || FULL.contains(codeOf(response))
                || (response.statusCode() == 500
                        && (message.contains("no space left on device") || message.contains("disk quota exceeded")));
    }

    private static String describe(SdkServiceException response) {
        final String code = codeOf(response);
        return ", status=" + response.statusCode() + (CODE.matcher(code).matches() ? ", code=" + code : "");
    }

    private static Kind kindOf(SdkServiceException response) {
        final int status = response.statusCode();
        if (response.isThrottlingException() || ALSO_THROTTLED.contains(codeOf(response))) {
            return Kind.THROTTLED;
        }
        if (response.isClockSkewException()) {
            // The client has already signed it again with the server's time.
            return Kind.PERMANENT;
        }
        // The SDK does not know the statuses of proxies, such as Cloudflare's 499 and 520, or repeat a conflict.
        final boolean isServerFault = status >= 500 && status != 501 && status != 505;
        final boolean mayPass = isServerFault || status == 408 || status == 409 || status == 499;
        return Retries.sdkWouldRepeat(response) || mayPass || ALSO_TRANSIENT.contains(codeOf(response))
                ? Kind.TRANSIENT
                : Kind.PERMANENT;
    }

    private static IOException ofCredentials(String where, RoleCredentials.Unavailable failure) {
        final SdkServiceException response = causeOf(failure, SdkServiceException.class);
        final FileSystemException file = causeOf(failure, FileSystemException.class);
        final Throwable network = file == null ? networkCauseOf(failure) : null;
        final Kind kind = response != null ? kindOf(response) : network != null ? kindOf(network) : Kind.PERMANENT;
        final Throwable shown = file != null ? file : network;
        final String reason = response != null
                ? describe(response)
                : ", cause=" + (shown != null ? shown : reasonOf(Objects.requireNonNull(failure.getCause())));
        return new ObjectStoreException(
                kind, "the credentials for S3 cannot be obtained" + where + reason + "; " + failure.advice, shown);
    }

    private static IOException ofConnection(String where, Throwable network) {
        final String advice;
        if (causeOf(network, CertificateException.class) != null || network instanceof SSLPeerUnverifiedException) {
            advice = "the JVM does not trust the server's certificate: check its host name and its dates, and add its"
                    + " authority to the trust store that -Djavax.net.ssl.trustStore names";
        } else if (isPlainHttp(network)) {
            advice = "the server does not use TLS: begin the endpoint with http://";
        } else {
            advice = "check the endpoint and the network";
        }
        return new ObjectStoreException(
                kindOf(network),
                "the connection to the S3 server failed" + where + ", cause=" + network + "; " + advice,
                network);
    }

    private static Kind kindOf(Throwable network) {
        if (causeOf(network, CertificateException.class) != null
                || network instanceof SSLPeerUnverifiedException
                || isPlainHttp(network)) {
            return Kind.PERMANENT;
        }
        return network instanceof ConnectException
                        || network instanceof UnknownHostException
                        || network instanceof NoRouteToHostException
                ? Kind.UNREACHABLE
                : Kind.TRANSIENT;
    }

    private static boolean isPlainHttp(Throwable network) {
        return network instanceof SSLException
                && String.valueOf(network.getMessage()).matches(".*[Uu]nrecognized SSL message.*");
    }

    private static Stream<Throwable> causesOf(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX);
    }

    private static <T> @Nullable T causeOf(Throwable failure, Class<T> type) {
        return causesOf(failure)
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElse(null);
    }

    private static @Nullable Throwable networkCauseOf(Throwable failure) {
        return causesOf(failure)
                .filter(cause -> cause instanceof IOException
                        && NETWORK.matcher(cause.getClass().getName()).matches())
                .findFirst()
                .orElse(null);
    }

    private static String adviceFor(AwsServiceException response) {
        if (response.isClockSkewException()) {
            return "; the server also rejects the time of its own replies: correct the clocks of this machine, of the"
                    + " server and of any proxy";
        }
        if (isOfKms(response) && kindOf(response) == Kind.PERMANENT) {
            return "; check that the KMS key, or the one in sseKmsKeyId, exists in the bucket's region and is enabled";
        }
        return switch (codeOf(response)) {
            case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "InvalidTokenId" ->
                "; check the credentials";
            case "ExpiredToken", "TokenRefreshRequired" ->
                "; the credentials have expired: renew them, or use a role with credentials=default";
            case "AuthorizationHeaderMalformed",
                    "PermanentRedirect",
                    "IllegalLocationConstraintException",
                    "InvalidRegion" -> regionAdvice(response);
            case "InvalidObjectState" ->
                "; the object is in Glacier or another storage class that cannot be read: restore the objects of the"
                        + " location to a standard class, and remove the lifecycle rule that moves them";
            case "NotImplemented" -> adviceFor(501);
            case "EntityTooLarge", "MaxMessageLengthExceeded" -> adviceFor(413);
            case "MissingContentMD5" ->
                "; the bucket needs a checksum: use a JVM that allows MD5, or a client that adds one";
            default ->
                response.statusCode() == 301
                        ? regionAdvice(response)
                        : adviceFor(kindOf(response) == Kind.THROTTLED ? 429 : response.statusCode());
        };
    }

    /** A bucket policy's denial does not say which of its conditions has failed. */
    private static String encryptionAdvice(String operation, S3Location location, AwsServiceException response) {
        final String code = codeOf(response);
        final boolean isDenied = code.equals("AccessDenied");
        if (!operation.equals("put") && !operation.equals("replace")) {
            return isDenied && (operation.equals("get") || operation.equals("read"))
                    ? "; an object that is encrypted with a KMS key also needs kms:Decrypt"
                    : "";
        }
        if (location.sse() == null) {
            return isDenied
                    ? "; if the bucket's policy requires server-side encryption, add sse=AES256 or sse=aws:kms to the"
                            + " location, and sseKmsKeyId=ARN if it requires a certain key"
                    : "";
        }
        if (isDenied) {
            return "; also check that sse and sseKmsKeyId are what the bucket's policy requires, and that a KMS key"
                    + " allows kms:GenerateDataKey";
        }
        return code.equals("NotImplemented") || code.equals("InvalidArgument") || code.equals("InvalidRequest")
                ? "; the server must also support sse=" + location.sse() + ", for which it may need a key and HTTPS"
                : "";
    }

    private static String regionAdvice(AwsServiceException response) {
        return detailsOf(response)
                .map(AwsErrorDetails::sdkHttpResponse)
                .flatMap(http -> http.firstMatchingHeader("x-amz-bucket-region"))
                .filter(REGION.asMatchPredicate())
                .map(region -> "; the bucket is in another region: put region=" + region + " in the location")
                .orElse("; check the region: the location must have that of the bucket, as in ?region=eu-west-1");
    }

    private static String adviceFor(int status) {
        return switch (status) {
            // SeaweedFS rejects a write to a missing bucket in this way.
            case 401, 403 ->
                "; check that the bucket exists, and that the credentials allow s3:GetObject, s3:PutObject,"
                        + " s3:DeleteObject and s3:ListBucket";
            case 307, 404 -> "; check the endpoint, the region and pathStyle";
            case 413 ->
                "; the server or a proxy limits the size of a request: raise that limit to 128 MiB, as with"
                        + " client_max_body_size in nginx";
            case 429 -> "; the server limits the rate of requests: if that persists, raise the interval of the uploads";
            case 501 -> "; use a server that supports conditional writes";
            default -> status >= 500 ? "; if that persists, check the server" : "";
        };
    }
}
