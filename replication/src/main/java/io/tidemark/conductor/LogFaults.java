package io.tidemark.conductor;

import io.tidemark.conductor.RoleDriver.Fault;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Stores the fault of one log in its partition state, by marking this broker's entry as {@link Replica#LOST} (R7e). The
 * broker's registration does not change, so its other partitions are not affected. A mark only ever takes a replica out
 * of an election, so it is safe at any time, also without a registration.
 */
final class LogFaults implements MaintenanceAgent.FaultReporter {
    private final int brokerId;
    private final PartitionStore store;

    LogFaults(int brokerId, PartitionStore store) {
        this.brokerId = brokerId;
        this.store = store;
    }

    /**
     * Returns whether the replica must be marked, by the table of R7e. A log that can still turn out complete keeps its
     * entry unless that stands in the way of another replica. Suppose that the only member cannot open its log because
     * of a wrong file permission. With a mark, the partition would stay offline after the fix, until an operator forced
     * an unclean election although nothing is lost.
     */
    boolean mustMark(Fault fault, StoredPartition partition) {
        PartitionState state = partition.state();
        boolean hasOtherMember = Stream.concat(state.isr().stream(), state.elr().stream())
                .anyMatch(member -> member.broker() != brokerId && !member.isLost());
        return switch (fault) {
            case LOST -> true;
            case REJECTED ->
                hasOtherMember
                        || (partition.topic().config().isUncleanElectionAllowed()
                                && state.assignment().size() > 1);
            case UNFLUSHED -> state.repair().isHeld() || (reliesOnUnflushed(state) && hasOtherMember);
            case UNAVAILABLE -> false;
        };
    }

    /**
     * Returns whether a replica's unflushed records may count. A member of an FSYNCED partition has acknowledged only
     * what it had flushed (R7f), but the repair that holds a partition has compared whole logs.
     */
    static boolean reliesOnUnflushed(PartitionState state) {
        return state.durability() != Durability.FSYNCED || state.repair().isHeld();
    }

    /** Runs before the broker registers, because the controller could otherwise elect one of these logs. */
    @Override
    public CompletionStage<List<TopicPartition>> report(Map<TopicPartition, Fault> faults, long nextIncarnation) {
        Report report = new Report(faults.size(), nextIncarnation);
        // Continues on the conductor's thread.
        store.calls().then(CompletableFuture.completedStage(faults), all -> all.forEach(report::begin), report::fail);
        return report.result;
    }

    private final class Report {
        private final CompletableFuture<List<TopicPartition>> result = new CompletableFuture<>();
        private final List<TopicPartition> reported = new ArrayList<>();
        private final long nextIncarnation;
        private int remaining;

        private Report(int logs, long nextIncarnation) {
            this.remaining = logs;
            this.nextIncarnation = nextIncarnation;
        }

        /** Looks the topic up by name, because a missing directory has no topic id. */
        private void begin(TopicPartition log, Fault fault) {
            store.get(
                    MetadataKeys.topic(log.topic()),
                    found -> {
                        if (found.isEmpty()
                                || MetadataJson.isNoTopic(found.get().value())) {
                            done(log, fault);
                            return;
                        }
                        TopicState topic = MetadataJson.decodeTopic(
                                found.get().key().path(), found.get().value());
                        store.read(
                                topic,
                                new PartitionId(topic.topicId(), log.partition()),
                                stored -> stored.filter(partition -> isAffected(partition, fault))
                                        .ifPresentOrElse(
                                                partition -> mark(log, fault, partition), () -> done(log, fault)),
                                this::fail);
                    },
                    this::fail);
        }

        /**
         * A replica without an entry needs no new epoch, because the incarnation that has fetched cannot join the ISR
         * any more. An entry of the next incarnation comes from a rebuild, which has seen the log as it is now.
         */
        private boolean isAffected(StoredPartition partition, Fault fault) {
            long entry = partition.state().entryOf(brokerId);
            boolean isReliedOn =
                    entry > Replica.LOST || partition.state().repair().isHeld();
            // Only the process in which a write has failed knows where the log ended, and can find it complete.
            boolean mayLack =
                    fault == Fault.UNFLUSHED ? reliesOnUnflushed(partition.state()) : mustMark(fault, partition);
            return isReliedOn && entry < nextIncarnation && mayLack;
        }

        private void mark(TopicPartition log, Fault fault, StoredPartition partition) {
            store.write(
                    partition,
                    partition.state().withLostReplica(brokerId),
                    written -> {
                        if (written.isPresent()) {
                            done(log, fault);
                        } else {
                            begin(log, fault);
                        }
                    },
                    this::fail);
        }

        private void done(TopicPartition log, Fault fault) {
            if (fault != Fault.REJECTED) {
                reported.add(log);
            }
            countDown();
        }

        /** An unreadable state cannot be marked, and must not keep the broker from starting. */
        private void fail(Throwable cause) {
            if (cause instanceof MetadataFormatException) {
                countDown();
            } else {
                result.completeExceptionally(cause);
            }
        }

        private void countDown() {
            if (--remaining == 0) {
                result.complete(List.copyOf(reported));
            }
        }
    }
}
