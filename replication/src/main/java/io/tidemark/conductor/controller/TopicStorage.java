package io.tidemark.conductor.controller;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.controller.TopicChange;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Leadership;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.TooLargeException;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Stores topics with their new partitions, and cleans up after failed attempts. A large topic needs several
 * transactions, so the topic key is written in the last one, which makes everything visible at once. Every transaction
 * checks the controller epoch.
 *
 * <p>Each round reads its keys and writes only the differences, so an unknown outcome is simply retried: a delayed
 * attempt and its retry conflict with each other. After a failover the next controller removes orphaned states, and the
 * next addition overwrites those beyond the partition count. The states of a new topic are under a new id, so they are
 * read only once a round has had to be repeated.
 */
final class TopicStorage {
    /** A back end allows 100 operations, and the topic key and epoch check need two. */
    static final int PARTITIONS_PER_TXN = 96;

    /** The controller term; all work stops when it ends. */
    interface Term {
        boolean isOver();

        void superseded(String reason);

        void attemptFailed(Throwable cause);

        /** Runs an action after a backoff. */
        void later(Runnable action);

        /** Reports a failed attempt and schedules the next, unless the term is over. */
        default void retry(Throwable failure, Runnable again) {
            if (!isOver()) {
                attemptFailed(failure);
                later(again);
            }
        }
    }

    /** Receives the result of a change. */
    interface Outcome {
        /** Reports success, with the stored states in partition order. */
        void stored(List<VersionedState> partitions);

        /** Reports failure. The reason is empty if the topic changed concurrently. A new topic leaves no keys. */
        void notStored(Optional<String> reason);
    }

    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final Leadership leadership;
    private final Term term;

    TopicStorage(Coordination coordination, CoordinationCalls calls, Leadership leadership, Term term) {
        this.coordination = coordination;
        this.calls = calls;
        this.leadership = leadership;
        this.term = term;
    }

    /** Stores a change and reports the outcome, unless the term ends first. */
    void store(TopicChange change, Outcome outcome) {
        new Job(change, outcome).round();
    }

    /** Removes orphaned keys, even if a leader that is unaware of the deletion keeps updating them. */
    void remove(List<Entry> entries) {
        for (int from = 0; from < entries.size(); from += PARTITIONS_PER_TXN) {
            removeSome(entries.subList(from, Math.min(entries.size(), from + PARTITIONS_PER_TXN)));
        }
    }

    private void removeSome(List<Entry> entries) {
        Txn.Builder txn = Txn.builder();
        entries.forEach(entry -> txn.delete(entry.key(), entry.version()));
        calls.then(
                coordination.commit(leadership.guard(txn).build()),
                result -> {
                    if (!term.isOver() && result instanceof TxnResult.Conflict conflict) {
                        if (conflict.opIndex() >= entries.size()) {
                            term.superseded("the removal of partition states was fenced by a later controller epoch");
                        } else {
                            List<Entry> others = new ArrayList<>(entries);
                            Entry changed = others.remove(conflict.opIndex());
                            if (!others.isEmpty()) {
                                removeSome(others);
                            }
                            removeNewest(changed.key());
                        }
                    }
                },
                failure -> term.retry(failure, () -> removeSome(entries)));
    }

    private void removeNewest(Key key) {
        calls.then(
                read(key),
                entry -> {
                    if (!term.isOver()) {
                        entry.ifPresent(changed -> removeSome(List.of(changed)));
                    }
                },
                failure -> term.retry(failure, () -> removeNewest(key)));
    }

    private CompletableFuture<Optional<Entry>> read(Key key) {
        return coordination.get(key, ReadMode.LINEARIZABLE).toCompletableFuture();
    }

    private record Found(Optional<Entry> topic, List<Optional<Entry>> partitions) {}

    private final class Job {
        private final TopicChange change;
        private final TopicState topic;
        private final Outcome outcome;
        private final List<VersionedState> stored = new ArrayList<>();
        /** Number of partitions that earlier transactions have stored. */
        private int done;

        /** Whether the store may have states of this change beyond those that are done. */
        private boolean mayHaveStates;

        private Job(TopicChange change, Outcome outcome) {
            this.change = change;
            this.topic = change.topic();
            this.outcome = outcome;
            this.mayHaveStates = !change.isNew();
        }

        private int count() {
            return Math.min(PARTITIONS_PER_TXN, change.partitions().size() - done);
        }

        private boolean isLast() {
            return done + count() == change.partitions().size();
        }

        private Key key(int index) {
            PartitionId id = new PartitionId(topic.topicId(), change.firstPartition() + index);
            return MetadataKeys.partitionState(topic.name(), id);
        }

        /** Reads the keys of the next transaction, then writes what is missing. */
        private void round() {
            CompletableFuture<Optional<Entry>> topicRead = read(MetadataKeys.topic(topic.name()));
            List<CompletableFuture<Optional<Entry>>> reads = new ArrayList<>();
            for (int i = 0; i < count(); i++) {
                reads.add(mayHaveStates ? read(key(done + i)) : CompletableFuture.completedFuture(Optional.empty()));
            }
            List<CompletableFuture<?>> all = new ArrayList<>(reads);
            all.add(topicRead);
            calls.then(
                    CompletableFuture.allOf(all.toArray(new CompletableFuture<?>[0])),
                    read -> {
                        if (!term.isOver()) {
                            act(new Found(
                                    topicRead.join(),
                                    reads.stream().map(CompletableFuture::join).toList()));
                        }
                    },
                    this::again);
        }

