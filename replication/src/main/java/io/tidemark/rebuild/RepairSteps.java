package io.tidemark.rebuild;

import static io.tidemark.metadata.MetadataKeys.CLUSTER_ID;
import static io.tidemark.metadata.MetadataKeys.CONTROLLER_EPOCH;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.Version;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.InventoryJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.move.MoveFailure;
import io.tidemark.move.Store;
import io.tidemark.move.StoreContents;
import io.tidemark.move.StoreCopy;
import io.tidemark.move.StoreFence;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The requests of one round of a repair (R38). Any broker and the command may send them, and each can be repeated.
 * Every write checks the version of the marker, so it fails once the round or its writer has been replaced.
 *
 * @param marker the entry of the cluster id, whose value names the round
 */
public record RepairSteps(Store store, Entry marker) {
    private static final int PART_BYTES = 128 * 1024;

    /** Yields the current round, if the store is being repaired. */
    public static CompletableFuture<Optional<RepairSteps>> current(Store store) {
        return store.get(CLUSTER_ID)
                .thenApply(id -> StoreMarker.of(id)
                        .filter(StoreMarker::isRepair)
                        .map(marker -> new RepairSteps(store, id.orElseThrow())));
    }

    /**
     * Fences the store, and starts a round in which all earlier reports are void. Then ends all registrations, so that
     * brokers without evidence of their own find the marker.
     *
     * @param found the cluster id as the caller has read it
     */
    public static CompletableFuture<?> begin(Store store, Optional<Entry> found, StoreMarker next) {
        StoreContents id = StoreContents.empty(store.name()).with(CLUSTER_ID, found);
        return store.get(CONTROLLER_EPOCH)
                .thenApply(epoch -> id.with(CONTROLLER_EPOCH, epoch))
                .thenCompose(read -> store.commit(
                        StoreFence.mark(read, read, next, CLUSTER_ID).build()))
                .thenCompose(fenced -> store.list(MetadataKeys.BROKER_IDS)
                        .thenCombine(
                                store.get(MetadataKeys.CONTROLLER),
                                (brokers, controller) -> Stream.concat(brokers.stream(), controller.stream()))
                        .thenCompose(
                                ephemeral -> delete(store, fenced.versions().get(0), ephemeral)));
    }

    /** A key that has changed or expired meanwhile is skipped. */
    private static CompletableFuture<?> delete(Store store, Version clusterId, Stream<Entry> entries) {
        return CompletableFuture.allOf(entries.map(entry -> store.tryCommit(
                        Txn.builder().check(CLUSTER_ID, clusterId).delete(entry.key(), entry.version())))
                .toArray(CompletableFuture<?>[]::new));
    }

    public String clusterId() {
        return StoreMarker.clusterIdOf(marker);
    }

    /** Stores a compressed inventory, and then the report that makes it count. */
    public CompletableFuture<?> publish(int broker, byte[] inventory) {
        int parts = (inventory.length + PART_BYTES - 1) / PART_BYTES;
        CompletableFuture<?> written = completedFuture(true);
        for (int i = 0; i < parts; i++) {
            Key key = partKey(broker, i);
            byte[] part =
                    Arrays.copyOfRange(inventory, i * PART_BYTES, Math.min((i + 1) * PART_BYTES, inventory.length));
            written = written.thenCompose(done -> put(key, part));
        }
        byte[] report = (parts + " " + marker.valueText()).getBytes(UTF_8);
        return written.thenCompose(done -> put(MetadataKeys.REPORTS.child(Integer.toString(broker)), report));
    }

    private static Key partKey(int broker, int part) {
        return MetadataKeys.INVENTORIES.child(broker + "-" + part);
    }

    private CompletableFuture<?> put(Key key, byte[] value) {
        return store.get(key)
                .thenCompose(found -> store.commit(
                        Store.put(Txn.builder().check(CLUSTER_ID, marker.version()), key, value, found.orElse(null))
                                .build()));
    }

    /** Yields the brokers that have reported in this round, with the number of parts of each inventory. */
    public CompletableFuture<Map<Integer, Integer>> reports() {
        return store.list(MetadataKeys.REPORTS)
                .thenApply(found -> found.stream()
                        .filter(report -> report.valueText().endsWith(marker.valueText()))
                        .collect(Collectors.toMap(
                                report -> Integer.valueOf(report.key().name()),
                                report -> Integer.valueOf(report.valueText().split(" ", 2)[0]))));
    }

    /** Runs the planner on the result of {@link #reports}. */
    public CompletableFuture<Plan> plan(
            Map<Integer, Integer> reports, Set<Integer> lostBrokers, Set<UUID> deletedTopics, long nowMs) {
        return store.readAll().thenApply(found -> {
            if (!Objects.equals(marker, found.entries().get(CLUSTER_ID)) || reports.isEmpty()) {
                throw new MoveFailure("no broker has reported yet, or the repair has advanced meanwhile: store=" + store
                        + ", clusterId=" + clusterId()
                        + "; start the brokers, and run the command again if they stay fenced");
            }
            List<Inventory> inventories = new ArrayList<>();
            new TreeMap<>(reports).forEach((broker, parts) -> inventories.add(inventory(found, broker, parts)));
            return RebuildPlanner.plan(inventories, found.values(), lostBrokers, deletedTopics, nowMs);
        });
    }

    private static Inventory inventory(StoreContents found, int broker, int parts) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int i = 0; i < parts; i++) {
            found.find(partKey(broker, i)).ifPresent(part -> bytes.writeBytes(part.value()));
        }
        return InventoryJson.decompress(partKey(broker, 0).path(), bytes.toByteArray());
    }

    /** Stops any other writer, writes the plan and removes the fence. */
    public CompletableFuture<?> commit(Plan plan, Consumer<String> progress) {
        return store.commit(Txn.builder()
                        .update(CLUSTER_ID, marker.value(), marker.version())
                        .build())
                .thenCompose(taken -> store.readAll()
                        .thenCompose(found -> write(plan, taken.versions().get(0), found, progress)));
    }

    /** The reports stay until the fence is gone, so that another writer can finish. */
    private CompletableFuture<?> write(Plan plan, Version taken, StoreContents found, Consumer<String> progress) {
        List<Entry> reports = found.entries().values().stream()
                .filter(entry -> MetadataKeys.REPORTS.isAncestorOf(entry.key())
                        || MetadataKeys.INVENTORIES.isAncestorOf(entry.key()))
                .toList();
        Map<Key, byte[]> wanted = new TreeMap<>(plan.values());
        reports.forEach(entry -> wanted.put(entry.key(), entry.value()));
        byte[] epoch = Objects.requireNonNull(wanted.get(CONTROLLER_EPOCH));
        Version fenced = found.find(CONTROLLER_EPOCH).map(Entry::version).orElse(null);
        Txn.Builder open = StoreFence.unmark(Txn.builder(), clusterId(), taken, epoch, fenced);
        return new StoreCopy(store, taken, found.entries(), progress)
                .write(wanted)
                .thenCompose(written -> store.commit(open.build()))
                .thenCompose(opened -> delete(store, opened.versions().get(0), reports.stream()));
    }
}
