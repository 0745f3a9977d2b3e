package io.tidemark.coordination.local;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory directory that crashes at a chosen step (a byte written, an fsync, a rename and so on), after which
 * every call fails. A process kill preserves all writes; a power failure only the fsynced ones. Thread-safe.
 */
final class FaultyDirectory implements StoreDirectory {
    /** No crash. */
    static final long NEVER = Long.MAX_VALUE;

    private final Map<String, Content> files = new HashMap<>();
    private final Map<String, Content> syncedNames = new HashMap<>();
    private final List<DiskOutput> outputs = new ArrayList<>();
    private long stepsLeft;
    private long steps;
    private boolean crashed;
    private boolean locked;

    /** The bytes of a file. */
    private static final class Content {
        private byte[] written = new byte[0];
        private int syncedSize;
    }

    private FaultyDirectory(long crashAtStep) {
        this.stepsLeft = crashAtStep;
    }

    /** Steps are numbered from 0. */
    static FaultyDirectory crashingAt(long step) {
        return new FaultyDirectory(step);
    }

    static FaultyDirectory working() {
        return new FaultyDirectory(NEVER);
    }

    synchronized FaultyDirectory afterKill() {
        FaultyDirectory left = working();
        files.forEach((name, content) -> left.put(name, content.written));
        return left;
    }

    /** Keeps only fsynced data. */
    synchronized FaultyDirectory afterPowerFailure() {
        FaultyDirectory left = working();
        syncedNames.forEach((name, content) -> left.put(name, Arrays.copyOf(content.written, content.syncedSize)));
        return left;
    }

    synchronized void put(String name, byte[] bytes) {
        Content content = new Content();
        content.written = bytes.clone();
        content.syncedSize = bytes.length;
        files.put(name, content);
        syncedNames.put(name, content);
    }

    synchronized void crashAfter(long more) {
        stepsLeft = more;
    }

    synchronized void repair() {
        crashed = false;
        stepsLeft = NEVER;
    }

    synchronized long steps() {
        return steps;
    }

    synchronized boolean isLocked() {
        return locked;
    }

    synchronized long openOutputs() {
        return outputs.stream().filter(output -> output.open).count();
    }

    private void step() throws IOException {
        if (crashed || stepsLeft == 0) {
            crashed = true;
            throw new IOException("planned crash");
        }
        stepsLeft--;
        steps++;
    }

    @Override
    public String path() {
        return "/faulty";
    }

    @Override
    public synchronized boolean tryLock() throws IOException {
        step();
        if (locked) {
            return false;
        }
        locked = true;
        return true;
    }

    @Override
    public synchronized byte @Nullable [] read(String name) throws IOException {
        step();
        Content content = files.get(name);
        return content == null ? null : content.written.clone();
    }

    @Override
    public synchronized Output create(String name) throws IOException {
        step();
        Content content = new Content();
        files.put(name, content);
        DiskOutput output = new DiskOutput(content);
        outputs.add(output);
        return output;
    }

    @Override
    public synchronized void rename(String from, String to) throws IOException {
        step();
        Content content = files.remove(from);
        if (content == null) {
            throw new IOException("no such file: name=" + from);
        }
        files.put(to, content);
    }

    @Override
    public synchronized void force() throws IOException {
        step();
        syncedNames.clear();
        syncedNames.putAll(files);
    }

    @Override
    public synchronized void close() {
        locked = false;
    }

    /** A file that grows byte by byte. */
    private final class DiskOutput implements Output {
        private final Content content;
        private boolean open = true;

        DiskOutput(Content content) {
            this.content = content;
        }

        @Override
        public void write(byte[] bytes) throws IOException {
            synchronized (FaultyDirectory.this) {
                int size = content.written.length;
                int fits = (int) Math.min(bytes.length, crashed ? 0 : stepsLeft);
                content.written = Arrays.copyOf(content.written, size + fits);
                System.arraycopy(bytes, 0, content.written, size, fits);
                stepsLeft -= fits;
                steps += fits;
                if (fits < bytes.length) {
                    step();
                }
            }
        }

        @Override
        public void force() throws IOException {
            synchronized (FaultyDirectory.this) {
                step();
                content.syncedSize = content.written.length;
            }
        }

        @Override
        public void close() {
            synchronized (FaultyDirectory.this) {
                open = false;
            }
        }
    }
}
