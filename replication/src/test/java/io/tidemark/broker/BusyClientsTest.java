package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.BEYOND_DEADLINE;
import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.partition.PartitionState;
import java.lang.management.LockInfo;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Many threads send requests for many partitions during leader changes. Runs until two brokers have restarted, or for
 * {@code -Dtidemark.busy.seconds}.
 */
@Tag("slow")
@Tag("long")
class BusyClientsTest {
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 20;
    private static final int THREADS = 4;
    private static final int LOOKED_AT = 50;
    private static final Duration LENGTH = Duration.ofSeconds(Long.getLong("tidemark.busy.seconds", 0));
    /** On a busy machine, the owner of a lock may not run for seconds. */
    private static final Duration BLOCKED_MAX = Boolean.getBoolean("tidemark.long") ? Duration.ofSeconds(2) : DEADLINE;

    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    private final AtomicReference<String> found = new AtomicReference<>();
    private final AtomicInteger completed = new AtomicInteger();
    private final AtomicInteger stored = new AtomicInteger();
    private volatile boolean isEnough;

    @TempDir
    Path root;

    /** A completion callback may run arbitrary code, so no lock may be held. */
    private void onCompletion() {
        if (completed.incrementAndGet() % LOOKED_AT == 0) {
            long[] self = {Thread.currentThread().getId()};
            ThreadInfo info = threads.getThreadInfo(self, true, true)[0];
            List<LockInfo> held = new ArrayList<>(List.of(info.getLockedMonitors()));
            held.addAll(List.of(info.getLockedSynchronizers()));
            if (!held.isEmpty()) {
                found.compareAndSet(null, "a request was completed under locks: held=" + held + ", thread=" + info);
            }
        }
    }

    /** Repeatedly sends a record to every partition and waits for all of them. */
    private void produce(Producer producer) {
        byte[] value = "v".getBytes(StandardCharsets.UTF_8);
        while (!isEnough) {
            List<CompletableFuture<Void>> sent = new ArrayList<>();
            for (int i = 0; i < PARTITIONS; i++) {
                sent.add(producer.send(TOPIC, i, null, value).thenAccept(position -> onCompletion()));
            }
            sent.forEach(CompletableFuture::join);
            stored.addAndGet(PARTITIONS);
        }
    }

    /** Consumes all produced records and returns their number. */
    private int consume(Client client, CompletableFuture<Integer> total) {
        int read = 0;
        try (Consumer consumer = client.consumer()) {
            consumer.assign(TOPIC, IntStream.range(0, PARTITIONS).toArray());
            while (read < total.getNow(Integer.MAX_VALUE) && found.get() == null) {
                read += consumer.poll(Duration.ofSeconds(1)).size();
            }
        }
        return read;
    }

    /** Restarts two brokers in turn, at least once, and returns the number of leader changes. */
    private static int restartBrokers(Cluster cluster) {
        int before = leaderEpochs(cluster);
        long beganNs = System.nanoTime();
        do {
            for (int broker = 1; broker <= 2; broker++) {
                cluster.close(broker);
                cluster.start(broker);
            }
        } while (System.nanoTime() - beganNs < LENGTH.toNanos());
        return leaderEpochs(cluster) - before;
    }

    private static int leaderEpochs(Cluster cluster) {
        return cluster.states(TOPIC).values().stream()
                .mapToInt(PartitionState::leaderEpoch)
                .sum();
    }

    /** Detects deadlocks and long lock waits. */
    private void watch(CompletableFuture<Void> end) {
        Map<Long, long[]> blocked = new HashMap<>();
        while (!end.isDone() && found.get() == null) {
            long[] dead = threads.findDeadlockedThreads();
            if (dead != null) {
                found.set("threads wait for each other: " + Arrays.toString(threads.getThreadInfo(dead, true, true)));
            }
            long nowNs = System.nanoTime();
            for (ThreadInfo info : threads.getThreadInfo(threads.getAllThreadIds())) {
                if (info == null || info.getThreadState() != Thread.State.BLOCKED) {
                    continue;
                }
                long[] since = blocked.computeIfAbsent(info.getThreadId(), id -> new long[] {-1, 0});
                if (since[0] != info.getBlockedCount()) {
                    since[0] = info.getBlockedCount();
                    since[1] = nowNs;
                } else if (nowNs - since[1] > BLOCKED_MAX.toNanos()) {
                    found.set("a thread waits for a lock for more than " + BLOCKED_MAX + ": " + info);
                }
            }
            try {
                end.get(20, TimeUnit.MILLISECONDS);
            } catch (TimeoutException resumeAfterHandover) {
                // Time for the next check.
            } catch (ExecutionException | InterruptedException ended) {
                return;
            }
        }
    }

    // RP-21, KAFKA-7697: 3 brokers, 20 partitions, acks ALL, long polls; two brokers stop and come back meanwhile, so
    // that ISRs and leaders change. No thread waits for long, and nothing is completed under a lock.
    @Test
    void shouldCompleteRequestsOfManyPartitionsWithoutLocks() {
        CompletableFuture<Void> end = new CompletableFuture<>();
        CompletableFuture<Void> watched =
                CompletableFuture.runAsync(() -> watch(end), task -> new Thread(task).start());
        try {
            assertTimeoutPreemptively(
                    BEYOND_DEADLINE.plus(LENGTH), this::workWhileLeadersChange, () -> "found=" + found.get());
        } finally {
            end.complete(null);
            watched.join();
        }
        assertNull(found.get());
    }

    private void workWhileLeadersChange() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(3);
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer()) {
                client.admin().createTopic(TOPIC, PARTITIONS, 3);
                cluster.awaitSettled(TOPIC);
                CompletableFuture<Integer> total = new CompletableFuture<>();
                List<CompletableFuture<Void>> producers = new ArrayList<>();
                List<CompletableFuture<Integer>> consumers = new ArrayList<>();
                for (int i = 0; i < THREADS; i++) {
                    producers.add(
                            CompletableFuture.runAsync(() -> produce(producer), task -> new Thread(task).start()));
                    consumers.add(CompletableFuture.supplyAsync(
                            () -> consume(client, total), task -> new Thread(task).start()));
                }
                Cluster.await("records are stored", () -> stored.get() > 0);
                int changes = restartBrokers(cluster);
                isEnough = true;
                producers.forEach(CompletableFuture::join);
                total.complete(stored.get());
                consumers.forEach(reader -> assertEquals(stored.get(), reader.join(), () -> "found=" + found.get()));
                assertTrue(changes >= PARTITIONS / 2, () -> "leaders changed only " + changes + " times");
                assertEquals(stored.get(), completed.get());
            }
        }
    }
}
