package io.tidemark.client.internal.producer;

import io.tidemark.client.Acks;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.agent.BrokerConnection;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.Compression;
import io.tidemark.log.thread.Headroom;
import io.tidemark.transport.local.AwaitedReply;
import io.tidemark.transport.local.ClientEnd;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Saves two wake-ups of the client's thread for the only incomplete record of an embedded producer. The thread that
 * sends the record hands it to the lane, and a thread that waits for its future takes the reply. Thread-safe.
 *
 * <p>Both run the ordinary steps of the {@link Sender} while the client's thread is parked, so order, sequences and
 * retries are the same. They leave everything else to that thread: callbacks, dependent stages, errors and sockets.
 */
final class LoneSends {
    /** After this time, a wake-up more does not matter. It also limits how late a waiter notices a cancellation. */
    private static final long WAIT_MAX_NS = 10_000_000L;

    private final ClientAgent agent;
    private final NanoClock clock;
    private final Sender sender;
    private final boolean isEnabled;
    // Created here, because linking a lambda needs much stack.
    private final Predicate<PartitionQueue> send = this::send;
    private final Predicate<Flight> takeReply = this::takeReply;
    private final Predicate<Flight> finish = this::finish;

    /** The lone record, if it has a future. Cleared when the sender completes it. */
    private volatile @Nullable Flight current;

    private static final class Flight {
        private final SendFuture future;
        private final PartitionQueue queue;
        private final ClientEnd connection;
        private final long correlationId;
        /** Only this thread waits for the reply. */
        private final Thread thread = Thread.currentThread();

        private volatile boolean isAwaited;
        private @Nullable AwaitedReply reply;
        private long offset;

        Flight(SendFuture future, PartitionQueue queue, ClientEnd connection, long correlationId) {
            this.future = future;
            this.queue = queue;
            this.connection = connection;
            this.correlationId = correlationId;
        }
    }

    LoneSends(ProducerConfig config, ClientAgent.Context context, Sender sender) {
        this.agent = context.agent();
        this.clock = context.clock();
        this.sender = sender;
        this.isEnabled = config.linger().isZero()
                && config.compression() == Compression.NONE
                && config.acks() != Acks.NONE
                && config.transactionalId() == null
                && Deadlines.durationNs(config.deliveryTimeout()) >= ClientAgent.LENDING_TIMEOUT_MIN_NS;
    }

    ClientAgent agent() {
        return agent;
    }

    /** Sends the new batch of a queue, or wakes the client's thread for it. */
    void onNewBatch(PartitionQueue queue) {
        final boolean isSent = sender.listed.add(queue) && isEnabled && agent.tryRunWhileParked(send, queue);
        if (!isSent && !queue.isWindowFull()) {
            agent.wakeUp();
        }
    }

    private boolean send(PartitionQueue queue) {
        final BrokerConnection leader = sender.sendAlone(queue, clock.nanoTime());
        final ClientEnd connection = leader == null ? null : leader.localEnd();
        if (leader == null || connection == null) {
            return false;
        }
        if (queue.window().getFirst().records.onlyCallback() instanceof SendFuture future) {
            current = new Flight(future, queue, connection, leader.lastCorrelationId());
        }
        return true;
    }

    /**
     * Waits for the reply if this is the caller's lone record, and completes the future unless it needs the client's
     * thread. Leaves an interrupt to the caller.
     *
     * @return what is left of the timeout
     */
    long await(SendFuture future, long timeoutNs) {
        final Flight flight = current;
        if (flight == null || flight.future != future || flight.thread != Thread.currentThread() || timeoutNs <= 0) {
            return agent.yieldUntilDone(future, timeoutNs);
        }
        Headroom.requireStack();
        final AwaitedReply reply = flight.connection.await(flight.correlationId);
        if (reply == null) {
            return agent.yieldUntilDone(future, timeoutNs);
        }
        flight.reply = reply;
        flight.isAwaited = true;
        final long startNs = clock.nanoTime();
        boolean isFinished = false;
        boolean hasArrived = true;
        try {
            park(future, reply, startNs, Math.min(WAIT_MAX_NS, timeoutNs));
            flight.isAwaited = false;
            hasArrived = reply.end();
            isFinished = hasArrived && complete(flight);
        } finally {
            if (hasArrived && !isFinished) {
                reply.end();
                agent.wakeUp();
            }
        }
        return timeoutNs - (clock.nanoTime() - startNs);
    }

    @SuppressWarnings("ThreadPriorityCheck") // Only latency depends on the scheduler.
    private void park(SendFuture future, AwaitedReply reply, long startNs, long waitNs) {
        long elapsedNs = 0;
        while (elapsedNs < waitNs
                && !reply.hasArrived()
                && !future.isDone()
                && !Thread.currentThread().isInterrupted()) {
            if (elapsedNs < agent.yieldNs()) {
                Thread.yield();
            } else {
                LockSupport.parkNanos(this, waitNs - elapsedNs);
            }
            elapsedNs = clock.nanoTime() - startNs;
        }
    }

    /**
     * The future completes between the two steps. Within a step, a stage that another thread has just added would hold
     * up the client. After both, a flush could return before the future is done.
     */
    private boolean complete(Flight flight) {
        if (flight.future.getNumberOfDependents() > 0 || !agent.tryRunWhileParked(takeReply, flight)) {
            return false;
        }
        flight.future.succeed(flight.queue.topic(), flight.queue.partition(), flight.offset);
        return agent.tryRunWhileParked(finish, flight);
    }

    private boolean takeReply(Flight flight) {
        if (current != flight || !flight.connection.poll(Objects.requireNonNull(flight.reply))) {
            return false;
        }
        flight.offset = flight.queue.window().getFirst().storedOffset();
        return flight.offset >= 0;
    }

    private boolean finish(Flight flight) {
        return current != flight || sender.finishAlone(flight.queue, clock.nanoTime());
    }

    /** Reports that the sender has completed a future. */
    void onCompleted(SendFuture future) {
        final Flight flight = current;
        if (flight != null && flight.future == future) {
            current = null;
            if (flight.isAwaited) {
                LockSupport.unpark(flight.thread);
            }
        }
    }
}
