package io.tidemark.metadata.move;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Limits;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnOp;
import io.tidemark.coordination.Version;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreKeys;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Gives a marked store the wanted keys. Only differences are written, so a rerun continues an interrupted run.
 *
 * <p>Whether a transaction fits cannot be known in advance. The servers may have lower limits than the defaults, and
 * the number of etcd conditions depends on the neighbouring keys. A rejected transaction is therefore halved.
 */
public final class StoreCopy {
    /** A batch ends at this size, which leaves room for a last value of the maximum size. */
    private static final int BATCH_BYTES = 128 * 1024;

    private static final int KEYS_PER_REPORT = 1000;

    private final Store store;
    private final Version marker;
    private final Consumer<String> progress;
    private Map<Key, Entry> found;

    /** One operation of each transaction checks the marker. */
    private int batchKeys = Limits.PORTABLE.maxTxnOps() - 1;

    /** Every write requires that the marker is unchanged. {@code found} was read after it was written. */
    public StoreCopy(Store store, Version marker, Map<Key, Entry> found, Consumer<String> progress) {
        this.store = store;
        this.marker = marker;
        this.found = new TreeMap<>(found);
        this.progress = progress;
    }

    /** Returns whether an entry is part of the cluster's metadata, and does not belong to its store or a session. */
    static boolean isCopied(Entry entry) {
        return entry.ownerSessionId().isEmpty() && !StoreKeys.NOT_COPIED.contains(entry.key());
    }

    /** Returns the copied keys whose value is missing, unwanted or different. */
    static Stream<Key> differences(Map<Key, byte[]> wanted, Map<Key, Entry> found) {
        return Stream.concat(
                wanted.keySet().stream()
                        .filter(key -> !StoreKeys.NOT_COPIED.contains(key))
                        .filter(key -> !found.containsKey(key)
                                || !Arrays.equals(
                                        wanted.get(key), found.get(key).value())),
                found.values().stream()
                        .filter(entry -> isCopied(entry) && !wanted.containsKey(entry.key()))
                        .map(Entry::key));
    }

    /** May be called again with other keys, and then does not read the store. */
    public CompletableFuture<?> write(Map<Key, byte[]> wanted) {
        List<Key> keys = differences(wanted, found).toList();
        List<Key> obsolete =
                keys.stream().filter(key -> !wanted.containsKey(key)).toList();
        List<Key> changed = keys.stream().filter(wanted::containsKey).toList();
        return apply("deleted", obsolete, 0, wanted)
                .thenCompose(isDone -> isDone ? apply("wrote", changed, 0, wanted) : completedFuture(false))
                .thenCompose(isDone -> isDone
                        ? completedFuture(true)
                        : store.readAll().thenCompose(again -> {
                            found = again.entries();
                            return write(wanted).thenApply(done -> true);
                        }));
    }

    /** Yields false if the batch size was reduced. The failed batch may have been applied, so read the store again. */
    private CompletableFuture<Boolean> apply(String verb, List<Key> keys, int first, Map<Key, byte[]> wanted) {
        if (first == keys.size()) {
            return completedFuture(true);
        }
        Txn txn = batch(keys.subList(first, keys.size()), wanted);
        int next = first + txn.ops().size() - 1;
        return store.commit(txn)
                .handle((committed, failure) -> {
                    if (failure != null) {
                        reduceBatch(txn, failure);
                        return false;
                    }
                    remember(txn, committed.versions());
                    if (next == keys.size() || next / KEYS_PER_REPORT > first / KEYS_PER_REPORT) {
                        progress.accept(verb + " " + next + " of " + keys.size() + " keys");
                    }
                    return true;
                })
                .thenCompose(isWritten -> isWritten ? apply(verb, keys, next, wanted) : completedFuture(false));
    }

    private Txn batch(List<Key> keys, Map<Key, byte[]> wanted) {
        Txn.Builder txn = Txn.builder().check(MetadataKeys.CLUSTER_ID, marker);
        int bytes = 0;
        for (int i = 0; i < keys.size() && i < batchKeys && bytes < BATCH_BYTES; i++) {
            Key key = keys.get(i);
            byte[] value = wanted.get(key);
            bytes += key.sizeBytes();
            if (value == null) {
                txn.delete(key, Objects.requireNonNull(found.get(key)).version());
            } else {
                Store.put(txn, key, value, found.get(key));
                bytes += value.length;
            }
        }
        return txn.build();
    }

    private void remember(Txn txn, List<Version> versions) {
        for (int i = 1; i < versions.size(); i++) {
            TxnOp op = txn.ops().get(i);
            if (op.kind() == TxnOp.Kind.DELETE) {
                found.remove(op.key());
            } else {
                found.put(op.key(), new Entry(op.key(), op.value(), versions.get(i), OptionalLong.empty()));
            }
        }
    }

    private void reduceBatch(Txn txn, Throwable failure) {
        Throwable failed = MoveFailure.unwrap(failure);
        Throwable cause = failed.getCause();
        // For a large request ZooKeeper closes the connection, and the etcd client may run out of attempts.
        boolean mayBeTooLarge = cause instanceof CoordinationException
                && !(cause instanceof ConnectionLostException || cause instanceof AccessDeniedException);
        if (!mayBeTooLarge) {
            throw new MoveFailure(String.valueOf(failed.getMessage()), cause);
        }
        int keys = txn.ops().size() - 1;
        if (keys == 1) {
            throw new MoveFailure(
                    failed.getMessage() + "; if it fails again, check the store's free space and its size limit"
                            + " (jute.maxbuffer or max-request-bytes): key="
                            + txn.ops().get(1).key()
                            + ", valueBytes=" + txn.ops().get(1).valueSizeBytes(),
                    cause);
        }
        batchKeys = keys / 2;
        progress.accept("a transaction of " + keys + " keys failed; continuing with " + batchKeys + " at a time");
    }
}
