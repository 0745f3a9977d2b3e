package io.tidemark.log.runtime;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.runtime.ObjectMethods;
import java.util.List;

/**
 * JDK 17 keeps the last record class whose {@code equals}, {@code hashCode} or {@code toString} it linked, and with it
 * the class loader (JDK-8078641). Linking them for a class of the JDK replaces that reference.
 */
public final class JdkCaches {
    private JdkCaches() {}

    /** Removes the classes of this library from those caches, if an application server might unload them. */
    @SuppressWarnings("ReferenceEquality")
    public static void release() {
        if (Runtime.version().feature() > 17
                || JdkCaches.class.getClassLoader() == ClassLoader.getSystemClassLoader()) {
            return;
        }
        try {
            final MethodHandles.Lookup lookup = MethodHandles.publicLookup();
            final MethodHandle getter = lookup.findVirtual(String.class, "trim", MethodType.methodType(String.class));
            for (final String method : List.of("equals", "hashCode", "toString")) {
                ObjectMethods.bootstrap(lookup, method, MethodHandle.class, String.class, "trim", getter);
            }
        } catch (final Throwable unused) {
            // The close has succeeded. The next record that the JVM links replaces the reference.
        }
    }
}