        private void again(Throwable failure) {
            term.retry(failure, this::repeat);
        }

        private void repeat() {
            mayHaveStates = true;
            round();
        }

        private void act(Found found) {
            TopicState present;
            try {
                present = found.topic
                        .filter(entry -> !MetadataJson.isNoTopic(entry.value()))
                        .map(entry -> MetadataJson.decodeTopic(entry.key().path(), entry.value()))
                        .orElse(null);
                if (topic.equals(present)) {
                    if (mayHaveStates) {
                        committed(found);
                    } else {
                        repeat();
                    }
                    return;
                }
            } catch (MetadataFormatException broken) {
                outcome.notStored(Optional.of(String.valueOf(broken.getMessage())));
                return;
            }
            if (isBasis(present)) {
                write(found);
            } else {
                abandon(found, Optional.empty());
            }
        }

        /** The last transaction has committed. Uses the stored states, which leaders may have changed since. */
        private void committed(Found found) {
            for (int i = 0; i < count(); i++) {
                if (found.partitions.get(i).isEmpty()) {
                    outcome.notStored(Optional.of("a partition state is missing: key=" + key(done + i)
                            + "; it was deleted externally; delete the topic and create it again"));
                    return;
                }
            }
            found.partitions.forEach(entry -> entry.ifPresent(this::keep));
            finish();
        }

        /** Returns whether the change is based on the stored topic. */
        private boolean isBasis(@Nullable TopicState present) {
            if (change.isNew()) {
                return present == null;
            }
            return present != null
                    && present.topicId().equals(topic.topicId())
                    && present.revision() == change.basisRevision();
        }

        private void keep(Entry entry) {
            stored.add(new VersionedState(
                    MetadataJson.decodePartition(entry.key().path(), entry.value()),
                    StoredPartition.stateVersion(entry.version())));
        }

        private void write(Found found) {
            Txn.Builder txn = Txn.builder();
            List<Integer> written = new ArrayList<>();
            for (int i = 0; i < count(); i++) {
                byte[] value = MetadataJson.encode(change.partitions().get(done + i));
                Optional<Entry> present = found.partitions.get(i);
                if (present.isEmpty()) {
                    txn.create(key(done + i), value);
                    written.add(i);
                } else if (!Arrays.equals(present.get().value(), value)) {
                    txn.update(key(done + i), value, present.get().version());
                    written.add(i);
                }
            }
            if (isLast()) {
                Key key = MetadataKeys.topic(topic.name());
                byte[] value = MetadataJson.encode(topic);
                found.topic.ifPresentOrElse(
                        entry -> txn.update(key, value, entry.version()), () -> txn.create(key, value));
            } else if (written.isEmpty()) {
                found.partitions.forEach(entry -> entry.ifPresent(this::keep));
                next();
                return;
            }
            int guard = written.size() + (isLast() ? 1 : 0);
            try {
                calls.then(
                        coordination.commit(leadership.guard(txn).build()),
                        result -> replied(found, written, guard, result),
                        failure -> {
                            if (failure instanceof TooLargeException && !term.isOver()) {
                                // The servers have lower limits than the client, so a retry would fail too.
                                abandon(found, Optional.of(String.valueOf(failure.getMessage())));
                            } else {
                                again(failure);
                            }
                        });
            } catch (CoordinationException tooLarge) {
                abandon(found, Optional.of(String.valueOf(tooLarge.getMessage())));
            }
        }

        private void replied(Found found, List<Integer> written, int guard, TxnResult result) {
            if (term.isOver()) {
                return;
            }
            if (result instanceof TxnResult.Conflict conflict) {
                if (conflict.opIndex() >= guard) {
                    term.superseded("storing a topic was fenced by a later controller epoch: topic=" + topic.name());
                } else {
                    term.later(this::repeat);
                }
                return;
            }
            List<Version> versions = ((TxnResult.Committed) result).versions();
            for (int i = 0; i < count(); i++) {
                int place = written.indexOf(i);
                if (place < 0) {
                    found.partitions.get(i).ifPresent(this::keep);
                } else {
                    stored.add(new VersionedState(
                            change.partitions().get(done + i), StoredPartition.stateVersion(versions.get(place))));
                }
            }
            if (isLast()) {
                finish();
            } else {
                next();
            }
        }

        private void next() {
            done += count();
            round();
        }

        private void finish() {
            outcome.stored(stored);
        }

        /** Fails the change, and removes the states already stored for a new topic. */
        private void abandon(Found found, Optional<String> reason) {
            boolean isNothingStored = done == 0 && found.partitions.stream().allMatch(Optional::isEmpty);
            if (!change.isNew() || isNothingStored) {
                outcome.notStored(reason);
            } else {
                removeStored(done + count(), reason);
            }
        }

        private void removeStored(int count, Optional<String> reason) {
            List<CompletableFuture<Optional<Entry>>> reads = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                reads.add(read(key(i)));
            }
            calls.then(
                    CompletableFuture.allOf(reads.toArray(new CompletableFuture<?>[0])),
                    read -> {
                        if (!term.isOver()) {
                            remove(reads.stream()
                                    .map(CompletableFuture::join)
                                    .flatMap(Optional::stream)
                                    .toList());
                            outcome.notStored(reason);
                        }
                    },
                    failure -> term.retry(failure, () -> removeStored(count, reason)));
        }
    }
}
