package io.tidemark.log.io;

import io.tidemark.log.io.FileSystem.OpenMode;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Blocks calls on selected files until released. Thread-safe. */
public final class StalledFileSystem {
    /** The operation to block. */
    public enum Call {
        /** Creating a file, directly or by a rename. */
        CREATE,
        FORCE,
        WRITE
    }

    private final FileSystem below;
    private final Call call;
    private final Predicate<Path> files;
    private final CountDownLatch stalled = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);

    public StalledFileSystem(FileSystem below, Call call, Predicate<Path> files) {
        this.below = below;
        this.call = call;
        this.files = files;
    }

    public FileSystem fileSystem() {
        return proxy(FileSystem.class, (method, arguments) -> {
            if (call == Call.CREATE && method.getName().equals("rename") && files.test((Path) arguments[1])) {
                stall();
            }
            if (!method.getName().equals("open")) {
                return invoke(below, method, arguments);
            }
            final Path path = (Path) arguments[0];
            final OpenMode mode = (OpenMode) arguments[1];
            if (call == Call.CREATE && files.test(path) && mode.name().startsWith("CREATE") && !below.exists(path)) {
                stall();
            }
            final FileHandle file = below.open(path, mode);
            return call == Call.CREATE ? file : stalling(file, path);
        });
    }

    private FileHandle stalling(FileHandle file, Path path) {
        final String held = call == Call.FORCE ? "force" : "write";
        return proxy(FileHandle.class, (method, arguments) -> {
            if (method.getName().equals(held) && files.test(path)) {
                stall();
            }
            return invoke(file, method, arguments);
        });
    }

    private void stall() throws InterruptedException {
        stalled.countDown();
        released.await();
    }

    /** Waits until a call is blocked. */
    public void awaitStall() throws InterruptedException {
        if (!stalled.await(1, TimeUnit.MINUTES)) {
            throw new AssertionError("no call was blocked: call=" + call);
        }
    }

    /** Releases blocked and future calls. */
    public void release() {
        released.countDown();
    }

    @FunctionalInterface
    private interface Action {
        Object run(Method method, Object[] arguments) throws Throwable;
    }

    private static <T> T proxy(Class<T> type, Action action) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> action.run(method, arguments == null ? new Object[0] : arguments)));
    }

    private static Object invoke(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (final InvocationTargetException e) {
            throw e.getTargetException();
        }
    }
}
