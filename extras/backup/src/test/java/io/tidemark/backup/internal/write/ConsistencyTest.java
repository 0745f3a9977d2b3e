package io.tidemark.backup.internal.write;

import static io.tidemark.backup.internal.Cluster.bytes;
import static io.tidemark.backup.internal.Store.round;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.Behind;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.TopicPartition;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the topics and groups of one point have in common, while applications write. */
@Tag("slow")
class ConsistencyTest extends OneBroker {
    private static final int POINTS = Boolean.getBoolean("tidemark.long") ? 100 : 10;

    private Producer transactional(String id) {
        return cluster.client()
                .producer(ProducerConfig.builder().transactionalId(id).build());
    }

    private static CompletableFuture<Void> inBackground(Runnable work) {
        return CompletableFuture.runAsync(work, task -> new Thread(task).start());
    }

    @Test
    void shouldOmitATransactionThatContinuesAfterTheCut() throws InterruptedException {
        cluster.admin().createTopic("payments", 1, 1);
        try (Writer writer = store.writer(cluster);
                Producer split = transactional("split")) {
            split.beginTransaction();
            split.send("orders", null, bytes("whole")).join();
            split.send("payments", null, bytes("whole")).join();
            split.commitTransaction();
            split.beginTransaction();
            split.send("orders", null, bytes("split")).join();
            cluster.fill("orders", "later", 1);
            store.beforeCopy(() -> {
                cluster.admin().createTopic("newer", 1, 1);
                split.send("newer", null, bytes("split")).join();
                split.commitTransaction();
            });

            final BackupDescription point = round(writer);

            assertEquals(List.of(), point.behind());
            final String orders = store.restored(cluster, "orders", point).toString();
            assertTrue(orders.contains("whole") && orders.contains("later") && !orders.contains("split"), orders);
            assertEquals(cluster.dump("payments"), store.restored(cluster, "payments", point));
            assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", round(writer)));
        }
    }

    @Test
    void shouldHoldOnlyThePartitionOfAnOpenTransactionAndTheGroups() throws InterruptedException {
        cluster.admin().createTopic("other", 1, 1);
        try (Writer writer = store.writer(cluster);
                Producer producer = transactional("long")) {
            final BackupDescription before = round(writer);
            producer.beginTransaction();
            producer.send("orders", null, bytes("first")).join();
            cluster.fill("other", "a", 10);
            cluster.commit("billing", "other", 10);

            final BackupDescription held = writer.round(System.nanoTime());

            assertEquals(
                    new Behind(
                            new TopicPartition("orders", 0), before.completeUpTo(), "it waits for an open transaction"),
                    held.behind().get(0));
            assertEquals(2, held.behind().size());
            assertEquals(List.of(), held.groups());
            assertEquals(cluster.dump("other"), store.restored(cluster, "other", held));

            // With a transaction always open, the backup still advances.
            producer.commitTransaction();
            producer.beginTransaction();
            producer.send("orders", null, bytes("second")).join();
            final BackupDescription later = writer.round(System.nanoTime());
            assertTrue(later.completeUpTo().isAfter(before.completeUpTo()));
            assertEquals(List.of("billing"), later.groups());
        }
    }

    @Test
    void shouldHaveWholeTransactionsAndTheOutputOfEachCommittedInput() throws InterruptedException {
        cluster.admin().createTopic("out", 3, 1);
        cluster.fill("orders", "a", 20_000);
        final AtomicBoolean stop = new AtomicBoolean();
        final List<CompletableFuture<Void>> load =
                List.of(inBackground(() -> process(stop)), inBackground(() -> abortEveryThird(stop)));
        final List<BackupDescription> points = new ArrayList<>();
        try (Writer writer = store.writer(cluster)) {
            await("a commit", () -> cluster.committed("loop", "orders") > 0);
            while (points.size() < POINTS) {
                points.add(round(writer));
            }
        } finally {
            stop.set(true);
            load.forEach(CompletableFuture::join);
        }

        for (BackupDescription point : points) {
            cluster.admin().listTopics().forEach(cluster.admin()::deleteTopic);
            await(
                    "no member",
                    () -> cluster.admin()
                            .describeConsumerGroup("loop")
                            .members()
                            .isEmpty());
            store.restore().until(point.lastPoint()).plan(cluster.client()).run();
            final Map<String, Long> copies = cluster.dump("out").stream()
                    .filter(line -> !line.startsWith("#"))
                    .collect(Collectors.groupingBy(line -> line.split(" ", -1)[3], Collectors.counting()));
            assertEquals(List.of(), point.behind());
            copies.forEach((value, count) -> assertTrue(count == 3 && !value.equals("aborted"), value + ": " + count));
            for (long input = cluster.committed("loop", "orders") - 1; input >= 0; input--) {
                assertTrue(copies.containsKey("input" + input), "input=" + input);
            }
        }
    }

