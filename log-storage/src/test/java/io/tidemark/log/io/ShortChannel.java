package io.tidemark.log.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.SplittableRandom;

/** F17: a channel with short reads and writes, including empty ones. */
final class ShortChannel extends FileChannel {
    private static final int BYTES_MAX = 7;

    private final FileChannel inner;
    private final SplittableRandom random;

    ShortChannel(FileChannel inner, SplittableRandom random) {
        this.inner = inner;
        this.random = random;
    }

    private ByteBuffer some(ByteBuffer all) {
        return all.slice(all.position(), Math.min(all.remaining(), random.nextInt(BYTES_MAX + 1)));
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        ByteBuffer some = some(target);
        if (!some.hasRemaining()) {
            return 0;
        }
        int count = inner.read(some, position);
        target.position(target.position() + Math.max(0, count));
        return count;
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
        int count = inner.write(some(source), position);
        source.position(source.position() + count);
        return count;
    }

    @Override
    public long size() throws IOException {
        return inner.size();
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
        inner.truncate(size);
        return this;
    }

    @Override
    public void force(boolean metaData) throws IOException {
        inner.force(metaData);
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
        return inner.map(mode, position, size);
    }

    @Override
    protected void implCloseChannel() throws IOException {
        inner.close();
    }

    // ChannelHandle does not use the remaining methods.

    @Override
    public int read(ByteBuffer target) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long read(ByteBuffer[] targets, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public int write(ByteBuffer source) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long position() {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileChannel position(long newPosition) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileLock lock(long position, long size, boolean isShared) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileLock tryLock(long position, long size, boolean isShared) {
        throw new UnsupportedOperationException();
    }
}
