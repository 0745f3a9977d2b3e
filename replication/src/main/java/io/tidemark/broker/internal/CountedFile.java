package io.tidemark.broker.internal;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.MappedFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/** An open file whose calls count towards {@link DiskCalls}. */
record CountedFile(FileHandle file, Runnable count) implements FileHandle {
    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        count.run();
        return file.read(target, position);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
        count.run();
        file.write(source, position);
    }

    @Override
    public long size() throws IOException {
        count.run();
        return file.size();
    }

    @Override
    public void truncate(long size) throws IOException {
        count.run();
        file.truncate(size);
    }

    @Override
    public void force() throws IOException {
        count.run();
        file.force();
    }

    @Override
    public void forceRange(MappedFile mapping, int length) throws IOException {
        count.run();
        file.forceRange(mapping, length);
    }

    @Override
    public MappedFile map(int size, boolean writable) throws IOException {
        count.run();
        return file.map(size, writable);
    }

    @Override
    public void close() throws IOException {
        count.run();
        file.close();
    }
}
