package io.tidemark.jmh;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogTail;
import io.tidemark.log.archive.upload.BatchInput;
import io.tidemark.log.archive.upload.Claim;
import io.tidemark.log.archive.upload.Entry;
import io.tidemark.log.archive.upload.EntryTree;
import io.tidemark.log.archive.upload.LocalState;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.archive.upload.Uploader;
import io.tidemark.log.io.DirectoryObjectStore;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.retention.RetentionRules;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An archive in a directory, which the log's uploader has written without a log and without fsync. A record's timestamp
 * is its offset.
 */
final class FilledArchive {
    private final Path directory;
    private final int batchRecords;
    private final byte[] value;
    private final long records;

    FilledArchive(Path directory, int objects, int objectBatches, int batchRecords, int valueBytes) throws IOException {
        this.directory = directory;
        this.batchRecords = batchRecords;
        value = new byte[valueBytes];
        long objectRecords = (long) objectBatches * batchRecords;
        records = objects * objectRecords;
        Files.createDirectories(directory.resolve(Entry.PREFIX));
        ObjectStore store = new ForwardingStore(new MemoryObjectStore(), () -> {}) {
            @Override
            public void put(String key, long length, Content content) throws IOException {
                try (InputStream in = content.open()) {
                    Files.copy(in, directory.resolve(key));
                }
            }

            @Override
            public @Nullable InputStream read(String key, long position, long length) throws IOException {
                return store().read(key, position, length);
            }
        };
        Manifest.Stored claimed = new Claim(store, new UUID(1, 1).toString(), "1").create(flushedTo(0));
        Uploader uploader = new Uploader(store, new EntryTree(store), Batches::new, claimed);
        while (uploader.manifest().endOffset() < records) {
            uploader.upload(flushedTo(Math.min(records, uploader.manifest().endOffset() + objectRecords)));
        }
        ObjectStore.Versioned manifest = Objects.requireNonNull(store.get(Manifest.KEY, Integer.MAX_VALUE));
        store().replace(Manifest.KEY, null, manifest.bytes());
    }

    private static LocalState flushedTo(long offset) {
        long nowMs = System.currentTimeMillis();
        return new LocalState(
                0, 0, offset, 0, RetentionRules.KEEP_ALL, Manifest.Compaction.NONE, Map.of(), Map.of(), nowMs, nowMs);
    }

    ObjectStore store() {
        return new DirectoryObjectStore(directory);
    }

    long records() {
        return records;
    }

    /** Copies every value from a log that was restored from this archive, and returns their size. */
    long scan(Log log) {
        long bytes = 0;
        try (LogTail tail = log.tail(0)) {
            for (long offset = 0; offset < records; offset++) {
                if (!tail.advance() || tail.record().offset() != offset) {
                    throw new IllegalStateException("the scan misses a record: offset=" + offset);
                }
                bytes += tail.record().value().length;
            }
        }
        return bytes;
    }

    private final class Batches implements BatchInput {
        private final BatchBuilder batch = new BatchBuilder(batchRecords * (value.length + 40) + 128);

        @Override
        public DirectBuffer read(long offset) {
            batch.reset();
            for (int i = 0; i < batchRecords; i++) {
                batch.append(offset + i, null, value);
            }
            batch.build(-1, (short) -1, -1);
            MutableDirectBuffer bytes = Buffers.wrap(batch.buffer(), 0, batch.length());
            bytes.putLong(0, offset, ByteOrder.BIG_ENDIAN);
            return bytes;
        }

        @Override
        public void close() {}
    }
}
