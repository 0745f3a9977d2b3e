package io.tidemark.transport;

import io.netty.channel.epoll.Epoll;

/** Chooses between native epoll and Java NIO. */
final class EpollChoice {
    /**
     * Decided once, because connections move between transports, and the JVM enables native access for a module as soon
     * as it has warned about any library in it.
     */
    static final boolean IS_EPOLL = loadsWithoutWarning() && Epoll.isAvailable();

    private EpollChoice() {}

    private static boolean loadsWithoutWarning() {
        if (Runtime.version().feature() < 24) {
            return true;
        }
        try {
            return (Boolean) Module.class.getMethod("isNativeAccessEnabled").invoke(Epoll.class.getModule());
        } catch (ReflectiveOperationException e) {
            return false;
        }
    }
}
