package io.tidemark.log.io;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the calls to a file system and its open files, and the segment bytes read other than through mappings. It uses
 * proxies, so that a method added to the interfaces is counted too. Thread-safe.
 */
public final class CountingFileSystem {
    /** These never reach the operating system. */
    private static final Set<String> NOT_COUNTED =
            Set.of("isWindows", "flushesMappings", "equals", "hashCode", "toString");

    private final Map<String, Long> calls = new ConcurrentHashMap<>();
    private final AtomicLong bytes = new AtomicLong();

    public CountingFileSystem() {}

    /** Returns the real file system, counted. */
    public FileSystem fileSystem() {
        return wrap(new SystemFileSystem());
    }

    /** Returns a file system whose calls are added to these counts. */
    public FileSystem wrap(FileSystem files) {
        return proxy(FileSystem.class, new ForwardingFileSystem(files) {
            @Override
            public FileHandle open(Path path, OpenMode mode) throws IOException {
                final FileHandle file = super.open(path, mode);
                return proxy(FileHandle.class, path.toString().endsWith(".log") ? countingBytes(file) : file);
            }
        });
    }

    private FileHandle countingBytes(FileHandle file) {
        return new ForwardingFileHandle(file) {
            @Override
            public int read(ByteBuffer target, long position) throws IOException {
                final int read = super.read(target, position);
                bytes.addAndGet(read);
                return read;
            }
        };
    }

    private <T> T proxy(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (!NOT_COUNTED.contains(method.getName())) {
                        calls.merge(method.getName(), 1L, Long::sum);
                    }
                    try {
                        return method.invoke(target, arguments);
                    } catch (final InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }

    /** Returns the number of calls so far, by the name of the method. */
    public Map<String, Long> calls() {
        return Map.copyOf(calls);
    }

    public long segmentBytesRead() {
        return bytes.get();
    }
}
