package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordPosition;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the lane threads' allocation per record, from the produce request through replication to the
 * acknowledgement. Uses real sockets and threads, and excludes the client.
 */
@Tag("c2")
@Tag("slow")
class DataPathAllocationTest {
    private static final int WARM_UP = 150_000;
    private static final int RECORDS = 100_000;

    /** A connection's buffer grows by up to 1 MiB for its largest frame so far, which can come in any period. */
    private static final int PERIODS = 5;

    private static final int IN_FLIGHT = 10_000;
    /** An object per record would take at least 16 bytes. The remainder is Netty's, per read and write. */
    private static final double BYTES_MAX = 8;

    private static final int WARM_UP_ROUNDS = 10_000;
    private static final int ROUNDS = 5_000;
    /**
     * Without Netty's object recycling, the writes would allocate 320 bytes. From JDK 24 on, the transport uses NIO,
     * whose set of selected keys allocates for each read.
     */
    private static final double ROUND_BYTES_MAX = Runtime.version().feature() < 24 ? 64 : 600;

    @TempDir
    Path root;

    // R=3, acks ALL: neither the leader nor a follower allocates an object per record.
    @Test
    void shouldAllocateNothingForARecord() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(3);
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer()) {
                client.admin().createTopic("orders", 3, 3);
                cluster.awaitSettled("orders");
                send(producer, WARM_UP);
                long cpuBefore = cpuOfLanes();
                long lowest = Long.MAX_VALUE;
                for (int period = 0; period < PERIODS; period++) {
                    long bytesBefore = allocatedByLanes();
                    send(producer, RECORDS);
                    lowest = Math.min(lowest, allocatedByLanes() - bytesBefore);
                }
                double bytes = lowest / (double) RECORDS;
                System.out.printf(
                        "lanes of three brokers, for each record: allocated=%.2f bytes, cpu=%d ns%n",
                        bytes, (cpuOfLanes() - cpuBefore) / PERIODS / RECORDS);
                assertTrue(bytes < BYTES_MAX, () -> "bytes=" + bytes);
            }
        }
    }

    // R=3, one record at a time: each completes the parked fetches of two followers and a consumer.
    @Test
    @Tag("long")
    void shouldAllocateNothingForAFetch() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(3);
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer();
                    Consumer consumer = client.consumer()) {
                client.admin().createTopic("orders", 1, 3);
                cluster.awaitSettled("orders");
                consumer.assign("orders", 0);
                sendAndRead(producer, consumer, WARM_UP_ROUNDS);
                long bytesBefore = allocatedByLanes();
                sendAndRead(producer, consumer, ROUNDS);
                double bytes = (allocatedByLanes() - bytesBefore) / (double) ROUNDS;
                System.out.printf(
                        "lanes of three brokers, for a record with its three fetches: allocated=%.0f bytes%n", bytes);
                assertTrue(bytes < ROUND_BYTES_MAX, () -> "bytes=" + bytes);
            }
        }
    }

    private static void sendAndRead(Producer producer, Consumer consumer, int count) {
        byte[] value = new byte[100];
        for (int i = 0; i < count; i++) {
            producer.send("orders", 0, null, value).join();
            int read = 0;
            while (read == 0) {
                read = consumer.poll(DEADLINE, record -> {});
            }
        }
    }

    private static void send(Producer producer, int count) {
        byte[] value = new byte[100];
        List<CompletableFuture<RecordPosition>> sends = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            sends.add(producer.send("orders", i % 3, null, value));
            if (sends.size() == IN_FLIGHT) {
                sends.forEach(CompletableFuture::join);
                sends.clear();
            }
        }
        sends.forEach(CompletableFuture::join);
    }

    private static com.sun.management.ThreadMXBean threads() {
        return (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
    }

    private static long[] lanes() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("tidemark-\\d+-lane-\\d+"))
                .mapToLong(Thread::getId)
                .toArray();
    }

    private static long allocatedByLanes() {
        long sum = 0;
        for (long bytes : threads().getThreadAllocatedBytes(lanes())) {
            sum += bytes;
        }
        return sum;
    }

    private static long cpuOfLanes() {
        long sum = 0;
        for (long ns : threads().getThreadCpuTime(lanes())) {
            sum += ns;
        }
        return sum;
    }
}
