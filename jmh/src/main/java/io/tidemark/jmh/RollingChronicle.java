package io.tidemark.jmh;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.RollCycles;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueueBuilder;

/** A Chronicle queue with retention by size. Chronicle rolls only by time, so its clock skips a cycle per file. */
final class RollingChronicle {
    private final ChronicleQueue queue;
    private final ExcerptAppender appender;
    private final Bytes<?> value;
    private final int filesKept;
    private final int filesBehindMax;
    private final ExecutorService cleaner = Executors.newSingleThreadExecutor();
    private final Queue<Future<?>> pending = new ArrayDeque<>();
    /** Cleaner thread only. */
    private final Queue<Path> rolled = new ArrayDeque<>();

    private long skippedMs;

    RollingChronicle(Path directory, int valueBytes, int filesKept, int filesBehindMax) {
        this.filesKept = filesKept;
        this.filesBehindMax = filesBehindMax;
        queue = SingleChronicleQueueBuilder.binary(directory)
                .rollCycle(RollCycles.FAST_DAILY)
                .timeProvider(() -> System.currentTimeMillis() + skippedMs)
                .build();
        appender = queue.createAppender();
        value = Bytes.allocateDirect(new byte[valueBytes]);
    }

    void fillFile(long records, boolean fsyncs) throws ExecutionException, InterruptedException {
        for (long i = 0; i < records; i++) {
            appender.writeBytes(value);
        }
        Path file = appender.currentFile().toPath();
        skippedMs += RollCycles.FAST_DAILY.lengthInMillis();
        pending.add(cleaner.submit(() -> {
            onRolled(file, fsyncs);
            return file;
        }));
        awaitCleaner(filesBehindMax);
    }

    private void onRolled(Path file, boolean fsyncs) throws IOException {
        if (fsyncs) {
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                channel.force(false);
            }
        }
        rolled.add(file);
        if (rolled.size() > filesKept) {
            Files.delete(rolled.remove());
        }
    }

    private void awaitCleaner(int pendingMax) throws ExecutionException, InterruptedException {
        while (pending.size() > pendingMax) {
            pending.remove().get();
        }
    }

    void close() throws ExecutionException, InterruptedException {
        cleaner.shutdown();
        awaitCleaner(0);
        appender.close();
        queue.close();
        value.releaseLast();
    }
}
