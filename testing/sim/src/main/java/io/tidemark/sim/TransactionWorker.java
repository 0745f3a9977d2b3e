package io.tidemark.sim;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.IncrementalRebalanceListener;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.ProducerFencedException;
import io.tidemark.client.TidemarkException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Copies the records of the topic under load in transactions that include its group's offsets. It aborts some, and ends
 * after a failure from which it cannot continue.
 */
final class TransactionWorker extends TransactionClient {
    static final String GROUP = "copiers";

    private static final long POLL_NS = 50_000_000L;
    private static final int KEYS = 30;

    private final SplittableRandom random;
    private final Consumer consumer;

    TransactionWorker(TransactionWorkload workload, String id, SplittableRandom random) {
        super(workload, id, Duration.ofSeconds(6));
        this.random = random;
        consumer = client.consumer(ConsumerConfig.builder()
                .groupId(GROUP)
                .enableAutoCommit(false)
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .autoOffsetReset(OffsetReset.EARLIEST)
                .maxPollRecords(20)
                .sessionTimeout(Duration.ofSeconds(3))
                .maxPollInterval(Duration.ofSeconds(6))
                .build());
        if (random.nextInt(4) == 0) {
            consumer.subscribe(SimClient.TOPIC);
        } else {
            consumer.subscribe(List.of(SimClient.TOPIC), new IncrementalRebalanceListener() {});
        }
        run(POLL_NS, this::poll);
    }

    /** Returns the key of the copy of a record. */
    static int keyOf(int partition, long offset) {
        return Math.toIntExact(offset * 100 + partition);
    }

    private void poll() {
        try {
            List<ConsumedRecord> records = knowsTopics() ? consumer.poll(Duration.ZERO) : List.of();
            if (!records.isEmpty()) {
                List<Integer> keys = records.stream()
                        .map(record -> keyOf(record.partition(), record.offset()))
                        .toList();
                GroupPositions positions = consumer.groupPositions();
                then(begin(), () -> copy(keys, positions), failure -> abortAndRewind());
                return;
            }
        } catch (TidemarkException failure) {
            workload.reached("transactional worker failed to poll");
        }
        run(POLL_NS, this::poll);
    }

    private void copy(List<Integer> keys, GroupPositions positions) {
        try {
            for (int key : keys) {
                send(TransactionWorkload.output(random.nextInt(TransactionWorkload.PARTITIONS)), key);
            }
            send(TransactionWorkload.TABLE, random.nextInt(KEYS));
        } catch (TidemarkException failure) {
            abortAndRewind();
            return;
        }
        Runnable end = random.nextInt(6) == 0 ? this::abortAndRewind : this::commitUntilKnown;
        then(sendOffsets(positions), end, failure -> abortAndRewind());
    }

    private void commitUntilKnown() {
        then(
                commit(),
                () -> {
                    workload.reached("transaction committed");
                    poll();
                },
                failure -> {
                    if (failure instanceof TidemarkException known
                            && known.outcomeUnknown()
                            && !(known instanceof ProducerFencedException)
                            && random.nextBoolean()) {
                        workload.reached("commit of a transaction repeated");
                        commitUntilKnown();
                    } else {
                        abortAndRewind();
                    }
                });
    }

    private void abortAndRewind() {
        then(
                abort(),
                () -> {
                    workload.reached("transaction aborted");
                    consumer.seekToCommitted();
                    poll();
                },
                failure -> {
                    workload.reached("abort failed");
                    kill();
                });
    }

    private void then(
            CompletableFuture<Boolean> step, Runnable next, java.util.function.Consumer<Throwable> onFailure) {
        var unused = step.whenComplete((done, failure) -> run(1 + random.nextLong(POLL_NS), () -> {
            if (failure == null) {
                next.run();
            } else {
                onFailure.accept(
                        failure instanceof CompletionException ? Objects.requireNonNull(failure.getCause()) : failure);
            }
        }));
    }
}
