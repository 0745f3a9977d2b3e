package io.tidemark.conductor.controller;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Leadership;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.Tombstone;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Deletes topics from the coordination store. The first transaction is the commit point: it frees the name and writes
 * the tombstone. Partition states are then removed in batches; after a failover the next controller removes the rest as
 * orphans. Every transaction checks the controller epoch and follows a read, so an unknown outcome is simply retried.
 *
 * <p>An expired tombstone is removed together with the key of its name, unless another topic uses it.
 */
final class TopicRemoval {
    /** A broker that is offline for longer quarantines the topic's logs instead of deleting them. */
    static final long TOMBSTONE_KEPT_MS = TimeUnit.DAYS.toMillis(7);

    static final long EXPIRY_INTERVAL_NS = TimeUnit.HOURS.toNanos(1);

    /** An expiry pass also follows so many deletions, which keeps the number of tombstones near its limit. */
    private static final int DELETIONS_PER_EXPIRY = 256;

    private record Stored(Entry entry, Tombstone tombstone) {}

    /** Receives the result. A failed deletion has changed nothing. */
    interface Outcome {
        void deleted();

        void notDeleted(String reason);
    }

    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final Leadership leadership;
    private final TopicStorage.Term term;
    private int deletions;

    TopicRemoval(Coordination coordination, CoordinationCalls calls, Leadership leadership, TopicStorage.Term term) {
        this.coordination = coordination;
        this.calls = calls;
        this.leadership = leadership;
        this.term = term;
    }

    /** Deletes a topic and reports the outcome once it is certain, unless the term ends first. */
    void delete(TopicState topic, long nowMs, Outcome outcome) {
        Key topicKey = MetadataKeys.topic(topic.name());
        Key tombstoneKey = MetadataKeys.tombstone(topic.topicId());
        Runnable again = () -> delete(topic, nowMs, outcome);
        readAll(
                List.of(topicKey, tombstoneKey),
                found -> {
                    Optional<Entry> own;
                    try {
                        own = found.get(0).filter(entry -> isOf(topic, entry));
                    } catch (MetadataFormatException broken) {
                        outcome.notDeleted(String.valueOf(broken.getMessage()));
                        return;
                    }
                    boolean isMarked = found.get(1).isPresent();
                    if (isMarked && own.isEmpty()) {
                        outcome.deleted();
                        removePartitions(topic, 0);
                        if (++deletions % DELETIONS_PER_EXPIRY == 0) {
                            expireTombstones(nowMs);
                        }
                        return;
                    }
                    Txn.Builder txn = Txn.builder();
                    // The key stays. If it were deleted, a delayed write of the topic's creation could succeed, and
                    // bring the topic back.
                    own.ifPresent(entry ->
                            txn.update(topicKey, MetadataJson.encodeNoTopic(topic.topicId()), entry.version()));
                    if (!isMarked) {
                        txn.create(
                                tombstoneKey, MetadataJson.encode(new Tombstone(topic.topicId(), topic.name(), nowMs)));
                    }
                    int guard = (own.isPresent() ? 1 : 0) + (isMarked ? 0 : 1);
                    // The next round reads the outcome.
                    commit(txn, guard, again, again);
                },
                again);
    }

    /** Passes on those of the missing topics that have a tombstone, unless the term ends first. */
    void findDeleted(List<UUID> missing, Consumer<List<UUID>> then) {
        if (missing.isEmpty()) {
            then.accept(missing);
            return;
        }
        readAll(
                missing.stream().map(MetadataKeys::tombstone).toList(),
                found -> {
                    List<UUID> deleted = new ArrayList<>();
                    for (int i = 0; i < missing.size(); i++) {
                        if (found.get(i).isPresent()) {
                            deleted.add(missing.get(i));
                        }
                    }
                    then.accept(deleted);
                },
                () -> findDeleted(missing, then));
    }

    private static boolean isOf(TopicState topic, Entry entry) {
        return !MetadataJson.isNoTopic(entry.value())
                && MetadataJson.decodeTopic(entry.key().path(), entry.value())
                        .topicId()
                        .equals(topic.topicId());
    }

