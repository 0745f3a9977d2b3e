package io.tidemark.log;

import org.agrona.DirectBuffer;

/**
 * Checks that the JVM was started with the flag that Agrona 2 needs. Without it Agrona's buffers throw an {@code
 * IllegalAccessError} far from the cause, so every entry point runs this check first. Agrona 1.x needs no flag.
 */
public final class JvmFlags {
    private static final String PACKAGE = "jdk.internal.misc";

    private JvmFlags() {}

    /**
     * Checks that Agrona can run, without loading any class that needs the flag.
     *
     * @throws IllegalStateException if the flag is missing; the message holds the flag
     */
    public static void require() {
        // A class literal does not initialize the class.
        final Module agrona = DirectBuffer.class.getModule();
        final Module base = Object.class.getModule();
        if (!base.isExported(PACKAGE, agrona) && usesInternalUnsafe()) {
            throw new IllegalStateException("the JVM was started without a flag that Agrona needs; add: "
                    + flagFor(agrona.isNamed() ? agrona.getName() : "ALL-UNNAMED"));
        }
    }

    /** Agrona 2 reaches the JDK's internal package through UnsafeApi, a class that 1.x does not have. */
    private static boolean usesInternalUnsafe() {
        try {
            // The package name is derived, because a host may have relocated Agrona.
            Class.forName(
                    DirectBuffer.class.getPackageName() + ".UnsafeApi", false, DirectBuffer.class.getClassLoader());
            return true;
        } catch (final ClassNotFoundException absent) {
            return false;
        }
    }

    private static String flagFor(String target) {
        return "--add-exports java.base/" + PACKAGE + "=" + target;
    }
}
