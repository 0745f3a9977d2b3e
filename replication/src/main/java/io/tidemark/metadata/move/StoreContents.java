package io.tidemark.metadata.move;

import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.OutdatedRegistrations;
import io.tidemark.metadata.StoreKeys;
import io.tidemark.metadata.StoreMarker;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** The Tidemark keys read from the named store, with their versions, including ephemeral keys and any fence. */
public record StoreContents(String store, SortedMap<Key, Entry> entries) {
    public static StoreContents empty(String store) {
        return new StoreContents(store, new TreeMap<>());
    }

    public static boolean covers(Key key) {
        return StoreKeys.ROOTS.stream().anyMatch(root -> root.equals(key) || root.isAncestorOf(key));
    }

    public Optional<Entry> find(Key key) {
        return Optional.ofNullable(entries.get(key));
    }

    public Optional<StoreMarker> marker() {
        return StoreMarker.of(find(MetadataKeys.CLUSTER_ID));
    }

    /** The real cluster id, also of a fenced store. */
    public Optional<String> clusterId() {
        return find(MetadataKeys.CLUSTER_ID).map(StoreMarker::clusterIdOf);
    }

    /** Whether nothing would be overwritten. A rejected broker of an earlier version leaves an unused cluster id. */
    public boolean isEmpty() {
        return entries.keySet().stream().allMatch(MetadataKeys.CLUSTER_ID::equals);
    }

    /** Returns the real cluster id, or throws what {@code failure} makes of the message. */
    public String requireClusterId(Function<String, RuntimeException> failure) {
        return clusterId()
                .orElseThrow(() -> failure.apply("the store holds no cluster: store=" + store + ", missing="
                        + MetadataKeys.CLUSTER_ID + "; check the URI and its path"));
    }

    /** Returns the cluster's metadata as it would be without a fence. */
    public Map<Key, byte[]> values() {
        Map<Key, byte[]> values = new TreeMap<>();
        for (Entry entry : entries.values()) {
            if (StoreCopy.isCopied(entry)) {
                values.put(entry.key(), entry.value());
            }
        }
        find(MetadataKeys.CONTROLLER_EPOCH)
                .flatMap(StoreMarker::epochOf)
                .ifPresent(epoch -> values.put(MetadataKeys.CONTROLLER_EPOCH, epoch));
        return values;
    }

    public void requireStoppedBrokers(Function<String, RuntimeException> failure) {
        List<Key> live = entries.values().stream()
                .filter(entry -> entry.ownerSessionId().isPresent())
                .map(Entry::key)
                .toList();
        if (!live.isEmpty()) {
            throw failure.apply("brokers are still running: store=" + store + ", registrations=" + live
                    + "; stop all brokers, and after a crash or a restore wait until their sessions expire");
        }
    }

    /** A live move or repair needs the brokers to take part, and an outdated one may not know how (R12b). */
    public void requireNoOutdatedBroker() {
        List<Integer> outdated = OutdatedRegistrations.among(entries.values());
        if (!outdated.isEmpty()) {
            throw new MoveFailure(OutdatedRegistrations.problem(outdated));
        }
    }

    /** Returns whether a move may overwrite the store: it is empty, or is a fenced copy of the same cluster. */
    public boolean isTargetFor(String cluster) {
        return clusterId().equals(Optional.of(cluster)) ? marker().isPresent() : isEmpty();
    }

    /** Explains why the store cannot be a target. */
    public String notEmpty(String remedy) {
        return "the target is not empty: store=" + store + ", clusterId="
                + clusterId().orElse("none") + ", keys=" + entries.size() + "; nothing was changed; " + remedy;
    }

    /** Explains why a store with a marker cannot be used. */
    public String fenced() {
        return "cannot use store=" + store + ": " + marker().orElseThrow().problem();
    }

    /** Returns a copy with the result of a later read of one key. */
    public StoreContents with(Key key, Optional<Entry> read) {
        SortedMap<Key, Entry> changed = new TreeMap<>(entries);
        read.ifPresentOrElse(entry -> changed.put(key, entry), () -> changed.remove(key));
        return new StoreContents(store, changed);
    }

    /** Adds a write that succeeds only if the key is still as it was read. */
    public Txn.Builder put(Txn.Builder txn, Key key, byte[] value) {
        return Store.put(txn, key, value, entries.get(key));
    }
}
