package io.tidemark.log.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/** Wraps the real file system and counts segment bytes read other than through mappings. Thread-safe. */
public final class CountingFileSystem {
    private final AtomicLong bytes = new AtomicLong();
    private final FileSystem fileSystem = new ForwardingFileSystem(new SystemFileSystem()) {
        @Override
        public FileHandle open(Path path, OpenMode mode) throws IOException {
            final FileHandle file = super.open(path, mode);
            return path.toString().endsWith(".log") ? counting(file) : file;
        }
    };

    public CountingFileSystem() {}

    public FileSystem fileSystem() {
        return fileSystem;
    }

    public long segmentBytesRead() {
        return bytes.get();
    }

    private FileHandle counting(FileHandle file) {
        return new ForwardingFileHandle(file) {
            @Override
            public int read(ByteBuffer target, long position) throws IOException {
                final int read = super.read(target, position);
                bytes.addAndGet(read);
                return read;
            }
        };
    }
}
