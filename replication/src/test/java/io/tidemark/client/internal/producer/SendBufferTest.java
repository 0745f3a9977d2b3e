package io.tidemark.client.internal.producer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetCallback;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.SendCallback;
import io.tidemark.log.RecordHeaders;
import io.tidemark.log.memory.Buffers;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sends from buffers, to a real broker. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SendBufferTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int PARTITIONS = 3;

    private final Random random = new Random(SEED);
    private final AtomicLong stored = new AtomicLong();
    private final OffsetCallback count =
            (topic, partition, offset, failure) -> stored.addAndGet(failure == null ? 1 : 0);
    private final Broker broker;
    private final Client client;

    SendBufferTest(@TempDir Path directory) {
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .port(0)
                .lanes(1)
                .dataDirectory(directory)
                .coordination("local:")
                .build());
        client = Client.connect(broker.address());
        client.admin().createTopic("t", PARTITIONS, 1);
    }

    @AfterEach
    void close() {
        client.close();
        broker.close();
    }

    private byte @Nullable [] randomBytes() {
        int length = random.nextInt(new int[] {4, 140, 140, 10_000}[random.nextInt(4)]) - 1;
        if (length < 0) {
            return null;
        }
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    /** Bits 0 to 3 of the kind select direct, sliced, read-only and little-endian. */
    private static ByteBuffer buffer(byte[] bytes, int kind) {
        ByteBuffer buffer =
                (kind & 1) == 0 ? ByteBuffer.allocate(bytes.length + 9) : ByteBuffer.allocateDirect(bytes.length + 9);
        buffer = (kind & 2) == 0 ? buffer : buffer.position(2).slice();
        buffer.put(3, bytes).position(3).limit(3 + bytes.length);
        buffer = (kind & 4) == 0 ? buffer : buffer.asReadOnlyBuffer();
        return buffer.order((kind & 8) == 0 ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN);
    }

    private static @Nullable DirectBuffer view(@Nullable ByteBuffer buffer) {
        return buffer == null ? null : Buffers.wrap(buffer, buffer.position(), buffer.remaining());
    }

    private List<ConsumedRecord> read(int records) {
        List<ConsumedRecord> read = new ArrayList<>();
        try (Consumer consumer = client.consumer()) {
            consumer.assign("t");
            while (read.size() < records) {
                read.addAll(consumer.poll(Duration.ofSeconds(1)));
            }
        }
        return read;
    }

    /** Sends by a random overload. The check of the record is stored under the position that its callback gets. */
    private void sendRandom(
            Producer producer, Map<RecordPosition, java.util.function.Consumer<ConsumedRecord>> checks) {
        byte[] value = randomBytes();
        int overload = random.nextInt(value == null ? 8 : 10);
        byte[] key = overload < 8 ? randomBytes() : null;
        ByteBuffer keyBuffer = key == null ? null : buffer(key, random.nextInt(16));
        ByteBuffer valueBuffer = value == null ? null : buffer(value, random.nextInt(16));
        RecordHeaders headers = new RecordHeaders().add("h", new byte[1]);
        int given = random.nextInt(PARTITIONS);
        SendCallback done = (position, failure) -> checks.put(position, record -> {
            assertArrayEquals(key, record.key());
            assertArrayEquals(value, record.value());
            assertEquals(overload / 4 == 1 ? 1 : 0, record.headers().size());
            if (overload % 2 == 1) {
                assertEquals(given, record.partition());
            } else if (key != null) {
                assertEquals(Murmur2.partition(Murmur2.hash(key), PARTITIONS), record.partition());
            }
        });
        String before = keyBuffer + " " + valueBuffer;
        switch (overload) {
            case 0 -> producer.sendBuffer("t", keyBuffer, valueBuffer, done);
            case 1 -> producer.sendBuffer("t", given, keyBuffer, valueBuffer, done);
            case 2 -> producer.sendBuffer("t", view(keyBuffer), view(valueBuffer), done);
            case 3 -> producer.sendBuffer("t", given, view(keyBuffer), view(valueBuffer), done);
            case 4 -> producer.sendBuffer("t", keyBuffer, valueBuffer, headers, done);
            case 5 -> producer.sendBuffer("t", given, keyBuffer, valueBuffer, headers, done);
            case 6 -> producer.sendBuffer("t", view(keyBuffer), view(valueBuffer), headers, done);
            case 7 -> producer.sendBuffer("t", given, view(keyBuffer), view(valueBuffer), headers, done);
            case 8 -> producer.sendBuffer("t", Buffers.wrap(valueBuffer), 3, value.length, done);
            default -> producer.sendBuffer("t", given, Buffers.wrap(valueBuffer), 3, value.length, done);
        }
        assertEquals(before, keyBuffer + " " + valueBuffer, "positions and limits");
        if (valueBuffer != null && !valueBuffer.isReadOnly()) {
            valueBuffer.put(new byte[value.length]);
        }
    }

    @Test
    @Tag("both-modes")
    @Tag("slow")
    void shouldStoreEveryKindOfBufferByEveryOverload() {
        System.out.println("seed=" + SEED);
        Producer producer = client.producer();
        Map<RecordPosition, java.util.function.Consumer<ConsumedRecord>> checks = new HashMap<>();
        for (int i = 0; i < 2000; i++) {
            sendRandom(producer, checks);
        }
        producer.flush();
        assertEquals(2000, checks.size());
        read(2000)
                .forEach(record -> checks.remove(new RecordPosition("t", record.partition(), record.offset()))
                        .accept(record));
    }

    @Test
    void shouldCopyEveryFormOfADeferredValue() {
        byte[] value = {1, 2, 3, 4, 5};
        for (int kind = 0; kind < 16; kind++) {
            ByteBuffer buffer = buffer(value, kind);
            for (Object form : List.of(value, new ProducerRecord("t", value), buffer, view(buffer))) {
                byte[] copy = RecordContent.copy(form, RecordContent.WHOLE);
                assertArrayEquals(value, copy);
                assertNotSame(value, copy);
            }
            assertArrayEquals(value, RecordContent.copy(Buffers.wrap(buffer), RecordContent.range(3, value.length)));
            assertEquals(3, buffer.position());
        }
    }

    @Test
    void shouldRejectBadArgumentsAndContinue() {
        Producer producer = client.producer(ProducerConfig.builder()
                .batchBytes(1024)
                .bufferBytes(1024)
                .linger(Duration.ofMinutes(1))
                .build());
        DirectBuffer value = Buffers.wrap(new byte[2000]);
        DirectBuffer unreadable = (DirectBuffer) Proxy.newProxyInstance(
                DirectBuffer.class.getClassLoader(), new Class<?>[] {DirectBuffer.class}, (proxy, method, args) -> {
                    if (method.getName().equals("capacity")) {
                        return 8;
                    }
                    throw new UnsupportedOperationException();
                });
        // First with no open batch, then with one.
        for (int i = 0; i < 2; i++) {
            assertThrows(IndexOutOfBoundsException.class, () -> producer.sendBuffer("t", value, 1999, 2, count));
            assertThrows(IndexOutOfBoundsException.class, () -> producer.sendBuffer("t", value, 0, -1, count));
            assertThrows(
                    IllegalArgumentException.class,
                    () -> producer.sendBuffer("t", null, ByteBuffer.allocate(16 << 20), count));
            assertThrows(IllegalArgumentException.class, () -> producer.sendBuffer("t", -1, value, 0, 1, count));
            assertThrows(NullPointerException.class, () -> producer.sendBuffer("t", value, 0, 1, null));
            assertThrows(
                    UnsupportedOperationException.class, () -> producer.sendBuffer("t", 0, null, unreadable, count));
            producer.sendBuffer("t", 0, value, 0, 5, count);
        }
        producer.flush();
        assertEquals(2, stored.get());
        assertEquals(
                List.of(5, 5),
                read(2).stream().map(record -> record.value().length).toList());
    }

    @Test
    void shouldKeepTheOrderOfEachOfSeveralThreads() throws InterruptedException {
        Producer producer = client.producer(
                ProducerConfig.builder().batchBytes(2048).bufferBytes(16_384).build());
        List<Thread> threads = new ArrayList<>();
        for (int id = 0; id < 4; id++) {
            ByteBuffer value = ByteBuffer.allocate(8).putInt(0, id);
            threads.add(new Thread(() -> {
                for (int i = 0; i < 20_000; i++) {
                    producer.sendBuffer("t", 0, null, value.putInt(4, i), count);
                }
            }));
        }
        threads.forEach(Thread::start);
        for (Thread thread : threads) {
            thread.join();
        }
        producer.flush();
        assertEquals(80_000, stored.get());
        int[] next = new int[4];
        for (ConsumedRecord record : read(80_000)) {
            ByteBuffer value = ByteBuffer.wrap(record.value());
            assertEquals(next[value.getInt(0)]++, value.getInt(4));
        }
    }

    @Test
    @Tag("both-modes")
    @Tag("slow")
    void shouldAllocateNothingPerRecordOnEitherThread() {
        Producer producer = client.producer(ProducerConfig.builder()
                .linger(Duration.ofMinutes(1))
                .bufferBytes(1 << 20)
                .build());
        AtomicLong clientThread = new AtomicLong();
        producer.send(
                "t",
                null,
                null,
                (position, failure) -> clientThread.set(Thread.currentThread().getId()));
        producer.flush();
        var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        long[] ids = {Thread.currentThread().getId(), clientThread.get()};
        ByteBuffer[] buffers = new ByteBuffer[16];
        Arrays.setAll(buffers, kind -> buffer(new byte[kind], kind));
        DirectBuffer direct = Buffers.wrap(new byte[10]);
        int records = 300_000;
        double perRecord = 0;
        // The first round loads classes and fills the pool of batches.
        for (int round = 0; round < 2; round++) {
            long before = Arrays.stream(threads.getThreadAllocatedBytes(ids)).sum();
            for (int i = 0; i < records / 3; i++) {
                producer.sendBuffer("t", buffers[i % 16], buffers[i % 16], count);
                producer.sendBuffer("t", direct, direct, count);
                producer.sendBuffer("t", direct, 1, 8, count);
            }
            producer.flush();
            perRecord = (Arrays.stream(threads.getThreadAllocatedBytes(ids)).sum() - before) / (double) records;
        }
        System.out.println("allocated bytes per record: " + perRecord);
        assertEquals(2L * records, stored.get());
        // The smallest object in one of the three sends would add 5.3 bytes. The rest is allocated per batch.
        assertTrue(perRecord < 4, "bytesPerRecord=" + perRecord);
    }
}
