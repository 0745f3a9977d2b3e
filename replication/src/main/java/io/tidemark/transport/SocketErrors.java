package io.tidemark.transport;

import io.netty.channel.unix.Errors;
import java.net.BindException;
import java.net.ConnectException;
import java.util.concurrent.TimeUnit;

/** Classifies socket errors without the operating system's message, which is localized. */
final class SocketErrors {
    private static final int LINUX_EADDRINUSE = -98;
    /** Netty's own rendering of the errno, which it exposes in no other way for a connect. */
    private static final String LINUX_ECONNREFUSED = "error(-111)";
    /** The operating system's connect timeout with one SYN retransmission, the fewest possible. */
    private static final long OS_TIMEOUT_MIN_NS = TimeUnit.SECONDS.toNanos(3);

    private SocketErrors() {}

    /** NIO uses one type for a refusal and for the operating system's timeout, so the duration decides there. */
    static boolean isRefusal(Throwable cause, boolean epoll, long elapsedNs) {
        if (!(cause instanceof ConnectException)) {
            return false;
        }
        return epoll ? String.valueOf(cause.getMessage()).contains(LINUX_ECONNREFUSED) : elapsedNs < OS_TIMEOUT_MIN_NS;
    }

    static String bindAdvice(Throwable cause) {
        final String inUse = "port in use: stop the process that listens there, or give another port";
        final String other = "give a host and port of this machine that this user may listen on";
        if (cause instanceof Errors.NativeIoException e && e.expectedErr() == LINUX_EADDRINUSE) {
            return inUse;
        }
        // NIO does not tell the causes apart.
        return cause instanceof BindException ? other + "; " + inUse : other;
    }
}
