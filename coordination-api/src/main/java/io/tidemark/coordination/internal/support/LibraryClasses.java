package io.tidemark.coordination.internal.support;

/**
 * Loads classes of other libraries whose static initializers change the state of the whole JVM. Thread-safe.
 */
public final class LibraryClasses {
    /** ZooKeeper sets this, which changes every TLS server of the host. */
    private static final String RENEGOTIATION = "jdk.tls.rejectClientInitiatedRenegotiation";

    private LibraryClasses() {}

    /**
     * Initializes a class, and puts back the host's default uncaught exception handler and TLS settings. Synchronized,
     * so that a second caller does not take the library's values for the host's.
     */
    public static synchronized void initialize(Class<?> type) {
        Thread.UncaughtExceptionHandler ofHost = Thread.getDefaultUncaughtExceptionHandler();
        boolean wasUnset = System.getProperty(RENEGOTIATION) == null;
        try {
            Class.forName(type.getName(), true, type.getClassLoader());
        } catch (ClassNotFoundException impossible) {
            throw new IllegalStateException(impossible);
        } finally {
            Thread.UncaughtExceptionHandler now = Thread.getDefaultUncaughtExceptionHandler();
            if (now != null && now.getClass().getNestHost() == type) {
                Thread.setDefaultUncaughtExceptionHandler(ofHost);
            }
            if (wasUnset) {
                System.clearProperty(RENEGOTIATION);
            }
        }
    }
}
