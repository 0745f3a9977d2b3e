package io.tidemark.log.io;

import static io.tidemark.testing.TestDeadline.DEADLINE;

import io.tidemark.log.io.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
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
        return new ForwardingFileSystem(below) {
            @Override
            public void rename(Path from, Path to) throws IOException {
                stallIf(Call.CREATE, to);
                super.rename(from, to);
            }

            @Override
            public FileHandle open(Path path, OpenMode mode) throws IOException {
                if (call == Call.CREATE && mode.name().startsWith("CREATE") && !below.exists(path)) {
                    stallIf(Call.CREATE, path);
                }
                return stalling(super.open(path, mode), path);
            }
        };
    }

    private FileHandle stalling(FileHandle file, Path path) {
        return new ForwardingFileHandle(file) {
            @Override
            public void write(ByteBuffer source, long position) throws IOException {
                stallIf(Call.WRITE, path);
                super.write(source, position);
            }

            @Override
            public void force() throws IOException {
                stallIf(Call.FORCE, path);
                super.force();
            }

            @Override
            public void forceRange(MappedFile mapping, int length) throws IOException {
                stallIf(Call.FORCE, path);
                super.forceRange(mapping, length);
            }
        };
    }

    private void stallIf(Call made, Path path) {
        if (made == call && files.test(path)) {
            stalled.countDown();
            try {
                released.await();
            } catch (final InterruptedException e) {
                throw new IllegalStateException("interrupted while blocked: file=" + path, e);
            }
        }
    }

    /** Waits until a call is blocked. */
    public void awaitStall() throws InterruptedException {
        if (!stalled.await(DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
            throw new AssertionError("no call was blocked: call=" + call);
        }
    }

    /** Releases blocked and future calls. */
    public void release() {
        released.countDown();
    }
}
