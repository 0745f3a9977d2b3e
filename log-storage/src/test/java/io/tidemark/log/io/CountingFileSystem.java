package io.tidemark.log.io;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/** Wraps the real file system and counts segment bytes read other than through mappings. Thread-safe. */
public final class CountingFileSystem {
    private final AtomicLong bytes = new AtomicLong();
    private final FileSystem fileSystem = wrap(FileSystem.class, new SystemFileSystem(), false);

    public CountingFileSystem() {}

    public FileSystem fileSystem() {
        return fileSystem;
    }

    public long segmentBytesRead() {
        return bytes.get();
    }

    private <T> T wrap(Class<T> type, T inner, boolean isSegment) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    final Object result = call(inner, method, arguments);
                    if (result instanceof FileHandle handle) {
                        return wrap(
                                FileHandle.class,
                                handle,
                                ((Path) arguments[0]).toString().endsWith(".log"));
                    }
                    if (isSegment && method.getName().equals("read")) {
                        bytes.addAndGet((int) result);
                    }
                    return result;
                }));
    }

    private static Object call(Object inner, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(inner, arguments);
        } catch (final InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
