package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.layout.LogFile;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;

/** Uses a small volume with default settings while it is full. */
final class FullVolumeMain {
    enum Case {
        /** Another program takes all free space before each step. */
        QUEUE,
        /** Release 0.7 has left 16 reserve files of 4 KiB, and the volume is full before this release opens it. */
        QUEUE_OF_AN_EARLIER_RELEASE,
        SMALL_QUEUE,
        TINY_QUEUE,
        STORE_WITH_ARCHIVE,
        BROKER
    }

    private static final LogConfig QUEUE =
            LogConfig.builder().cleanupPolicy(CleanupPolicy.NONE).build();
    private static final int RECORDS = 2000;

    private final Path volume;
    private final Path data;
    private final byte[] value = new byte[4000];

    private FullVolumeMain(Path volume) {
        this.volume = volume;
        data = volume.resolve("data");
        new SplittableRandom(1).nextBytes(value);
    }

    public static void main(String[] arguments) throws Exception {
        FullVolumeMain main = new FullVolumeMain(Path.of(arguments[1]));
        Files.createFile(main.volume.resolve("other"));
        switch (Case.valueOf(arguments[0])) {
            case QUEUE -> main.consumeInManyRuns();
            case QUEUE_OF_AN_EARLIER_RELEASE -> main.consumeWithSmallReserve(RECORDS);
            case SMALL_QUEUE -> main.consumeWithSmallReserve(25);
            case TINY_QUEUE -> main.consumeWithSmallReserve(8);
            case STORE_WITH_ARCHIVE -> main.uploadAndConsume();
            case BROKER -> main.runBroker();
        }
        System.out.println("done");
    }

    /** A file system finds more space when it has written its dirty pages, so this repeats until nothing fits. */
    private long fill() throws IOException {
        try (FileChannel file = FileChannel.open(volume.resolve("other"), StandardOpenOption.APPEND)) {
            for (long before = -1; before < file.size(); file.force(true)) {
                before = file.size();
                for (int bytes : new int[] {1 << 20, 4096}) {
                    assertThrows(IOException.class, () -> {
                        ByteBuffer zeros = ByteBuffer.allocate(bytes);
                        while (true) {
                            file.write(zeros.clear());
                        }
                    });
                }
            }
            return file.size();
        }
    }

    private void append(Log log, int records) {
        for (int i = 0; i < records; i++) {
            log.append(value);
        }
        log.flush();
    }

    private boolean appends(Log log) {
        try {
            log.append(value);
            return true;
        } catch (DiskFullException e) {
            return false;
        }
    }

    /** Waits until the other program could take half of the records' space. The reported free space can lag. */
    private void awaitFreedSpace(long otherBytes) {
        File other = volume.resolve("other").toFile();
        long wanted = otherBytes + RECORDS * 2000L;
        await("free space", () -> {
            assertDoesNotThrow(this::fill);
            return other.length() > wanted;
        });
    }

    private void consumeInManyRuns() throws IOException {
        try (Log log = Log.openShared(data, QUEUE)) {
            append(log, RECORDS);
        }
        for (int run = 0; run < 4; run++) {
            fill();
            try (Log log = Log.openShared(data, QUEUE)) {
                assertEquals(10L * run, log.positions().committed("relay").orElse(0));
                for (int offset = 10 * run; offset < 10 * run + 10; offset++) {
                    assertArrayEquals(value, log.read(offset, 1).get(0).value());
                    fill();
                    log.positions().commit("relay", offset + 1);
                }
                fill();
                assertEquals(10 * run + 10, log.positions().deleteConsumedRecords());
                fill();
            }
        }
        drain(RECORDS);
    }

    private void consumeWithSmallReserve(int records) throws IOException {
        try (Log log = Log.openShared(data, QUEUE)) {
            append(log, records);
            // Without a position, the names in the data directory almost fit into an inode of XFS.
            if (records == RECORDS) {
                log.positions().commit("relay", 0);
            }
        }
        try (FileChannel first = FileChannel.open(LogFile.RESERVE.in(data).resolve("0"), StandardOpenOption.WRITE)) {
            first.truncate(4096);
        }
        int step = Math.max(1, records / 100);
        for (int from = 0; from < records - step; from += 5 * step) {
            fill();
            try (Log log = Log.openShared(data, QUEUE)) {
                assertEquals(from, log.positions().committed("relay").orElse(0));
                for (int end = from + step; end <= from + 5 * step && end < records; end += step) {
                    assertArrayEquals(value, log.read(end - 1, 1).get(0).value());
                    log.positions().commit("relay", end);
                    assertEquals(end, log.positions().deleteConsumedRecords());
                }
            }
        }
        drain(records);
    }

