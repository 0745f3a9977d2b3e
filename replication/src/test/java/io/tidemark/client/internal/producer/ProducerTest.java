package io.tidemark.client.internal.producer;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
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
import io.tidemark.client.FailedSendsException;
import io.tidemark.client.NotEnoughReplicasException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.ClientClock;
import io.tidemark.client.internal.FakeCluster;
import io.tidemark.client.internal.FakeCluster.Act;
import io.tidemark.client.internal.FakePartition;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ProducerTest {
    private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(40);
    private static final Duration DELIVERY_TIMEOUT = Duration.ofMinutes(60);

    private final ClientClock clock = new ClientClock();
    private final FakeCluster cluster = new FakeCluster(2);
    private final List<FakePartition> topic = cluster.createTopic("t", 3);
    private final Client client = ClientClock.connect(
            cluster.addresses(),
            ClientConfig.builder().requestTimeout(REQUEST_TIMEOUT).build(),
            clock);

    @AfterEach
    void close() {
        client.close(Duration.ZERO);
        cluster.close();
    }

    private static byte[] bytes(int number) {
        return String.valueOf(number).getBytes(StandardCharsets.UTF_8);
    }

    private static ProducerConfig.Builder small() {
        return ProducerConfig.builder().batchBytes(1024).deliveryTimeout(DELIVERY_TIMEOUT);
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(String::valueOf).toList();
    }

    /** Sends numbers to partition 0 and records the completion order. */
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
                assertThrows(ExecutionException.class, () -> future.get(DEADLINE.toSeconds(), TimeUnit.SECONDS));
        return assertInstanceOf(TidemarkException.class, thrown.getCause());
    }

    /** Returns once the client has handled the replies that were sent so far, because a later reply has arrived. */
    private void awaitReplies() {
        assertEquals(List.of("t"), client.admin().listTopics());
    }

    private void assertStoredOnceInOrder(int count, List<CompletableFuture<RecordPosition>> futures) {
        assertEquals(numbers(0, count), cluster.values(topic.get(0)));
        for (int i = 0; i < count; i++) {
            assertEquals(new RecordPosition("t", 0, i), futures.get(i).join());
        }
    }

    // Applies to both futures and callbacks.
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

    // PL-04, RATIS-2114: the caller may reuse its arrays as soon as send returns.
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

    // CL-06, P-03: a random mix of rejections, lost replies, resets and leader changes.
    @Test
    void shouldStoreOnceAndInOrderWhateverFails() {
        for (long seed = 1; seed <= 6; seed++) {
            System.out.println("ProducerTest seed=" + seed + "; replay: run this method with only this seed");
            final SplittableRandom random = new SplittableRandom(seed);
            final List<FakePartition> fresh = cluster.createTopic("s" + seed, 1);
            final FakePartition partition = fresh.get(0);
            final String name = "s" + seed;
            cluster.on(() -> cluster.script = (broker, target, batch) -> switch (random.nextInt(40)) {
                case 0 -> Act.REJECT;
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

    // CL-08, KAFKA-12152: partition 0 has a definite sequence gap, partition 1 is idle, and a batch of partition 2
    // expires. All continue from sequence 0 of the next epoch, without duplicates.
    @Test
    void shouldRaiseTheEpochAfterAGapAndContinueEverywhere() {
        final Producer producer = client.producer(small().build());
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
                return partition.partition == 2 ? Act.IGNORE : Act.REJECT;
            };
            return true;
        });
        final CompletableFuture<RecordPosition> expires = producer.send("t", 2, null, bytes(1));
        Await.until(() -> "a first attempt", () -> cluster.on(() -> attempts[2]) == 1);
        clock.advance(REQUEST_TIMEOUT);
        Await.until(() -> "a second attempt", () -> cluster.on(() -> attempts[2]) >= 2);
        final CompletableFuture<RecordPosition> rejected = producer.send("t", 0, null, bytes(1));
        Await.until(() -> "the rejection", () -> cluster.on(() -> attempts[0]) == 1);
        awaitReplies();
        clock.advance(DELIVERY_TIMEOUT.minus(REQUEST_TIMEOUT));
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

    // I-18: a former leader may have the batch and be re-elected before it truncates, so the current leader's rejection
    // is not conclusive.
    @Test
    void shouldReportAnUnknownOutcomeWhenAFormerLeaderMayHaveTheBatch() {
        final Producer producer = client.producer(small().build());
        producer.send("t", 0, null, bytes(0)).join();
        cluster.on(() -> {
            final int[] attempts = {0};
            cluster.script = (broker, partition, batch) -> {
                cluster.rejection = attempts[0]++ == 0 ? ErrorCode.NOT_LEADER : ErrorCode.OUT_OF_ORDER_SEQUENCE;
                return Act.REJECT;
            };
            return true;
        });
        final String text =
                String.valueOf(failure(producer.send("t", 0, null, bytes(1))).getMessage());
        assertTrue(text.startsWith("outcome unknown"), text);
    }

    // I-19: two batches are in flight when the connection breaks, and arrive only after their retries were rejected.
    // Resending the second in the next epoch would store it twice.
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
                return isFirst ? Act.ARRIVE_LATE : batch.baseSequence() == 1 ? Act.REJECT : Act.SERVE;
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

    // CL-09: the batch is rejected with UNKNOWN_PRODUCER and retried in a new epoch.
    @Test
    void shouldContinueWhenTheBrokerForgotTheProducer() {
        final Producer producer = client.producer(small().build());
        producer.send("t", 0, null, bytes(0)).join();
        cluster.on(() -> {
            topic.get(0).producers.clear();
            return true;
        });
        assertEquals(1, producer.send("t", 0, null, bytes(1)).join().offset());
        assertEquals(List.of("0", "1"), cluster.values(topic.get(0)));
    }

    // CL-04: the producer recovers within one metadata refresh.
    @Test
    void shouldContinueWithARecreatedTopic() {
        final Producer producer = client.producer(small().build());
        producer.send("t", 0, null, bytes(0)).join();
        final List<FakePartition> recreated = cluster.createTopic("t", 3);
        producer.send("t", 0, null, bytes(1)).join();
        assertEquals(List.of("1"), cluster.values(recreated.get(0)));
    }

    // CL-01: the rejection is synchronous and does not affect other sends.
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

    // CL-03: one of three partitions replies late, so the buffer fills repeatedly. Two threads send with various linger
    // and batch sizes. No partition exceeds its share by more than one record per thread.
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

    @Test
    @Tag("slow")
    void shouldFailForAnUnknownTopic() {
        final TidemarkException failure = failure(client.producer().send("nowhere", null, bytes(1)));
        assertInstanceOf(UnknownTopicException.class, failure);
        assertTrue(String.valueOf(failure.getMessage()).startsWith("unknown topic: topic=nowhere, timesAsked="));
    }

    // The ISR stays too small until the delivery timeout, so the record is definitely not stored.
    @Test
    void shouldReportWhenTooFewReplicasWereInSync() {
        cluster.on(() -> {
            cluster.rejection = ErrorCode.NOT_ENOUGH_REPLICAS;
            cluster.script = (broker, partition, batch) -> Act.REJECT;
            return true;
        });
        // An attempt that is in flight at the timeout has an unknown outcome, so the test decides when each is made.
        clock.stop();
        final CompletableFuture<RecordPosition> sent =
                client.producer(small().build()).send("t", 0, null, bytes(1));
        for (int attempt = 1; attempt <= 3; attempt++) {
            final int expected = attempt;
            Await.until(() -> "attempt " + expected, () -> cluster.on(() -> cluster.produceRequests) == expected);
            awaitReplies();
            clock.advance(attempt < 3 ? Duration.ofSeconds(1) : DELIVERY_TIMEOUT);
        }
        assertInstanceOf(NotEnoughReplicasException.class, failure(sent));
        assertEquals(List.of(), cluster.values(topic.get(0)));
    }

    // A non-retriable error fails only that record.
    @Test
    void shouldFailWhatTheBrokerRejects() {
        cluster.on(() -> {
            cluster.rejection = ErrorCode.BATCH_TOO_LARGE;
            cluster.script = (broker, partition, batch) -> Act.REJECT;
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

    // A send blocks for memory and times out; the producer stays usable.
    @Test
    void shouldBoundItsMemory() {
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.IGNORE);
        final Producer producer = client.producer(small().bufferBytes(2 * 1024)
                .blockTimeout(Duration.ofMillis(200))
                .build());
        final List<CompletableFuture<RecordPosition>> futures = new ArrayList<>();
        final BackPressureException rejected = assertThrows(BackPressureException.class, () -> {
            while (true) {
                futures.add(producer.send("t", 0, null, new byte[600]));
            }
        });
        assertEquals(2, futures.size());
        assertTrue(String.valueOf(rejected.getMessage()).startsWith("timed out waiting for buffer memory: topic=t"));
        clock.advance(DELIVERY_TIMEOUT);
        futures.forEach(future -> assertInstanceOf(DeliveryTimeoutException.class, failure(future)));
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.SERVE);
        producer.send("t", 0, null, bytes(1)).join();
    }

    // PL-07: needs no later traffic, for all acks, with and without linger.
    @Test
    void shouldAcknowledgeASingleRecord() {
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

    @ParameterizedTest
    @EnumSource(Acks.class)
    void shouldKeepTheOrderWhileANewLeaderRejectsBatches(Acks acks) {
        cluster.on(() ->
                cluster.script = (broker, partition, batch) -> cluster.produceRequests < 3 ? Act.REJECT : Act.SERVE);
        final Producer producer =
                client.producer(small().acks(acks).idempotent(false).build());
        final List<Integer> completed = Collections.synchronizedList(new ArrayList<>());
        send(producer, 0, 2_000, completed);
        producer.flush();
        assertEquals(numbers(0, 2_000), cluster.values(topic.get(0)));
        assertEquals(IntStream.range(0, 2_000).boxed().toList(), completed);
    }

    @Test
    void shouldRetryAfterAcksNoneHasCompletedASend() {
        final Producer producer = client.producer(small().acks(Acks.NONE).build());
        producer.send("t", 0, null, bytes(0)).join();
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.REJECT);
        producer.send("t", 0, null, bytes(1)).join();
        final int requests = cluster.on(() -> cluster.produceRequests);
        Await.until(() -> "a retry", () -> cluster.on(() -> cluster.produceRequests) > requests + 1);
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.SERVE);
        producer.flush();
        assertEquals(numbers(0, 2), cluster.values(topic.get(0)));
    }

    @Test
    void shouldReportRejectionsWithAcksNone() {
        final Producer producer = client.producer(small().acks(Acks.NONE).build());
        producer.send("t", 0, null, bytes(0)).join();
        cluster.on(() -> cluster.rejection = ErrorCode.INVALID_REQUEST);
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.REJECT);
        producer.send("t", 0, null, bytes(1)).join();
        producer.flush();
        assertTrue(client.metrics().stream()
                .anyMatch(metric -> metric.name().equals("producer.errors") && metric.value() == 1));
        assertEquals(
                ErrorCode.INVALID_REQUEST,
                failure(producer.send("t", 0, null, bytes(2))).reason());
        assertEquals(
                ErrorCode.INVALID_REQUEST,
                assertThrows(FailedSendsException.class, producer::close).reason());
    }

    @Test
    void shouldFlushAPartitionThatWasIdle() {
        final Producer producer = client.producer(small().build());
        for (int i = 0; i < 200; i++) {
            final CompletableFuture<RecordPosition> sent = producer.send("t", i % 2, null, bytes(i));
            producer.flush();
            assertEquals(new RecordPosition("t", i % 2, i / 2), sent.getNow(null));
        }
    }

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

    // PL-03, disruptor #182: eight threads are blocked on memory in send when the client closes.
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
        await(
                "the senders wait",
                () -> senders.stream().allMatch(sender -> sender.getState() == Thread.State.TIMED_WAITING));
        assertThrows(FailedSendsException.class, () -> client.close(Duration.ZERO));
        ends.forEach(end -> assertInstanceOf(ClientClosedException.class, Await.value(end)));
    }

    private static IllegalStateException rejection(Runnable close) {
        return assertThrows(IllegalStateException.class, close::run);
    }

    // PL-03: the close would deadlock, so it is rejected and has no effect.
    @Test
    void shouldRejectCloseFromACallback() {
        final Producer producer = client.producer(small().build());
        final CompletableFuture<List<IllegalStateException>> rejections = new CompletableFuture<>();
        producer.send(
                "t",
                0,
                null,
                bytes(0),
                (position, failure) ->
                        rejections.complete(List.of(rejection(producer::close), rejection(client::close))));
        Await.value(rejections).forEach(rejected -> {
            final String text = String.valueOf(rejected.getMessage());
            assertTrue(text.endsWith("was closed from a callback: it would deadlock"), text);
        });
        assertEquals(1, producer.send("t", 0, null, bytes(1)).join().offset());
        producer.close();
        assertThrows(ClientClosedException.class, () -> producer.send("t", 0, null, bytes(2)));
    }

    // PL-03: two threads close the producer, then the client, while the client thread is blocked and a record is in
    // flight. Each close returns after the unblocking, and only after all sends are complete.
    @Test
    void shouldSettleEverythingBeforeEitherOfTwoClosesReturns() {
        for (boolean isProducer : new boolean[] {true, false}) {
            final Producer producer = client.producer(small().build());
            final CountDownLatch isHeldUp = new CountDownLatch(1);
            final CompletableFuture<Void> resumeAfterHandover = new CompletableFuture<>();
            producer.send("t", 0, null, bytes(0), (position, failure) -> {
                isHeldUp.countDown();
                resumeAfterHandover.join();
            });
            Await.until(() -> "a callback", () -> isHeldUp.getCount() == 0);
            final CompletableFuture<RecordPosition> inFlight =
                    producer.send("t", 1, null, bytes(1)).whenComplete((position, failure) -> {});
            final List<Thread> closers = new ArrayList<>();
            final List<CompletableFuture<Boolean>> areSettled = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                final CompletableFuture<Boolean> isSettled = new CompletableFuture<>();
                areSettled.add(isSettled);
                closers.add(new Thread(() -> {
                    if (isProducer) {
                        producer.close();
                    } else {
                        client.close(Duration.ZERO);
                    }
                    isSettled.complete(inFlight.isDone());
                }));
            }
            closers.forEach(Thread::start);
            Await.until(
                    () -> "both wait or have returned: " + closers,
                    () -> closers.stream().noneMatch(closer -> closer.getState() == Thread.State.RUNNABLE));
            resumeAfterHandover.complete(null);
            areSettled.forEach(isSettled -> assertTrue(Await.value(isSettled)));
            assertEquals(!isProducer, inFlight.isCompletedExceptionally());
        }
    }

    // closing the client completes all sends and rejects later ones.
    @Test
    void shouldFailWhatIsInFlightWhenTheClientCloses() {
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.IGNORE);
        final Producer producer = client.producer(small().build());
        final CompletableFuture<RecordPosition> future = producer.send("t", 0, null, bytes(1));
        assertThrows(FailedSendsException.class, () -> client.close(Duration.ZERO));
        assertTrue(future.isDone());
        assertInstanceOf(ClientClosedException.class, failure(future));
        assertThrows(ClientClosedException.class, () -> producer.send("t", 0, null, bytes(1)));
        producer.close();
    }
}