    /** Also checks beyond the last partition, where an abandoned addition may have left states. */
    private void removePartitions(TopicState topic, int first) {
        List<Key> keys = new ArrayList<>();
        for (int i = 0; i < TopicStorage.PARTITIONS_PER_TXN; i++) {
            keys.add(MetadataKeys.partitionState(topic.name(), new PartitionId(topic.topicId(), first + i)));
        }
        Runnable again = () -> removePartitions(topic, first);
        Runnable proceed = () -> {
            if (first + keys.size() < topic.partitions()) {
                removePartitions(topic, first + keys.size());
            }
        };
        readAll(
                keys,
                found -> {
                    List<Entry> present =
                            found.stream().flatMap(Optional::stream).toList();
                    if (!present.isEmpty()) {
                        Txn.Builder txn = Txn.builder();
                        present.forEach(entry -> txn.delete(entry.key(), entry.version()));
                        // A leader that is unaware of the deletion may cause a conflict; the next round retries.
                        commit(txn, present.size(), proceed, again);
                    } else {
                        proceed.run();
                    }
                },
                again);
    }

    void expireTombstones(long nowMs) {
        calls.then(
                coordination.list(MetadataKeys.TOMBSTONES, ReadMode.LINEARIZABLE),
                listing -> {
                    List<Stored> oldestFirst = decode(listing.entries());
                    int excess = oldestFirst.size() - Tombstone.KEPT_MAX;
                    for (int i = 0; i < oldestFirst.size() && !term.isOver(); i++) {
                        Stored stored = oldestFirst.get(i);
                        if (i < excess || nowMs - stored.tombstone.deletedAtMs() > TOMBSTONE_KEPT_MS) {
                            expire(stored.entry, stored.tombstone);
                        }
                    }
                },
                term::attemptFailed);
    }

    private List<Stored> decode(List<Entry> entries) {
        List<Stored> all = new ArrayList<>();
        for (Entry entry : entries) {
            try {
                all.add(new Stored(
                        entry, MetadataJson.decodeTombstone(entry.key().path(), entry.value())));
            } catch (MetadataFormatException unreadable) {
                // Keep it: the key alone marks the topic as deleted.
                term.attemptFailed(unreadable);
            }
        }
        all.sort(Comparator.comparingLong(stored -> stored.tombstone.deletedAtMs()));
        return all;
    }

    private void expire(Entry entry, Tombstone tombstone) {
        Key nameKey = MetadataKeys.topic(tombstone.name());
        readAll(
                List.of(nameKey),
                found -> {
                    Txn.Builder txn = Txn.builder().delete(entry.key(), entry.version());
                    Optional<Entry> free = found.get(0).filter(name -> MetadataJson.isNoTopic(name.value()));
                    free.ifPresent(name -> txn.delete(nameKey, name.version()));
                    // The next expiry pass retries after a conflict or failure.
                    commit(txn, free.isPresent() ? 2 : 1, () -> {}, () -> {});
                },
                () -> {});
    }

    private void readAll(List<Key> keys, Consumer<List<Optional<Entry>>> then, Runnable again) {
        List<CompletableFuture<Optional<Entry>>> reads = keys.stream()
                .map(key -> coordination.get(key, ReadMode.LINEARIZABLE).toCompletableFuture())
                .toList();
        calls.then(
                CompletableFuture.allOf(reads.toArray(new CompletableFuture<?>[0])),
                read -> {
                    if (!term.isOver()) {
                        then.accept(reads.stream().map(CompletableFuture::join).toList());
                    }
                },
                failure -> term.retry(failure, again));
    }

    private void commit(Txn.Builder txn, int guard, Runnable committed, Runnable again) {
        calls.then(
                coordination.commit(leadership.guard(txn).build()),
                result -> {
                    if (term.isOver()) {
                        return;
                    }
                    if (!(result instanceof TxnResult.Conflict conflict)) {
                        committed.run();
                    } else if (conflict.opIndex() >= guard) {
                        term.superseded("the deletion of a topic was fenced by a later controller epoch");
                    } else {
                        term.later(again);
                    }
                },
                failure -> term.retry(failure, again));
    }
}