    private void drain(int records) throws IOException {
        long otherBytes = fill();
        // A small segment waits for the next retention check.
        LogStoreConfig.Builder store = LogStoreConfig.builder();
        if (records < RECORDS) {
            store.retentionInterval(Duration.ofSeconds(1));
        }
        try (Log log = Log.openShared(data, QUEUE, store.build())) {
            assertArrayEquals(value, log.read(records - 1, 1).get(0).value());
            log.positions().commit("relay", records);
            assertEquals(records, log.positions().deleteConsumedRecords());
            await("the deletion", () -> log.sizeBytes() == 0);
            if (records == RECORDS) {
                awaitFreedSpace(otherBytes);
            }
        }
        Files.delete(volume.resolve("other"));
        try (Log log = Log.openShared(data, QUEUE)) {
            assertEquals(records, log.logStartOffset());
            await("an append", () -> appends(log));
        }
        assertTrue(Log.verify(data).isIntact());
    }

    private void uploadAndConsume() throws IOException, InterruptedException {
        LogConfig config = QUEUE.toBuilder()
                .remote(volume.resolveSibling("archive").toString())
                .segmentBytes(1 << 20)
                .build();
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            append(store.openShared("small", QUEUE), 1);
            Log log = store.openShared("orders", config);
            append(log, RECORDS);
            fill();
            assertEquals(RECORDS, log.upload(DEADLINE));
            fill();
        }
        fill();
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            store.openShared("small", QUEUE).positions().commit("relay", 1);
            long otherBytes = fill();
            Log log = store.openShared(
                    "orders", config.toBuilder().localRetentionBytes(0).build());
            await("the deletion", () -> log.remoteStatus().localStartOffset() > RECORDS * 3 / 4);
            awaitFreedSpace(otherBytes);
            assertArrayEquals(value, log.read(0, 1).get(0).value());
            log.positions().commit("relay", RECORDS / 2);
            fill();
            assertEquals(RECORDS / 2, log.positions().deleteConsumedRecords());
            fill();
        }
        Files.delete(volume.resolve("other"));
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            Log log = store.openShared("orders", config);
            assertEquals(RECORDS / 2, log.logStartOffset());
            assertEquals(RECORDS / 2, log.read(RECORDS / 2, RECORDS).size());
            await("an append", () -> appends(log));
            assertEquals(RECORDS + 1, log.upload(DEADLINE));
        }
    }

    private void runBroker() throws IOException {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(1)
                .host("127.0.0.1")
                .port(0)
                .dataDirectory(data)
                .coordination("local:" + volume.resolveSibling("coordination"))
                .build();
        ProducerConfig impatient =
                ProducerConfig.builder().deliveryTimeout(Duration.ofSeconds(5)).build();
        long last;
        try (Broker broker = Broker.start(config);
                Client client = broker.client();
                Producer producer = client.producer(impatient)) {
            client.admin().createTopic(NewTopic.builder("orders").partitions(1).build());
            long end = 0;
            while (send(producer) >= 0) {
                end++;
            }
            assertTrue(end > 100, "records=" + end);
            client.admin().deleteRecords("orders", 0, end / 2);
            await("an append after the deletion", () -> send(producer) >= 0);

            fill();
            client.admin().alterTopic("orders", Map.of("retention.bytes", "1000000"));
            await("an append after retention", () -> send(producer) >= 0);
            await("free space", () -> volume.toFile().getUsableSpace() > 50 << 20);
            last = producer.send("orders", new byte[1], value).join().offset();
        }
        try (Broker broker = Broker.start(config);
                Client client = broker.client();
                Producer producer = client.producer()) {
            assertEquals(last + 1, send(producer));
        }
    }

    /** Returns the record's offset, or -1 if it was rejected. */
    private static long send(Producer producer) {
        try {
            return producer.send("orders", new byte[1], new byte[500_000])
                    .join()
                    .offset();
        } catch (CompletionException e) {
            return -1;
        }
    }
}
