package io.tidemark.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Acks;
import io.tidemark.client.BackPressureException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.DeliveryTimeoutException;
import io.tidemark.client.NotEnoughReplicasException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.FakeCluster.Act;
import io.tidemark.coordination.Await;
import io.tidemark.wire.ErrorCode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ProducerTest {
    private final FakeCluster cluster = new FakeCluster(2);
    private final List<FakePartition> topic = cluster.createTopic("t", 3);
    private final Client client = Client.connect(
            cluster.addresses(),
            ClientConfig.builder().requestTimeout(Duration.ofSeconds(3)).build());

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private static byte[] bytes(int number) {
        return String.valueOf(number).getBytes(StandardCharsets.UTF_8);
    }

    private static ProducerConfig.Builder small() {
        return ProducerConfig.builder().batchBytes(1024).deliveryTimeout(Duration.ofSeconds(60));
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(String::valueOf).toList();
    }

    /** Sends numbers to partition 0 and notes the order of completions. */
    private static List<CompletableFuture<RecordPosition>> send(
            Producer producer, int from, int to, List<Integer> completed) {
        final List<CompletableFuture<RecordPosition>> futures = new ArrayList<>();
        for (int i = from; i < to; i++) {
            final int number = i;
            final CompletableFuture<RecordPosition> future = producer.send("t", 0, null, bytes(i));
            futures.add(future.whenComplete((position, failure) -> completed.add(number)));
        }
        return futures;
    }

    private static TidemarkException failure(CompletableFuture<RecordPosition> future) {
        final ExecutionException thrown =
                assertThrows(ExecutionException.class, () -> future.get(60, TimeUnit.SECONDS));
        return assertInstanceOf(TidemarkException.class, thrown.getCause());
    }

    private void assertStoredOnceInOrder(int count, List<CompletableFuture<RecordPosition>> futures) {
        assertEquals(numbers(0, count), cluster.values(topic.get(0)));
        for (int i = 0; i < count; i++) {
            assertEquals(new RecordPosition("t", 0, i), futures.get(i).join());
        }
    }

    // Futures get the offsets at which the records are, in the order of sending; callbacks too.
    @Test
    void shouldCompleteInOrderWithPositions() throws InterruptedException {
        final List<Integer> completed = Collections.synchronizedList(new ArrayList<>());
        final Producer producer = client.producer(small().build());
        final List<CompletableFuture<RecordPosition>> futures = send(producer, 0, 5_000, completed);
        producer.flush();
        assertStoredOnceInOrder(5_000, futures);
        assertEquals(IntStream.range(0, 5_000).boxed().toList(), completed);

        final CountDownLatch called = new CountDownLatch(1);
        producer.send("t", 0, null, bytes(5_000), (position, failure) -> {
            assertEquals(new RecordPosition("t", 0, 5_000), position);
            called.countDown();
        });
        called.await();
    }

    // PL-04, RATIS-2114: the arrays are the caller's again when send returns, long before the batch leaves.
    @Test
    void shouldStoreWhatWasSentWhenTheCallerReusesItsArrays() {
        final byte[] key = new byte[4];
        final byte[] value = new byte[4];
        try (Producer producer =
                client.producer(small().linger(Duration.ofMillis(5)).build())) {
            for (int i = 1000; i < 6000; i++) {
                System.arraycopy(bytes(i), 0, value, 0, 4);
                producer.send("t", 0, key, value, (position, failure) -> {});
                Arrays.fill(value, (byte) '?');
            }
        }
        assertEquals(numbers(1000, 6000), cluster.values(topic.get(0)));
    }

    // CL-06, P-03: refused, lost and silent brokers, resets and moved leaders, in every mixture: each record is stored
    // once, in order, and completed once, in order.
    @Test
    void shouldStoreOnceAndInOrderWhateverFails() {
        for (long seed = 1; seed <= 6; seed++) {
            System.out.println("ProducerTest seed=" + seed + "; replay: run this method with only this seed");
            final SplittableRandom random = new SplittableRandom(seed);
            final List<FakePartition> fresh = cluster.createTopic("s" + seed, 1);
            final FakePartition partition = fresh.get(0);
            final String name = "s" + seed;
            cluster.on(() -> cluster.script = (broker, target, batch) -> switch (random.nextInt(40)) {
                case 0 -> Act.REFUSE;
                case 1 -> Act.CLOSE;
                case 2 -> Act.APPEND_AND_CLOSE;
                case 3 -> {
                    target.leader = 3 - target.leader;
                    target.leaderEpoch++;
                    yield Act.APPEND_AND_CLOSE;
                }
                default -> Act.SERVE;
            });
            final List<Integer> completed = Collections.synchronizedList(new ArrayList<>());
            final List<CompletableFuture<RecordPosition>> futures = new ArrayList<>();
            try (Producer producer = client.producer(small().build())) {
                for (int i = 0; i < 3_000; i++) {
                    final int number = i;
                    final CompletableFuture<RecordPosition> future = producer.send(name, 0, null, bytes(i));
                    futures.add(future.whenComplete((position, failure) -> completed.add(number)));
                }
            }
            assertEquals(numbers(0, 3_000), cluster.values(partition), "seed=" + seed);
            for (int i = 0; i < futures.size(); i++) {
                assertEquals(i, futures.get(i).join().offset(), "seed=" + seed);
            }
            assertEquals(IntStream.range(0, 3_000).boxed().toList(), completed, "seed=" + seed);
        }
    }

    // CL-08, KAFKA-12152: partition 0 is told for certain that a sequence is missing, partition 1 is idle, a batch of
    // partition 2 expires: all three go on from sequence 0 of the next epoch, and nothing is stored twice.
    @Test
    void shouldRaiseTheEpochAfterAGapAndGoOnEverywhere() {
        final Producer producer =
                client.producer(small().deliveryTimeout(Duration.ofSeconds(4)).build());
        for (int partition = 0; partition < 3; partition++) {
            producer.send("t", partition, null, bytes(0)).join();
        }
        final int[] attempts = new int[3];
        cluster.on(() -> {
            cluster.rejection = ErrorCode.OUT_OF_ORDER_SEQUENCE;
            cluster.script = (broker, partition, batch) -> {
                if (batch.producerEpoch() > 0) {
                    return Act.SERVE;
                }
                attempts[partition.partition]++;
                return partition.partition == 2 ? Act.IGNORE : Act.REFUSE;
            };
            return true;
        });
        final CompletableFuture<RecordPosition> expires = producer.send("t", 2, null, bytes(1));
        // By then it has so little time left that the other one outlives it by far.
        Await.until(() -> "a second attempt", () -> cluster.on(() -> attempts[2]) == 2);
        final CompletableFuture<RecordPosition> rejected = producer.send("t", 0, null, bytes(1));
        assertInstanceOf(DeliveryTimeoutException.class, failure(expires));
        assertEquals(1, rejected.join().offset());
        for (int partition = 0; partition < 3; partition++) {
            producer.send("t", partition, null, bytes(2)).join();
        }
        assertEquals(List.of("0", "1", "2"), cluster.values(topic.get(0)));
        assertEquals(List.of("0", "2"), cluster.values(topic.get(1)));
        assertEquals(List.of("0", "2"), cluster.values(topic.get(2)));
        topic.forEach(partition -> assertEquals(1, cluster.on(() -> partition.largestProducerEpoch)));
        assertEquals(2, cluster.on(() -> cluster.producerIdRequests));
        assertEquals(List.of(1, 0), cluster.on(() -> List.of(attempts[0], attempts[1])));
    }

    // I-18: a leader that was replaced may have the batch, and lead again before it is cut off. The next one lacks it,
    // and cannot promise that it will never be stored.
    @Test
    void shouldNotBelieveThatABatchIsNotStoredWhichAnotherBrokerMayHave() {
        final Producer producer = client.producer(small().build());
        producer.send("t", 0, null, bytes(0)).join();
        cluster.on(() -> {
            final int[] attempts = {0};
            cluster.script = (broker, partition, batch) -> {
                cluster.rejection = attempts[0]++ == 0 ? ErrorCode.NOT_LEADER : ErrorCode.OUT_OF_ORDER_SEQUENCE;
                return Act.REFUSE;
            };
            return true;
        });
        final String text =
                String.valueOf(failure(producer.send("t", 0, null, bytes(1))).getMessage());
        assertTrue(text.startsWith("outcome unknown"), text);
    }

    // I-19: two batches are on their way when their connection breaks, and arrive only after the first was refused and
    // the second had no place behind it. Sent again in the next epoch, the second would be stored twice.
    @Test
    void shouldNotSendInANewEpochWhatMayStillArriveInTheOldOne() {
        final Producer producer = client.producer(small().build());
        producer.send("t", 0, null, bytes(0)).join();
        final Set<Integer> seen = new HashSet<>();
        cluster.on(() -> {
            cluster.rejection = ErrorCode.BATCH_TOO_LARGE;
            cluster.script = (broker, partition, batch) -> {
                if (batch.producerEpoch() > 0) {
                    return Act.SERVE;
                }
                final boolean isFirst = seen.add(batch.baseSequence());
                return isFirst ? Act.ARRIVE_LATE : batch.baseSequence() == 1 ? Act.REFUSE : Act.SERVE;
            };
            return true;
        });
        final CompletableFuture<RecordPosition> first = producer.send("t", 0, null, bytes(1));
        Await.until(() -> "the first to be on its way", () -> cluster.late() == 1);
        final CompletableFuture<RecordPosition> second = producer.send("t", 0, null, bytes(2));
        Await.until(() -> "the second to be on its way", () -> cluster.late() == 2);
        cluster.reset(topic.get(0).leader);
        assertTrue(String.valueOf(failure(first).getMessage()).endsWith("may have been stored"));
        assertInstanceOf(DeliveryTimeoutException.class, failure(second));
        assertEquals(3, producer.send("t", 0, null, bytes(3)).join().offset());
        assertEquals(numbers(0, 4), cluster.values(topic.get(0)));
    }

    // CL-09: the broker has forgotten the producer: the next batch is refused as unknown, and comes again in a new
    // epoch.
    @Test
    void shouldGoOnWhenTheBrokerForgotTheProducer() {
        final Producer producer = client.producer(small().build());
        producer.send("t", 0, null, bytes(0)).join();
        cluster.on(() -> {
            topic.get(0).producers.clear();
            return true;
        });
        assertEquals(1, producer.send("t", 0, null, bytes(1)).join().offset());
        assertEquals(List.of("0", "1"), cluster.values(topic.get(0)));
    }

    // CL-04: the topic is deleted and created anew: the producer goes on within a refresh.
    @Test
    void shouldGoOnWithATopicCreatedAgain() {
        final Producer producer = client.producer(small().build());
        producer.send("t", 0, null, bytes(0)).join();
        final List<FakePartition> anew = cluster.createTopic("t", 3);
        producer.send("t", 0, null, bytes(1)).join();
        assertEquals(List.of("1"), cluster.values(anew.get(0)));
    }

    // CL-01: partitions that do not exist are refused at once and disturb nobody.
    @Test
    void shouldRejectPartitionsOutOfRange() {
        final Producer producer = client.producer();
        for (int partition : new int[] {-1, 3, Integer.MIN_VALUE, Integer.MAX_VALUE}) {
            final IllegalArgumentException rejected =
                    assertThrows(IllegalArgumentException.class, () -> producer.send("t", partition, null, bytes(1)));
            assertEquals(
                    "no such partition: topic=t, partition=" + partition
                            + ", partitionCount=3; the record was not sent",
                    rejected.getMessage());
        }
        assertEquals(0, producer.send("t", 2, null, bytes(1)).join().offset());
    }

    private void sendWithoutKeys(Producer producer, int count, int length) {
        final List<CompletableFuture<RecordPosition>> sent = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            sent.add(producer.send("t", null, new byte[length]));
        }
        sent.forEach(CompletableFuture::join);
    }

    // CL-03: one of three partitions answers late, so that memory runs out again and again. Two threads send, with and
    // without linger, one record per batch and many: no partition gets more than its share, but for one per thread.
    @Test
    void shouldSpreadRecordsEvenlyBesideASlowPartition() {
        cluster.on(() ->
                cluster.script = (broker, partition, batch) -> partition.partition == 1 ? Act.SERVE_LATE : Act.SERVE);
        for (Duration linger : List.of(Duration.ZERO, Duration.ofMillis(10))) {
            for (int length : new int[] {10, 600}) {
                final int[] before = sizes();
                try (Producer producer = client.producer(
                        small().linger(linger).bufferBytes(8 * 1024).build())) {
                    final List<CompletableFuture<Void>> threads = new ArrayList<>();
                    for (int i = 0; i < 2; i++) {
                        threads.add(CompletableFuture.runAsync(
                                () -> sendWithoutKeys(producer, 100, length), task -> new Thread(task).start()));
                    }
                    threads.forEach(CompletableFuture::join);
                }
                final int[] after = sizes();
                final int[] got =
                        IntStream.range(0, 3).map(i -> after[i] - before[i]).toArray();
                assertEquals(200, IntStream.of(got).sum());
                assertTrue(
                        IntStream.of(got).allMatch(count -> Math.abs(count - 200 / 3) <= 2),
                        () -> "got=" + Arrays.toString(got) + ", linger=" + linger + ", length=" + length);
            }
        }
    }

    private int[] sizes() {
        return topic.stream()
                .mapToInt(partition -> cluster.values(partition).size())
                .toArray();
    }

    // An unknown topic fails the future, naming it.
    @Test
    void shouldFailForAnUnknownTopic() {
        final TidemarkException failure = failure(client.producer().send("nowhere", null, bytes(1)));
        assertInstanceOf(UnknownTopicException.class, failure);
        assertTrue(String.valueOf(failure.getMessage()).startsWith("unknown topic: topic=nowhere, timesAsked="));
    }

    // Too few replicas until the end of the time: definitely not stored, and said so.
    @Test
    void shouldSayWhenTooFewReplicasWereInSync() {
        cluster.on(() -> {
            cluster.rejection = ErrorCode.NOT_ENOUGH_REPLICAS;
            cluster.script = (broker, partition, batch) -> Act.REFUSE;
            return true;
        });
        final Producer producer =
                client.producer(small().deliveryTimeout(Duration.ofSeconds(5)).build());
        assertInstanceOf(NotEnoughReplicasException.class, failure(producer.send("t", 0, null, bytes(1))));
        assertEquals(List.of(), cluster.values(topic.get(0)));
    }

    // A refusal that stays fails the record, and the producer goes on.
    @Test
    void shouldFailWhatTheBrokerRejects() {
        cluster.on(() -> {
            cluster.rejection = ErrorCode.BATCH_TOO_LARGE;
            cluster.script = (broker, partition, batch) -> Act.REFUSE;
            return true;
        });
        final Producer producer = client.producer(small().build());
        final TidemarkException failure = failure(producer.send("t", 0, null, bytes(1)));
        assertEquals(ErrorCode.BATCH_TOO_LARGE, failure.reason());
        final String message = String.valueOf(failure.getMessage());
        assertTrue(message.contains("told by broker"), () -> "message=" + message);
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.SERVE);
        assertEquals(0, producer.send("t", 0, null, bytes(2)).join().offset());
    }

    // Memory is bounded: a send waits for it, and says so when its time is over; afterwards all is well.
    @Test
    void shouldBoundItsMemory() {
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.IGNORE);
        final Producer producer = client.producer(small().bufferBytes(2 * 1024)
                .blockTimeout(Duration.ofMillis(200))
                .deliveryTimeout(Duration.ofSeconds(5))
                .build());
        final List<CompletableFuture<RecordPosition>> futures = new ArrayList<>();
        final BackPressureException rejected = assertThrows(BackPressureException.class, () -> {
            while (true) {
                futures.add(producer.send("t", 0, null, new byte[600]));
            }
        });
        assertEquals(2, futures.size());
        assertTrue(String.valueOf(rejected.getMessage()).startsWith("no memory for a record in time: topic=t"));
        futures.forEach(future -> assertInstanceOf(DeliveryTimeoutException.class, failure(future)));
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.SERVE);
        producer.send("t", 0, null, bytes(1)).join();
    }

    // The largest record fits, one byte more is refused at once.
    @Test
    void shouldRejectRecordsLargerThanABatch() {
        final Producer producer = client.producer(small().build());
        int largest = 1024;
        while (true) {
            try {
                producer.send("t", 0, null, new byte[largest]).join();
                break;
            } catch (IllegalArgumentException e) {
                assertTrue(String.valueOf(e.getMessage()).contains("batchBytes=1024"));
                largest--;
            }
        }
        final int tooLarge = largest + 1;
        assertThrows(IllegalArgumentException.class, () -> producer.send("t", 0, null, new byte[tooLarge]));
        assertTrue(largest > 900, "largest=" + largest);
    }

    // PL-07: a single record is answered without later traffic, for all acks, with and without linger.
    @Test
    void shouldAnswerASingleRecord() {
        for (Acks acks : Acks.values()) {
            for (Duration linger : List.of(Duration.ZERO, Duration.ofMillis(10))) {
                final Producer producer =
                        client.producer(small().acks(acks).linger(linger).build());
                final RecordPosition position =
                        producer.send("t", 1, null, bytes(1)).join();
                assertEquals(acks == Acks.NONE, position.offset() == RecordPosition.NO_OFFSET, "acks=" + acks);
            }
        }
    }

    // A callback may send again.
    @Test
    void shouldAllowSendingFromACallback() {
        final Producer producer = client.producer(small().build());
        final CompletableFuture<RecordPosition> second =
                producer.send("t", 0, null, bytes(0)).thenCompose(position -> producer.send("t", 0, null, bytes(1)));
        assertEquals(1, second.join().offset());
        final CompletableFuture<Boolean> rejected = new CompletableFuture<>();
        producer.send("t", 0, null, bytes(2), (position, failure) -> {
            try {
                producer.flush();
                rejected.complete(false);
            } catch (IllegalStateException e) {
                rejected.complete(true);
            }
        });
        assertTrue(rejected.join());
    }

    // PL-03, disruptor #182: eight threads wait for memory within send when the client closes: none stays there.
    @Test
    void shouldReleaseSendersThatWaitWhenTheClientCloses() {
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.IGNORE);
        final Producer producer = client.producer(
                small().bufferBytes(2 * 1024).blockTimeout(Duration.ofHours(1)).build());
        final List<CompletableFuture<TidemarkException>> ends = new ArrayList<>();
        final List<Thread> senders = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            final CompletableFuture<TidemarkException> end = new CompletableFuture<>();
            ends.add(end);
            final Thread sender = new Thread(() -> {
                try {
                    while (true) {
                        var unused = producer.send("t", 0, null, new byte[600]);
                    }
                } catch (TidemarkException e) {
                    end.complete(e);
                }
            });
            senders.add(sender);
            sender.start();
        }
        while (!senders.stream().allMatch(sender -> sender.getState() == Thread.State.TIMED_WAITING)) {
            Thread.onSpinWait();
        }
        client.close();
        ends.forEach(end -> assertInstanceOf(
                ClientClosedException.class, end.orTimeout(2, TimeUnit.SECONDS).join()));
    }

    private static IllegalStateException rejection(Runnable close) {
        return assertThrows(IllegalStateException.class, close::run);
    }

    // PL-03: a close from inside a callback would wait for itself. It is refused at once, and nothing is closed by it.
    @Test
    void shouldRejectToCloseFromACallback() {
        final Producer producer = client.producer(small().build());
        final CompletableFuture<List<IllegalStateException>> rejections = new CompletableFuture<>();
        producer.send(
                "t",
                0,
                null,
                bytes(0),
                (position, failure) ->
                        rejections.complete(List.of(rejection(producer::close), rejection(client::close))));
        rejections.orTimeout(2, TimeUnit.SECONDS).join().forEach(rejected -> {
            final String text = String.valueOf(rejected.getMessage());
            assertTrue(text.endsWith("was closed from a callback: it would wait for itself"), text);
        });
        assertEquals(1, producer.send("t", 0, null, bytes(1)).join().offset());
        producer.close();
        assertThrows(ClientClosedException.class, () -> producer.send("t", 0, null, bytes(2)));
    }

    // PL-03: two threads close the producer at once, then two the client, while the client's thread is held up and a
    // record is under way. Each returns within 2 s after that, and not before everything is settled.
    @Test
    void shouldSettleEverythingBeforeEitherOfTwoClosesReturns() {
        for (boolean isProducer : new boolean[] {true, false}) {
            final Producer producer = client.producer(small().build());
            final CountDownLatch isHeldUp = new CountDownLatch(1);
            final CompletableFuture<Void> goOn = new CompletableFuture<>();
            producer.send("t", 0, null, bytes(0), (position, failure) -> {
                isHeldUp.countDown();
                goOn.join();
            });
            Await.until(() -> "a callback", () -> isHeldUp.getCount() == 0);
            final CompletableFuture<RecordPosition> underWay = producer.send("t", 1, null, bytes(1));
            final List<Thread> closers = new ArrayList<>();
            final List<CompletableFuture<Boolean>> areSettled = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                final CompletableFuture<Boolean> isSettled = new CompletableFuture<>();
                areSettled.add(isSettled);
                closers.add(new Thread(() -> {
                    if (isProducer) {
                        producer.close();
                    } else {
                        client.close();
                    }
                    isSettled.complete(underWay.isDone());
                }));
            }
            closers.forEach(Thread::start);
            Await.until(
                    () -> "both wait or have returned: " + closers,
                    () -> closers.stream().noneMatch(closer -> closer.getState() == Thread.State.RUNNABLE));
            goOn.complete(null);
            areSettled.forEach(isSettled ->
                    assertTrue(isSettled.orTimeout(2, TimeUnit.SECONDS).join()));
            assertEquals(!isProducer, underWay.isCompletedExceptionally());
        }
    }

    // closing the client completes everything; later sends are refused.
    @Test
    void shouldFailWhatIsInFlightWhenTheClientCloses() {
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.IGNORE);
        final Producer producer = client.producer(small().build());
        final CompletableFuture<RecordPosition> future = producer.send("t", 0, null, bytes(1));
        client.close();
        assertTrue(future.isDone());
        assertInstanceOf(ClientClosedException.class, failure(future));
        assertThrows(ClientClosedException.class, () -> producer.send("t", 0, null, bytes(1)));
        producer.close();
    }
}
