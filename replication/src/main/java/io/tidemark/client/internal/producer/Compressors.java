package io.tidemark.client.internal.producer;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.SafeDeque;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Compression;
import io.tidemark.log.thread.Runner;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Compresses the batches of a client's producers in place, one at a time, away from the client thread. Producers take
 * turns, so that the backlog of one does not delay another. The producers' buffers bound the jobs. Thread-safe.
 */
final class Compressors {
    /** One batch up to this size per cycle is compressed on the client thread, which is faster than a handover. */
    private static final int INLINE_BYTES_MAX = 2048;

    /** About two seconds. A batch that is too large for the heap must not hold up the others for longer. */
    private static final int ATTEMPTS_MAX = 100;

    private final Executor executor;
    private final Runnable onDone;
    private final Map<Compression, Codec> codecs = new EnumMap<>(Compression.class);
    /** The sources that have jobs. */
    private final ArrayDeque<Source> turns = new SafeDeque<>();

    private boolean isDraining;
    private @Nullable Job running;
    /** Client thread only. */
    private boolean mayRunInline = true;

    /** The working memory of a codec, for the client thread and for the executor. */
    private record Codec(BatchBuilder inline, BatchBuilder background) {}

    /** {@code onDone} runs on the executor after each job. */
    Compressors(Executor executor, Runnable onDone) {
        this.executor = executor;
        this.onDone = onDone;
    }

    /**
     * Returns a queue for jobs with this codec, or null for {@link Compression#NONE}.
     *
     * @throws io.tidemark.log.MissingCodecException if the codec's library is missing
     */
    @Nullable
    Source source(Compression compression) {
        if (compression == Compression.NONE) {
            return null;
        }
        // Not this object's monitor: loading a library must not block the client thread.
        synchronized (codecs) {
            return new Source(codecs.computeIfAbsent(compression, key -> new Codec(holderOf(key), holderOf(key))));
        }
    }

    private static BatchBuilder holderOf(Compression compression) {
        return new BatchBuilder(ProducerBatch.HEADER_BYTES).compression(compression);
    }

    /** Client thread only. */
    void onCycle() {
        mayRunInline = true;
    }

    /** Returns false if there is no memory or thread for the job. */
    private synchronized boolean enqueue(Job job) {
        try {
            if (!isDraining) {
                executor.execute(this::drain);
                isDraining = true;
            }
            if (job.source.jobs.isEmpty()) {
                turns.addLast(job.source);
            }
            job.source.jobs.addLast(job);
        } catch (RuntimeException e) {
            job.failure = e;
            job.isDone = true;
        } catch (OutOfMemoryError e) {
            return false;
        }
        return true;
    }

    /** Can be repeated. */
    private void drain() {
        for (Job job = next(); job != null; job = next()) {
            for (int i = 1; !job.run(job.source.codec.background) && i < ATTEMPTS_MAX; i++) {
                Runner.pause();
            }
            finish(job);
            onDone.run();
        }
    }

    private synchronized @Nullable Job next() {
        while (running == null && !turns.isEmpty()) {
            final Source source = turns.removeFirst();
            running = source.jobs.pollFirst();
            if (!source.jobs.isEmpty()) {
                turns.addLast(source);
            }
        }
        isDraining = running != null;
        return running;
    }

    private void finish(Job job) {
        final Runnable release;
        synchronized (this) {
            running = null;
            job.isDone = true;
            release = job.release;
        }
        if (release != null) {
            release.run();
        }
    }

    /** One producer's jobs, which run in order. */
    final class Source {
        private final Codec codec;
        private final ArrayDeque<Job> jobs = new SafeDeque<>();

        private Source(Codec codec) {
            this.codec = codec;
        }

        /** Builds a batch without producer fields. It belongs to the job until that is done. Client thread only. */
        Job submit(BatchBuilder batch) {
            final Job job = new Job(this, batch);
            if (mayRunInline && batch.length() <= INLINE_BYTES_MAX) {
                mayRunInline = false;
                job.isDone = job.run(codec.inline);
            }
            if (!job.isDone && !enqueue(job)) {
                job.run(codec.inline);
                job.isDone = true;
            }
            return job;
        }
    }

    /** The compression of one batch. */
    final class Job {
        private final Source source;
        private final BatchBuilder batch;
        private @Nullable Throwable failure;
        private @Nullable Runnable release;
        private volatile boolean isDone;

        private Job(Source source, BatchBuilder batch) {
            this.source = source;
            this.batch = batch;
        }

        /** Returns false if it ran out of memory, which leaves the batch unchanged. */
        private boolean run(BatchBuilder codec) {
            try {
                batch.compressionOf(codec).build(-1, (short) -1, -1);
                failure = null;
                return true;
            } catch (Throwable e) {
                failure = e;
                return !Runner.isOutOfMemory(e);
            }
        }

        boolean isDone() {
            return isDone;
        }

        /** Returns the failure for the records of a job that is done, or null if it succeeded. */
        @Nullable
        TidemarkException failure(String topic, int partition) {
            return failure == null
                    ? null
                    : new TidemarkException(
                            ErrorCode.INTERNAL,
                            "not stored, the batch cannot be compressed: topic=" + topic + ", partition=" + partition
                                    + ", sizeBytes=" + batch.length() + ", cause=" + failure,
                            failure);
        }

        /** Drops the job. {@code releaseMemory} runs at once, or on the executor if that is reading the batch. */
        void cancel(Runnable releaseMemory) {
            synchronized (Compressors.this) {
                if (running == this) {
                    release = releaseMemory;
                    return;
                }
                if (!isDone && source.jobs.remove(this) && source.jobs.isEmpty()) {
                    turns.remove(source);
                }
            }
            releaseMemory.run();
        }
    }
}
