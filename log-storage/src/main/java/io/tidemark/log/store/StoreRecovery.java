package io.tidemark.log.store;

import io.tidemark.log.RecoveryListener;
import io.tidemark.log.RecoveryReport;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.internal.Denials;
import io.tidemark.log.io.internal.LoggerNames;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Recovers several logs of a store at once, and reports each. Used once, by the thread that waits for it. */
public final class StoreRecovery {
    /** What the recovery of one log has found. */
    public record Outcome(RecoveryReport report, long endOffset) {}

    private final Function<TopicPartition, Optional<UUID>> topicIds;
    private final BiFunction<TopicPartition, UUID, Outcome> recovery;
    private final RecoveryListener listener;
    private final int total;
    private int done;
    private int failed;

    public StoreRecovery(
            Function<TopicPartition, Optional<UUID>> topicIds,
            BiFunction<TopicPartition, UUID, Outcome> recovery,
            RecoveryListener listener,
            int total) {
        this.topicIds = topicIds;
        this.recovery = recovery;
        this.listener = listener;
        this.total = total;
    }

    public int run(List<TopicPartition> partitions, Executor executor) {
        ParallelTasks.run(partitions, executor, partition -> {
            try {
                recover(partition);
            } catch (final RuntimeException | Error e) {
                // The caller's executor might drop it in a future that is never read.
                System.getLogger(LoggerNames.STORE)
                        .log(System.Logger.Level.ERROR, "recovery listener threw: log=" + partition, e);
            }
        });
        synchronized (this) {
            return failed;
        }
    }

    private void recover(TopicPartition partition) {
        final Outcome outcome;
        try {
            final UUID topicId = topicIds.apply(partition)
                    .orElseThrow(() -> new StorageException("log directory has no topic id: log=" + partition
                            + "; its partition.metadata is missing, corrupt or of a later version:"
                            + " restore it; a standalone log gets a new one when it is opened"));
            outcome = recovery.apply(partition, topicId);
        } catch (final StorageException e) {
            reportFailed(partition, e);
            return;
        } catch (final RuntimeException | Error e) {
            reportFailed(
                    partition,
                    new StorageException(
                            "log cannot be recovered: log=" + partition + ", cause=" + e + "; " + Denials.adviceFor(e),
                            e));
            return;
        }
        synchronized (this) {
            listener.recovered(partition, outcome.report(), outcome.endOffset(), ++done, total);
        }
    }

    private synchronized void reportFailed(TopicPartition partition, StorageException cause) {
        failed++;
        listener.failed(partition, cause, ++done, total);
    }
}
