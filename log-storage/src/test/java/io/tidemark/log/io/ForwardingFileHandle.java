package io.tidemark.log.io;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Passes every call to another handle. */
public class ForwardingFileHandle implements FileHandle {
    private final FileHandle file;
    private final Runnable beforeCall;

    public ForwardingFileHandle(FileHandle file) {
        this(file, () -> {});
    }

    public ForwardingFileHandle(FileHandle file, Runnable beforeCall) {
        this.file = file;
        this.beforeCall = beforeCall;
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        beforeCall.run();
        return file.read(target, position);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
        beforeCall.run();
        file.write(source, position);
    }

    @Override
    public long size() throws IOException {
        beforeCall.run();
        return file.size();
    }

    @Override
    public void truncate(long size) throws IOException {
        beforeCall.run();
        file.truncate(size);
    }

    @Override
    public void force() throws IOException {
        beforeCall.run();
        file.force();
    }

    @Override
    public void forceRange(MappedFile mapping, int length) throws IOException {
        beforeCall.run();
        file.forceRange(mapping, length);
    }

    @Override
    public MappedFile map(int size, boolean writable) throws IOException {
        beforeCall.run();
        return file.map(size, writable);
    }

    @Override
    public void close() throws IOException {
        beforeCall.run();
        file.close();
    }
}
