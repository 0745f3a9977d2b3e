package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.await;
import static io.tidemark.statemachine.Cluster.failure;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.client.BackPressureException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.TidemarkException;
import io.tidemark.testing.TestDeadline;
import io.tidemark.wire.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Tag("slow")
class ReplicatedTest {
    private static Cluster cluster;
    private static Client client;

    private final List<Replicated<?, ?>> hosts = new ArrayList<>();
    private final CompletableFuture<Void> release = new CompletableFuture<>();
    private String name;

    @BeforeAll
    static void startCluster(@TempDir Path directory) {
        cluster = new Cluster(directory, 3);
        client = Client.connect(cluster.broker(1).address());
    }

    @AfterAll
    static void stopCluster() {
        client.close();
        cluster.close();
    }

    @BeforeEach
    void chooseName(TestInfo test) {
        name = test.getTestMethod().orElseThrow().getName();
    }

    @AfterEach
    void closeHosts() {
        release.complete(null);
        hosts.forEach(Replicated::close);
        await(
                "the threads to end",
                () -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().contains(name)));
    }

    private Replicated.Builder on(int broker) {
        return Replicated.builder(name, cluster.broker(broker)).replicas(3);
    }

    private Replicated<Long, Long> start(Counter counter, Replicated.Builder builder) {
        final Replicated<Long, Long> host = counter.start(builder);
        hosts.add(host);
        return host;
    }

    /** Returns once the host's apply thread is blocked until {@link #release} completes. */
    private void block(Replicated<?, ?> host) {
        final CompletableFuture<Void> blocked = new CompletableFuture<>();
        var unused = host.read(() -> blocked.complete(null) ? release.join() : null);
        blocked.join();
    }

    @Test
    void shouldReadOnAnyHostWhatAnotherHasCompleted() {
        final Counter first = new Counter();
        final Counter second = new Counter();
        final var embedded = start(first, on(1));
        final var remote = start(second, Replicated.builder(name, client));
        for (long sum = 2; sum <= 40; sum += 2) {
            assertEquals(sum - 1, embedded.submit(1L).join());
            assertEquals(sum - 1, remote.read(second::sum).join());
            assertEquals(sum, remote.submit(1L).join());
            assertEquals(sum, embedded.read(first::sum).join());
        }
    }

    @Test
    void shouldReturnTheFirstResultOfARequestIdOnAHostRestoredFromASnapshot() {
        final var first = start(new Counter(), on(1));
        final RequestId id = first.newRequestId();
        assertEquals(5, first.submit(id, 5L).join());
        assertEquals(6, first.submit(1L).join());
        final long older = first.snapshot().join();
        first.snapshot().join();
        assertEquals(older, Cluster.startOffset(client, name + ".commands"));

        final Counter fresh = new Counter();
        final var second = start(fresh, on(2));
        assertEquals(5, second.submit(RequestId.parse(id.toString()), 5L).join());
        final TidemarkException otherBytes = failure(TidemarkException.class, second.submit(id, 7L));
        assertEquals(ErrorCode.INVALID_REQUEST, otherBytes.reason());
        assertTrue(otherBytes.outcomeUnknown() && otherBytes.getMessage().contains("was applied"));
        assertEquals(6, second.read(fresh::sum).join());
        assertEquals(0, fresh.applied.get());
        assertThrows(IllegalArgumentException.class, () -> RequestId.parse("order-17"));
    }

    @Test
    void shouldGiveALaggingHostItsResultsFromASnapshot() {
        final Counter slow = new Counter();
        final var lagging = start(slow, on(1));
        final Counter fast = new Counter();
        final var other = start(fast, on(2));
        other.ready().join();
        block(lagging);
        // More than the blocked host fetches ahead.
        try (Producer producer = client.producer()) {
            for (int i = 0; i < 24; i++) {
                var unused = producer.send(name + ".commands", null, new byte[900_000]);
            }
        }
        final CompletableFuture<Long> plain = lagging.submit(3L);
        final CompletableFuture<Long> withId = lagging.submit(lagging.newRequestId(), 4L);
        await("both commands", () -> fast.applied.get() == 2);
        other.snapshot().join();
        other.snapshot().join();
        release.complete(null);
        assertEquals(3, plain.join());
        assertEquals(7, withId.join());
        assertEquals(0, slow.applied.get());
        assertEquals(8, lagging.submit(1L).join());
    }

    @Test
    void shouldApplyCommandsWhileASnapshotIsWrittenAndSurviveItsFailure() {
        final IOException full = new IOException("the view is broken");
        final CompletableFuture<Void> writing = new CompletableFuture<>();
        final var host = start(
                new Counter() {
                    @Override
                    public Snapshot snapshot() {
                        return writing.isDone()
                                ? super.snapshot()
                                : out -> {
                                    out.write(new byte[300_000]);
                                    writing.complete(null);
                                    release.join();
                                    throw full;
                                };
                    }
                },
                on(1));
        final CompletableFuture<Long> snapshot = host.snapshot();
        writing.join();
        assertEquals(1, host.submit(1L).join());
        release.complete(null);
        assertSame(full, failure(IOException.class, snapshot));
        host.snapshot().join();
        final Counter fresh = new Counter();
        assertEquals(1, start(fresh, on(2)).read(fresh::sum).join());
        assertEquals(1, fresh.restores.get());
    }

    @Test
    void shouldWarnWhenASnapshotMakesNoProgress() {
        final Logger logger = (Logger) LoggerFactory.getLogger(SnapshotWriter.class);
        final ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(log);
        try {
            final var other = start(new Counter(), on(2));
            other.ready().join();
            final var host = start(
                    new Counter() {
                        @Override
                        public Snapshot snapshot() {
                            return out -> release.join();
                        }
                    },
                    on(1).timeout(Duration.ofSeconds(3)));
            host.ready().join();
            var unused = host.snapshot();
            await(
                    "the warning",
                    () -> log.list.stream()
                            .anyMatch(line -> line.getFormattedMessage().contains(name + ": the snapshot hangs")));
            assertEquals(1, other.submit(1L).join());
        } finally {
            release.complete(null);
            logger.detachAppender(log);
        }
    }

    @Test
    void shouldTrimByItselfAndStopAHostThatFindsNoSnapshot() {
        final var host = start(new Counter(), on(1).snapshotEvery(5));
        await("a trim", () -> host.submit(1L).join() > 0 && Cluster.startOffset(client, name + ".snapshots") > 0);
        host.close();
        client.admin().deleteRecords(name + ".snapshots", 0, -1);
        final HostStoppedException stopped = failure(
                HostStoppedException.class,
                start(new Counter(), on(2).timeout(Duration.ofSeconds(1))).ready());
        assertTrue(stopped.getMessage().contains("no intact snapshot"), stopped.getMessage());
    }

    @Test
    void shouldStopWithTheCauseWhenRestoreFails() {
        start(new Counter(), on(1)).snapshot().join();
        final IOException cause = new IOException("unknown layout");
        final var host = start(
                new Counter() {
                    @Override
                    public void restore(InputStream in) throws IOException {
                        throw cause;
                    }
                },
                on(2));
        assertSame(cause, failure(HostStoppedException.class, host.stopped()).getCause());
    }

    @Test
    void shouldStopAtTheCommandThatThrowsAndFailPendingCalls() {
        final RuntimeException cause = new ArithmeticException("13");
        final CompletableFuture<Long> failedAt = new CompletableFuture<>();
        final Counter counter = new Counter() {
            @Override
            public Long apply(long offset, long timeMs, Long command) {
                if (command == 13 && failedAt.complete(offset)) {
                    release.join();
                    throw cause;
                }
                return super.apply(offset, timeMs, command);
            }
        };
        final var host = start(counter, on(1));
        final CompletableFuture<Long> poison = host.submit(13L);
        failedAt.join();
        final CompletableFuture<Long> later = host.submit(1L);
        final Counter fixed = new Counter();
        final var healthy = start(fixed, on(2));
        await("both commands to be stored", () -> fixed.applied.get() == 2);
        final CompletableFuture<Long> read = host.read(counter::sum);
        release.complete(null);
        assertTrue(failure(HostStoppedException.class, poison).outcomeUnknown());
        for (var call : List.of(poison, later, read, host.stopped())) {
            final HostStoppedException stopped = failure(HostStoppedException.class, call);
            assertEquals(failedAt.join(), stopped.offset());
            assertSame(cause, stopped.getCause());
        }
        assertFalse(failure(HostStoppedException.class, host.submit(1L)).outcomeUnknown());
        assertEquals(0, counter.applied.get());
        assertEquals(14, healthy.read(fixed::sum).join());
    }

    @Test
    void shouldRunDutiesOnOneHostAndRejectCommandsOfAnEndedTerm() throws InterruptedException {
        final BlockingQueue<Term<Long, Long>> terms = new LinkedBlockingQueue<>();
        final AtomicInteger leaders = new AtomicInteger();
        final AtomicInteger mostLeaders = new AtomicInteger();
        final AtomicReference<Counter> firstLeader = new AtomicReference<>();
        class Leader extends Counter {
            @Override
            public void onLeadership(Term<Long, Long> term) {
                mostLeaders.accumulateAndGet(leaders.incrementAndGet(), Math::max);
                final CompletableFuture<Void> applied = term.submit(1L).thenRun(() -> terms.add(term));
                // A duty may block. The first host's must not, because the test stops its apply thread.
                if (this != firstLeader.get()) {
                    applied.join();
                }
            }

            @Override
            public void onLeadershipLost() {
                leaders.decrementAndGet();
            }
        }
        firstLeader.set(new Leader());
        final var first = start(firstLeader.get(), on(1).leaderTimeout(Duration.ofSeconds(1)));
        final Term<Long, Long> old = terms.take();
        final var second = start(new Leader(), on(2).leaderTimeout(Duration.ofDays(1)));
        second.ready().join();
        block(first);
        await("a takeover", second::isLeader);
        release.complete(null);
        assertFalse(old.isActive());
        assertEquals(
                ErrorCode.FENCED_LEADER_EPOCH,
                failure(TidemarkException.class, old.submit(100L)).reason());
        await("the new term", () -> terms.stream().anyMatch(term -> term.isActive() && term.token() > old.token()));
        // Without a resignation, the first host would wait for a day.
        second.close();
        await("a handover", first::isLeader);
        assertEquals(1, mostLeaders.get());
    }

    @Test
    void shouldRejectCallsThatWouldDeadlockOrRepeat() {
        final CompletableFuture<Replicated<Long, Long>> self = new CompletableFuture<>();
        final Counter counter = new Counter() {
            @Override
            public Long apply(long offset, long timeMs, Long command) {
                if (command == 0) {
                    var unused = self.join().submit(1L);
                }
                return command < 0 ? null : super.apply(offset, timeMs, command);
            }
        };
        final var host = start(counter, on(1));
        self.complete(host);
        assertNull(host.submit(-1L).join());
        failure(
                IllegalStateException.class,
                host.read(() -> host.submit(1L).thenApply(sum -> sum).join()));
        failure(ArithmeticException.class, host.read(() -> Math.addExact(Long.MAX_VALUE, counter.sum() + 1)));
        assertEquals(3, host.submit(1L).thenCompose(sum -> host.submit(1L)).join());
        assertInstanceOf(
                IllegalStateException.class,
                failure(HostStoppedException.class, host.submit(0L)).getCause());
    }

    @Test
    void shouldBoundAndTimeOutCallsWhileTheApplyThreadIsBlocked() {
        final Counter counter = new Counter();
        final var host = start(counter, on(1));
        final var outcome = host.read(() -> {
            final List<CompletableFuture<Long>> calls = new ArrayList<>();
            for (int i = 0; i < Submissions.PENDING_MAX; i++) {
                calls.add(host.submit(1L));
                calls.add(host.read(counter::sum));
            }
            assertTrue(calls.stream().noneMatch(CompletableFuture::isDone));
            failure(BackPressureException.class, host.submit(1L));
            failure(BackPressureException.class, host.read(counter::sum));
            return calls;
        });
        outcome.join().forEach(CompletableFuture::join);
        assertEquals(Submissions.PENDING_MAX + 1, host.submit(1L).join());

        final var impatient = start(new Counter(), on(2).timeout(Duration.ofMillis(100)));
        final CompletableFuture<Void> blocked = new CompletableFuture<>();
        await(
                "a query to block",
                () -> impatient
                        .read(() -> blocked.complete(null) ? release.join() : null)
                        .applyToEither(blocked, none -> true)
                        .exceptionally(timeout -> false)
                        .join());
        assertEquals(
                ErrorCode.REQUEST_TIMED_OUT,
                failure(TidemarkException.class, impatient.submit(1L)).reason());
        assertEquals(
                ErrorCode.REQUEST_TIMED_OUT,
                failure(TidemarkException.class, impatient.read(() -> 0)).reason());
    }

    @Test
    void shouldRejectCommandsThatNoHostCouldApply() {
        final Codec<Long> oneWay = Codec.of(Counter.LONGS::encode, bytes -> {
            throw new IOException("no constructor");
        });
        try (var host = on(1).start(new Counter(), oneWay, oneWay)) {
            assertThrows(IllegalArgumentException.class, () -> host.submit(1L));
        }
        final var echo = on(1).start(new StateMachine<>() {
            @Override
            public byte[] apply(long offset, long timeMs, byte[] command) {
                return command;
            }

            @Override
            public Snapshot snapshot() {
                return out -> {};
            }

            @Override
            public void restore(InputStream in) {}
        });
        hosts.add(echo);
        assertThrows(IllegalArgumentException.class, () -> echo.submit(new byte[Submissions.COMMAND_BYTES_MAX + 1]));
        final TidemarkException large =
                failure(TidemarkException.class, echo.submit(new byte[Submissions.COMMAND_BYTES_MAX]));
        assertEquals(ErrorCode.BATCH_TOO_LARGE, large.reason());
        assertFalse(large.outcomeUnknown());
        assertArrayEquals(new byte[0], echo.submit(new byte[0]).join());
    }

    @Test
    void shouldStopOnUnsafeOrDeletedTopics() {
        client.admin()
                .createTopic(NewTopic.builder(name + ".commands")
                        .partitions(2)
                        .replicationFactor(1)
                        .durability(NewTopic.Durability.REPLICATED)
                        .setting("unclean.leader.election.enable", "true")
                        .build());
        final String message = failure(
                        HostStoppedException.class, start(new Counter(), on(1)).submit(1L))
                .getMessage();
        for (String problem : List.of("partitions=2", "policy=delete", "unclean", "=replicated", "replicas=1")) {
            assertTrue(message.contains(problem), message);
        }
        client.admin().deleteTopic(name + ".commands");
        final var host = start(new Counter(), on(1));
        host.submit(1L).join();
        host.snapshot().join();
        client.admin().deleteTopic(name + ".commands");
        failure(HostStoppedException.class, host.stopped());
        // The snapshot belongs to the deleted log.
        failure(HostStoppedException.class, start(new Counter(), on(2)).ready());
    }

    // Brokers describe the topics in this way for a moment after a rebuild of the metadata.
    @Test
    @Tag("slow")
    void shouldWaitUntilItsTopicsAreFsyncedAgain() {
        start(new Counter(), on(1)).ready().join();
        final var admin = cluster.broker(2).client().admin();
        final String topic = name + ".snapshots";
        admin.alterTopic(topic, Map.of("durability", "replicated"));
        TestDeadline.await(
                "the change",
                () -> admin.describeTopic(topic).partitions().get(0).durability() == NewTopic.Durability.REPLICATED);

        final var host = start(new Counter(), on(2));

        TestDeadline.await("the reason", () -> host.status().reason().contains("not fsynced yet"));
        admin.alterTopic(topic, Map.of("durability", "fsynced"));
        host.ready().join();
    }

    // The topics of an earlier release have no recovery quorum.
    @Test
    void shouldRecoverWithAMajorityUnlessATopicSaysOtherwise() {
        final String quorum = "recovery.quorum";
        final var admin = client.admin();
        start(new Counter(), on(1)).ready().join();
        assertEquals(
                "majority", admin.describeTopic(name + ".snapshots").settings().get(quorum));
        admin.alterTopic(name + ".commands", Map.of(quorum, ""));
        admin.alterTopic(name + ".snapshots", Map.of(quorum, "all"));
        final var second = cluster.broker(2).client().admin();
        await(
                "the change",
                () -> "all"
                        .equals(second.describeTopic(name + ".snapshots")
                                .settings()
                                .get(quorum)));

        start(new Counter(), on(2)).ready().join();

        await(
                "the quorum",
                () -> "majority"
                        .equals(second.describeTopic(name + ".commands")
                                .settings()
                                .get(quorum)));
        assertEquals("all", second.describeTopic(name + ".snapshots").settings().get(quorum));
    }

    @Test
    void shouldCloseInAnyState() {
        final var waiting = start(new Counter(), on(1).replicas(4));
        final CompletableFuture<Long> unsent = waiting.submit(1L);
        waiting.close();
        assertFalse(failure(ClientClosedException.class, unsent).outcomeUnknown());
        failure(ClientClosedException.class, waiting.ready());
        failure(ClientClosedException.class, waiting.read(() -> 0));
        failure(ClientClosedException.class, waiting.snapshot());
        assertThrows(ClientClosedException.class, waiting::newRequestId);

        // Closes with its claim in flight, and must not leave a lease behind.
        final var brief = start(new Counter(), on(1).leaderTimeout(Duration.ofDays(1)));
        brief.ready().thenRun(brief::close).thenCompose(none -> brief.stopped()).join();

        final var inCallback = start(new Counter(), on(1));
        await("a leader", inCallback::isLeader);
        inCallback.submit(1L).thenRun(inCallback::close).join();
        inCallback.stopped().join();

        final Client own = cluster.broker(2).client();
        final var orphan = start(new Counter(), Replicated.builder(name, own));
        assertEquals(2, orphan.submit(1L).join());
        own.close();
        orphan.stopped().join();
        failure(ClientClosedException.class, orphan.submit(1L));
    }
}
