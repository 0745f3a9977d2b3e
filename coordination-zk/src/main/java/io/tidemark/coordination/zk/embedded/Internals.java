package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationException;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import org.apache.zookeeper.Version;
import org.jspecify.annotations.Nullable;

/** Access to the non-public members of ZooKeeper 3.8 and 3.9 for which the only alternative is a system property. */
final class Internals {
    private Internals() {}

    static Object get(Class<?> type, String name, @Nullable Object owner) {
        try {
            return field(type, name).get(owner);
        } catch (ReflectiveOperationException missing) {
            throw unsupported(missing);
        }
    }

    static void set(Class<?> type, String name, Object owner, @Nullable Object value) {
        try {
            field(type, name).set(owner, value);
        } catch (IllegalAccessException denied) {
            throw new CoordinationException(
                    "this JDK does not let the embedded ZooKeeper set a final field: jdk=" + Runtime.version()
                            + ", field=" + type.getSimpleName() + "." + name
                            + "; start the JVM with --enable-final-field-mutation=ALL-UNNAMED, or with the name of"
                            + " tidemark-coordination-zk's module on the module path",
                    denied);
        } catch (ReflectiveOperationException missing) {
            throw unsupported(missing);
        }
    }

    /** Calls a private method. An exception of it becomes an {@link IOException}. */
    static void call(Class<?> type, String name, List<Class<?>> parameters, Object owner, Object... arguments)
            throws IOException {
        try {
            Method method = type.getDeclaredMethod(name, parameters.toArray(Class<?>[]::new));
            method.setAccessible(true);
            method.invoke(owner, arguments);
        } catch (InvocationTargetException thrown) {
            if (thrown.getCause() instanceof Error error) {
                throw error;
            }
            throw new IOException(thrown.getCause());
        } catch (ReflectiveOperationException missing) {
            throw unsupported(missing);
        }
    }

    static <T> T create(Class<T> type) {
        try {
            Constructor<T> constructor = type.getDeclaredConstructor();
            constructor.setAccessible(true);
            return constructor.newInstance();
        } catch (ReflectiveOperationException missing) {
            throw unsupported(missing);
        }
    }

    private static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    private static CoordinationException unsupported(ReflectiveOperationException cause) {
        return new CoordinationException(
                "this ZooKeeper cannot be embedded: version=" + Version.getFullVersion() + ", cause=" + cause
                        + "; use ZooKeeper 3.8 or 3.9",
                cause);
    }
}
