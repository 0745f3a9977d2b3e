package io.tidemark.statemachine;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.thread.Runner;
import io.tidemark.statemachine.core.Records;
import io.tidemark.statemachine.core.SnapshotTask;
import io.tidemark.wire.ErrorCode;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Requests this host's snapshots, one at a time, writes each on a new thread, and then trims both topics. */
final class SnapshotWriter {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotWriter.class);
    private static final int CHUNK_BYTES = 128 << 10;
    private static final int BUFFER_BYTES = 4 << 20;

    private final HostContext host;

    // Guarded by the monitor.
    private @Nullable Attempt next;
    private @Nullable Attempt current;
    private @Nullable Thread thread;
    private @Nullable TidemarkException rejection;
    private long chunkDeadlineNs;
    private boolean hasWarned;

    /** The deadline is for the request to appear in the log. */
    private record Attempt(long id, long deadlineNs, CompletableFuture<Long> future) {}

    SnapshotWriter(HostContext host) {
        this.host = host;
    }

    /** Returns the offset of a snapshot that starts after this call. */
    CompletableFuture<Long> request() {
        final CompletableFuture<Long> future;
        synchronized (this) {
            if (rejection != null) {
                return CompletableFuture.failedFuture(rejection);
            }
            if (next == null) {
                next = new Attempt(host.newId(), host.deadlineNs(), host.newFuture());
            }
            future = next.future.copy();
        }
        sendNext();
        return future;
    }

    synchronized boolean isIdle() {
        return current == null && next == null;
    }

    void sendNext() {
        final long id;
        synchronized (this) {
            if (current != null || next == null || !host.ready) {
                return;
            }
            id = next.id;
            current = new Attempt(id, host.deadlineNs(), next.future);
            next = null;
        }
        host.tryAppend(Records.snapshotRequest(host.id, id));
    }

    void expire(long nowNs) {
        final Attempt overdue;
        final TidemarkException timeout;
        synchronized (this) {
            warnIfStalled(nowNs);
            overdue = current == null ? next : current;
            if (thread != null && !thread.isAlive()) {
                // Its cleanup kept failing. The request times out.
                thread = null;
            }
            if (overdue == null || thread != null || nowNs - overdue.deadlineNs < 0) {
                return;
            }
            timeout = new TidemarkException(
                    ErrorCode.REQUEST_TIMED_OUT, "the snapshot request timed out: " + host.describe(), null);
            next = current == null ? null : next;
            current = null;
        }
        Persistently.fail(overdue.future, timeout);
    }

    private void warnIfStalled(long nowNs) {
        if (thread != null && !hasWarned && nowNs - chunkDeadlineNs >= 0) {
            hasWarned = true;
            LOG.warn(
                    "state machine {} has written nothing of its snapshot for {} ms; the log grows until snapshot() and"
                            + " Snapshot.writeTo return; take a thread dump: thread={}",
                    host.settings.name(),
                    host.settings.timeout().toMillis(),
                    thread.getName());
        }
    }

    private synchronized void onProgress() {
        chunkDeadlineNs = host.deadlineNs();
    }

    /** Called by the apply thread at the request's offset. */
    void onRequest(long id, Supplier<SnapshotTask> capture) {
        final CompletableFuture<SnapshotTask> captured = new CompletableFuture<>();
        synchronized (this) {
            if (thread != null || rejection != null || (current != null && current.id != id)) {
                return;
            }
            // A request that has timed out is still served, or an overloaded host would never write a snapshot.
            final Attempt attempt = current == null ? new Attempt(id, 0, host.newFuture()) : current;
            current = attempt;
            hasWarned = false;
            onProgress();
            final Runner runner = host.settings.runner("snapshot");
            thread = runner.newThread(
                    () -> {
                        runner.step();
                        write(captured.join());
                    },
                    () -> finish(attempt, captured, runner.failure()));
            thread.start();
        }
        try {
            captured.complete(capture.get());
        } catch (Throwable e) {
            Persistently.fail(captured, e);
        }
    }

    /** Can be repeated. */
    private void finish(Attempt attempt, CompletableFuture<SnapshotTask> captured, @Nullable Throwable thrown) {
        final Throwable failure =
                thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
        final boolean closed;
        synchronized (this) {
            closed = rejection != null;
            if (Thread.currentThread().equals(thread)) {
                current = null;
                thread = null;
            }
        }
        if (failure == null) {
            attempt.future.complete(captured.join().offset());
        } else {
            if (!closed) {
                LOG.error(
                        "state machine {} could not write a snapshot; the log grows until one succeeds",
                        host.settings.name(),
                        failure);
            }
            attempt.future.completeExceptionally(closed ? Objects.requireNonNull(rejection()) : failure);
        }
    }

    private void write(SnapshotTask task) {
        try {
            store(task);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    private void store(SnapshotTask task) throws IOException {
        final Settings settings = host.settings;
        final AtomicReference<@Nullable TidemarkException> sendFailure = new AtomicReference<>();
        try (task) {
            send(task, sendFailure);
        }
        final SnapshotTask.Trim trim;
        synchronized (task) {
            trim = task.trim();
        }
        if (trim == null) {
            throw new IOException("a record of the snapshot was not stored", sendFailure.get());
        }
        host.producer
                .send(settings.commands().topic(), 0, null, task.doneRecord())
                .join();
        LOG.info("state machine {} wrote a snapshot: offset={}", settings.name(), task.offset());
        if (trim.commands() > 0) {
            try {
                host.client.admin().deleteRecords(settings.commands().topic(), 0, trim.commands());
                host.client.admin().deleteRecords(settings.snapshots().topic(), 0, trim.snapshots());
            } catch (TidemarkException e) {
                LOG.warn(
                        "state machine {} trims its topics after the next snapshot: {}", settings.name(), e.toString());
            }
        }
    }

    private void send(SnapshotTask task, AtomicReference<@Nullable TidemarkException> sendFailure) throws IOException {
        final String topic = host.settings.snapshots().topic();
        final Producer producer = host.client.producer(
                ProducerConfig.builder().bufferBytes(BUFFER_BYTES).build());
        try {
            task.write(CHUNK_BYTES, record -> {
                final TidemarkException earlier = sendFailure.get() == null ? rejection() : sendFailure.get();
                if (earlier != null) {
                    throw earlier;
                }
                onProgress();
                producer.send(topic, 0, null, record, (position, failure) -> {
                    if (position == null) {
                        sendFailure.compareAndSet(null, failure);
                    } else {
                        synchronized (task) {
                            task.onAcknowledged(position.offset());
                        }
                    }
                });
            });
            producer.flush();
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    private synchronized @Nullable TidemarkException rejection() {
        return rejection;
    }

    /** Fails the requests, and returns the thread of a snapshot in progress, which stops at its next chunk. */
    @Nullable
    Thread close(TidemarkException reason) {
        final Attempt[] open;
        final Thread writing;
        synchronized (this) {
            rejection = reason;
            open = new Attempt[] {current, next};
            current = null;
            next = null;
            writing = thread;
        }
        for (Attempt attempt : open) {
            if (attempt != null) {
                Persistently.fail(attempt.future, reason);
            }
        }
        return writing;
    }
}
