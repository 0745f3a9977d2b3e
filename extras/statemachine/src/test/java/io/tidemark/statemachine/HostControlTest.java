package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.await;
import static io.tidemark.statemachine.Cluster.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.metrics.Metric;
import io.tidemark.statemachine.MachineStatus.State;
import io.tidemark.statemachine.core.Records;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Local reads, the status, the time, and giving up the leadership. */
class HostControlTest extends OneBroker {
    @Test
    void shouldReadLocallyWithoutABrokerAndWaitForAnOffset() {
        final var writer = start(new Counter());
        try (Client remote = Client.connect(broker.address())) {
            final Counter counter = new Counter();
            final var reader = start(counter, Replicated.builder("sum", remote).replicas(1));
            writer.submit(3L).join();
            assertEquals(
                    3, reader.readAtLeast(writer.appliedOffset(), counter::sum).join());
            final var never = reader.readAtLeast(Long.MAX_VALUE, counter::sum);

            writer.close();
            broker.close();

            assertEquals(3, reader.readLocal(counter::sum).join());
            assertEquals(1, reader.status().pendingReads());
            reader.close();
            failure(ClientClosedException.class, never);
        }
    }

    @Test
    void shouldApplyCommandsDuringAFloodOfLocalReads() {
        final Counter counter = new Counter();
        final var host = start(counter);
        final var flood = CompletableFuture.runAsync(() -> {
            while (host.readLocal(counter::sum).join() < 20) {
                Thread.onSpinWait();
            }
        });
        IntStream.range(0, 20).forEach(i -> host.submit(1L).join());
        flood.join();
        assertEquals(20, counter.applied.get());
    }

    @Test
    void shouldSurviveSubmitsThatOverflowTheStack() throws InterruptedException {
        final var host = start(new Counter());
        final List<CompletableFuture<Long>> calls = new ArrayList<>(1000);
        calls.add(host.submit(1L));
        calls.get(0).join();
        final Thread deep = new Thread(null, () -> submitAtEachDepth(host, calls), "deep", 256 << 10);
        deep.start();
        deep.join();

        calls.forEach(CompletableFuture::join);
        assertTrue(host.submit(0L).join() >= calls.size());
    }

    @SuppressWarnings("InfiniteRecursion")
    private static void submitAtEachDepth(Replicated<Long, Long> host, List<CompletableFuture<Long>> calls) {
        try {
            submitAtEachDepth(host, calls);
        } catch (StackOverflowError deepest) {
            // The submits begin here.
        }
        if (calls.size() < 500) {
            calls.add(host.submit(1L));
        }
    }

    @Test
    @Tag("slow")
    void shouldReportItsStateAndLag() {
        final var waiting = start(new Counter(), builder().replicas(2));
        await("the reason", () -> waiting.status().reason().contains("too few brokers"));
        assertEquals(State.STARTING, waiting.status().state());
        waiting.close();
        assertEquals(State.CLOSED, waiting.status().state());

        final var host = start(new Counter());
        final long snapshot = host.snapshot().join();
        await("the snapshot", () -> host.isLeader() && host.status().snapshots().lastOffset() == snapshot);
        var unused = host.readLocal(release::join);
        await("a lag", () -> host.status().lag() > 0);

        final Map<String, Long> metrics =
                host.metrics().stream().collect(Collectors.toMap(Metric::name, Metric::value));
        assertEquals(1, metrics.get("machine.ready"));
        assertEquals(snapshot, metrics.get("machine.snapshot.offset"));
        assertTrue(metrics.get("machine.lag") > 0 && metrics.get("machine.term") >= 0);
    }

    @Test
    void shouldHandOverAfterTheDutiesHaveStopped() throws InterruptedException {
        final BlockingQueue<Term<Long, Long>> terms = new LinkedBlockingQueue<>();
        final List<String> events = new CopyOnWriteArrayList<>();
        class Leader extends Counter {
            @Override
            public void onLeadership(Term<Long, Long> term) {
                events.add("begin");
                terms.add(term);
            }

            @Override
            public void onLeadershipLost() {
                events.add("end");
            }
        }
        final Duration day = Duration.ofDays(1);
        final var declining = start(new Leader(), builder().leaderTimeout(day).mayLead(false));
        declining.submit(1L).join();
        final var first = start(new Leader(), builder().leaderTimeout(day));
        final Term<Long, Long> resigned = terms.take();
        assertTrue(first.isLeader());

        declining.mayLead(true);
        resigned.resign();
        assertFalse(resigned.isActive());
        terms.take();
        assertTrue(declining.isLeader());

        final var last = start(new Leader(), builder().leaderTimeout(day));
        declining.mayLead(false);
        terms.take();
        assertTrue(last.isLeader());
        assertEquals(List.of("begin", "end", "begin", "end", "begin"), events);
    }

    @Test
    void shouldAdvanceTheTimeAfterACommandFromTheFuture() throws IOException {
        final var host = start(new Counter() {
            @Override
            public Long apply(long offset, long timeMs, Long command) {
                return timeMs;
            }
        });
        host.ready().join();
        final long future = System.currentTimeMillis() + Duration.ofDays(365).toMillis();
        final byte[] command = Records.command(2, 0, 0, 0, Records.NO_TERM, Counter.LONGS.encode(1L));
        try (Producer producer = client.producer()) {
            producer.send(new ProducerRecord(COMMANDS, command).withTimestamp(future))
                    .join();
        }

        await("the time to advance", () -> host.submit(1L).join() > future + 100);
    }
}