    private void process(AtomicBoolean stop) {
        try (Consumer in = cluster.client()
                        .consumer(ConsumerConfig.builder()
                                .groupId("loop")
                                .maxPollRecords(1)
                                .build());
                Producer out = transactional("loop")) {
            in.subscribe("orders");
            while (!stop.get()) {
                for (ConsumedRecord record : in.poll(Duration.ofMillis(10))) {
                    out.beginTransaction();
                    sendToAll(out, "input" + record.offset());
                    out.sendOffsets(in.groupPositions());
                    out.commitTransaction();
                }
            }
        }
    }

    private void abortEveryThird(AtomicBoolean stop) {
        try (Producer out = transactional("other")) {
            for (int i = 0; !stop.get(); i++) {
                out.beginTransaction();
                sendToAll(out, i % 3 == 2 ? "aborted" : "other" + i);
                final Runnable end = i % 3 == 2 ? out::abortTransaction : out::commitTransaction;
                end.run();
            }
        }
    }

    private static void sendToAll(Producer producer, String value) {
        for (int partition = 0; partition < 3; partition++) {
            producer.send(new ProducerRecord("out", partition, null, bytes(value)))
                    .join();
        }
    }

    private static final class Count implements StateMachine<byte[], byte[]> {
        private long count;

        @Override
        public byte[] apply(long offset, long timeMs, byte[] command) {
            count++;
            return Cluster.text(command).equals(Long.toString(count)) ? bytes("in order") : bytes(count);
        }

        @Override
        public Snapshot snapshot() {
            final long fixed = count;
            return out -> new DataOutputStream(out).writeLong(fixed);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = new DataInputStream(in).readLong();
        }
    }

    @Test
    void shouldHaveTheStateOfAMachineThatTrimsItsLog() throws InterruptedException {
        final AtomicBoolean stop = new AtomicBoolean();
        final AtomicLong acknowledged = new AtomicLong();
        final List<Map.Entry<Long, BackupDescription>> points = new ArrayList<>();
        try (var host = Replicated.builder("count", cluster.client())
                        .replicas(1)
                        .start(new Count());
                Writer writer = store.writer(cluster)) {
            final CompletableFuture<Void> load = inBackground(() -> {
                while (!stop.get()) {
                    host.submit(bytes(acknowledged.get() + 1)).join();
                    if (acknowledged.incrementAndGet() % 5 == 0) {
                        host.snapshot().join();
                    }
                }
            });
            final TopicPartition commands = new TopicPartition("count.commands", 0);
            try (Consumer consumer = cluster.client().consumer()) {
                host.ready().join();
                await(
                        "a trimmed log",
                        () -> load.isDone()
                                || consumer.beginningOffsets(List.of(commands)).get(commands) > 0);
            }
            while (points.size() < POINTS / 2) {
                points.add(Map.entry(acknowledged.get(), round(writer)));
                // A trim can overtake every pass of a round, and the point then says so.
                points.removeIf(point -> !point.getValue().behind().isEmpty());
            }
            stop.set(true);
            load.join();
        }

        for (Map.Entry<Long, BackupDescription> point : points) {
            cluster.admin().listTopics().forEach(cluster.admin()::deleteTopic);
            store.restore()
                    .until(point.getValue().lastPoint())
                    .plan(cluster.client())
                    .run();
            final Count machine = new Count();
            try (var host =
                    Replicated.builder("count", cluster.client()).replicas(1).start(machine)) {
                final long count = host.read(() -> machine.count).join();
                assertTrue(count >= point.getKey() && count <= acknowledged.get(), "count=" + count);
                assertEquals(
                        "in order", Cluster.text(host.submit(bytes(count + 1)).join()));
            }
        }
    }
}
