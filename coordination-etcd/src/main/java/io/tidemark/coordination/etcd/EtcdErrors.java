package io.tidemark.coordination.etcd;

import io.grpc.Status;
import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.TooLargeException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.List;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Maps gRPC statuses to exceptions. Some etcd errors differ only in their messages, which are part of its API. */
final class EtcdErrors {
    /** The token has expired or its issuer has restarted. Nothing was applied. */
    private static final List<String> STALE_TOKEN = List.of("invalid auth token", "revision of auth store is old");

    private static final List<String> WRONG_CREDENTIALS =
            List.of("authentication failed", "user name is empty", "user name not found", "permission denied");
    private static final List<String> WRONG_PASSWORD = List.of("authentication failed");
    private static final List<String> AUTH_OFF = List.of("authentication is not enabled");
    private static final List<String> LEASE_GONE = List.of("requested lease not found");
    private static final List<String> COMPACTED = List.of("required revision has been compacted");
    private static final List<String> TOO_LARGE = List.of("request is too large", "too many operations");
    private static final List<String> OVERLOADED = List.of("too many requests");
    private static final List<String> OVERSIZED_REQUEST = List.of("grpc: received message larger than max");
    private static final int CAUSES_MAX = 16;

    private EtcdErrors() {}

    private static boolean mentions(Status status, List<String> texts) {
        String description = status.getDescription();
        return description != null && texts.stream().anyMatch(description::contains);
    }

    static boolean isStaleToken(Status status) {
        return mentions(status, STALE_TOKEN);
    }

    static boolean isAuthOff(Status status) {
        return mentions(status, AUTH_OFF);
    }

    static boolean isLeaseGone(Status status) {
        return status.getCode() == Status.Code.NOT_FOUND && mentions(status, LEASE_GONE);
    }

    static boolean isCompacted(Status status) {
        return mentions(status, COMPACTED);
    }

    /** Replaces the denial of a request that had no token, so that it is handled like one with an expired token. */
    static Status missingToken(Status denial) {
        return Status.UNAUTHENTICATED.withDescription(
                STALE_TOKEN.get(0) + ": authentication has been enabled: " + denial.getDescription());
    }

    static boolean isWrongPassword(Status status) {
        return mentions(status, WRONG_PASSWORD);
    }

    static boolean isDenied(Status status) {
        return isDeniedByAuth(status) || isCausedByTls(status.getCause());
    }

    /** Whether etcd has rejected the user or its access to a key. Unlike a TLS failure, this is not about a member. */
    static boolean isDeniedByAuth(Status status) {
        return switch (status.getCode()) {
            case PERMISSION_DENIED, UNAUTHENTICATED -> !isStaleToken(status);
            case INVALID_ARGUMENT, FAILED_PRECONDITION -> mentions(status, WRONG_CREDENTIALS);
            default -> false;
        };
    }

    private static boolean isCausedByTls(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; i < CAUSES_MAX && cause != null; i++) {
            // A TLS alert or bad certificate is a rejection; a connection lost during the handshake is not.
            String text = String.valueOf(cause.getMessage());
            if (cause instanceof GeneralSecurityException
                    || (cause instanceof SSLException && text.contains("alert"))) {
                return true;
            }
            cause = cause.getCause();
        }
        return false;
    }

    static CoordinationException rejected(Status status, String what, String servers) {
        String where = "status=" + describe(status) + ", call=" + what + ", servers=" + servers;
        if (isDenied(status)) {
            return denied(status, what, servers);
        }
        if (mentions(status, TOO_LARGE)) {
            return new TooLargeException("request exceeds etcd's configured limits: " + where
                    + "; raise max-txn-ops or max-request-bytes of the members, or split it");
        }
        if (mentions(status, OVERLOADED)) {
            return new ConnectionLostException("etcd is overloaded: " + where + "; try again");
        }
        return new CoordinationException("etcd rejected a request: " + where);
    }

    static AccessDeniedException denied(Status status, String what, String servers) {
        return new AccessDeniedException("etcd denied access: status=" + describe(status) + ", call=" + what
                + ", servers=" + servers + "; check the user, its password and role, and the certificates");
    }

    /** Formats a status on one line, without secrets. */
    static String describe(Status status) {
        Throwable cause = status.getCause();
        String description = status.getDescription();
        // gRPC appends its channel's pipeline on a second line.
        return status.getCode()
                + (description == null
                        ? ""
                        : " (" + description.lines().findFirst().orElse("") + ")")
                + (cause == null ? "" : " caused by " + cause + expiry(cause));
    }

    /** The JDK's own message only says that a validity check has failed. */
    private static String expiry(Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; i < CAUSES_MAX && cause != null; i++) {
            if (cause instanceof CertificateExpiredException || cause instanceof CertificateNotYetValidException) {
                return ": " + cause;
            }
            cause = cause.getCause();
        }
        return "";
    }

    /** Whether the exceeded limit is one that etcd checks before it proposes the request. */
    static boolean isRejectedOnArrival(Status status) {
        return mentions(status, OVERLOADED) || mentions(status, OVERSIZED_REQUEST);
    }
}
