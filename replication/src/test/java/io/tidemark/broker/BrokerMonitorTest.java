package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertSame;

import io.tidemark.partition.PartitionId;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Event orders that are hard to produce with a real broker. */
class BrokerMonitorTest {
    private static final PartitionId FIRST = new PartitionId(new UUID(1, 1), 0);
    private static final PartitionId SECOND = new PartitionId(new UUID(1, 1), 1);

    private final BrokerMonitor monitor =
            new BrokerMonitor(SingleBroker.config(Path.of("unused")).build());
    private final RecordingListener listener = new RecordingListener();

    @AfterEach
    void close() {
        monitor.closed("closed");
        Cluster.await(
                "the listener threads end",
                () -> Leftovers.threads().stream().noneMatch(name -> name.contains("listener")));
    }

    @Test
    void shouldSkipToThePresentWhenAListenerFallsBehind() {
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        RecordingListener slow = new RecordingListener() {
            @Override
            void add(String event) {
                super.add(event);
                release.join();
            }
        };
        monitor.registered(1);
        monitor.started();
        monitor.leading(FIRST, "t", 0);
        monitor.leading(SECOND, "t", 0);
        monitor.addListener(slow);
        slow.expect("RUNNING");
        for (int epoch = 1; epoch <= 10_000; epoch++) {
            monitor.leading(FIRST, "t", epoch);
        }
        release.complete(true);
        slow.awaitCount(5);
        monitor.notLeading(SECOND);
        slow.expect("RUNNING", "+t-0@0", "+t-1@0", "-t-0@0", "+t-0@10000", "-t-1@0");
    }

    @Test
    void shouldShowLeadershipOnlyWhileRunningAndKeepTheFirstCause() {
        Error first = new OutOfMemoryError("first");
        monitor.addListener(listener);
        monitor.addListener(listener);
        monitor.registered(1);
        monitor.leading(FIRST, "t", 0);
        monitor.started();
        monitor.leading(FIRST, "t", 0);
        monitor.fenced(1, "stalled");
        monitor.leading(FIRST, "t", 1);
        monitor.registered(2);
        monitor.fenced(1, "reported late");
        monitor.failed("first", first);
        monitor.failed("second", null);
        monitor.registered(3);
        monitor.leading(FIRST, "t", 2);
        monitor.closed("closed");
        listener.expect("STARTING", "RUNNING", "+t-0@0", "-t-0@0", "FENCED", "RUNNING", "FAILED", "CLOSED");
        assertSame(first, monitor.state().cause().orElseThrow());
    }

    @Test
    void shouldShowAFailureThatItsThreadCouldOnlyRecord() {
        Error error = new OutOfMemoryError("full");
        monitor.registered(1);
        monitor.started();
        monitor.leading(FIRST, "t", 0);
        monitor.addListener(listener);

        monitor.firstFailure().record("the lane has failed", error);

        assertSame(error, monitor.state().cause().orElseThrow());
        listener.expect("RUNNING", "+t-0@0", "-t-0@0", "FAILED");
    }

    @Test
    void shouldDeliverNothingAfterRemovalAndOnlyClosedAfterTheClose() {
        monitor.addListener(listener);
        listener.expect("STARTING");
        monitor.removeListener(listener);
        monitor.registered(1);
        monitor.started();
        monitor.closed("closed");
        monitor.addListener(listener);
        listener.expect("STARTING", "CLOSED");
    }
}
