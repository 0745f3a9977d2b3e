package io.tidemark.metadata.rebuild;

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
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.move.MoveFailure;
import io.tidemark.metadata.move.Store;
import io.tidemark.metadata.move.StoreContents;
import io.tidemark.metadata.move.StoreCopy;
import io.tidemark.metadata.move.StoreFence;
import io.tidemark.partition.PartitionId;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The requests to the coordination store for one round of a repair (R38), or for an amendment (R41). Any broker and the
 * command may send them, and each can be repeated. The caller decides when to take which step.
 *
 * <table>
 * <caption>States of the store</caption>
 * <tr><th>State</th><th>The key of the cluster id has</th><th>Steps</th></tr>
 * <tr><td>Open</td><td>The plain id</td><td>{@link #begin} fences the store</td></tr>
 * <tr><td>Fenced</td><td>A marker that names the round</td>
 * <td>Each broker calls {@link #publish} and {@link #plan}. One of them opens the store with {@link #commit}, or the
 * command does with {@link #decide}. {@link #begin} starts another round</td></tr>
 * <tr><td>Open after a repair, whose reports remain</td><td>The plain id</td>
 * <td>A late broker calls {@link #publish} and {@link #admit}. The command calls {@link #decide} for the held
 * partitions</td></tr>
 * </table>
 *
 * <p>Every write checks the version of the marker, so it fails once the round or its writer has been replaced.
 * Otherwise a broker that was paused while it wrote its plan could overwrite the states of a cluster that serves again.
 *
 * @param store the coordination store
 * @param marker the entry of the cluster id, whose value names the round. It is the plain id for an amendment
 */
public record RepairSteps(Store store, Entry marker) {
    /** An inventory is stored in parts of this size, because the store limits the size of a value. */
    private static final int PART_BYTES = 128 * 1024;
    /**
     * The most states that an amendment writes together with their topic. A topic's creation writes more at once, but
     * repaired states are larger.
     */
    private static final int STATES_PER_TXN = 64;

    private static final int POLL_MS = 200;
    private static final int POLLS_MAX = 150;

    /** Yields the current round, or the steps of an amendment if the store is open and has been repaired. */
    public static CompletableFuture<Optional<RepairSteps>> current(Store store) {
        return store.get(CLUSTER_ID).thenCombine(store.list(MetadataKeys.REPORTS), (id, reports) -> {
            boolean isRepair = StoreMarker.of(id).map(StoreMarker::isRepair).orElse(!reports.isEmpty());
            return id.filter(found -> isRepair).map(found -> new RepairSteps(store, found));
        });
    }

    public boolean isFenced() {
        return StoreMarker.parse(marker.valueText()).isPresent();
    }

    /**
     * Fences the store, and starts a round in which all earlier reports are void (R38). Then ends all registrations, so
     * that brokers without evidence of their own find the marker. Such a broker would otherwise keep serving and never
     * report, and the repair would take it for absent.
     *
     * @param found the cluster id as the caller has read it. The fence fails if another caller has changed it since
     * @param givenUp the topics to remove. They are stored with the fence, so that no later repair can find them
     */
    public static CompletableFuture<?> begin(Store store, Optional<Entry> found, StoreMarker next, Set<UUID> givenUp) {
        StoreContents id = StoreContents.empty(store.name()).with(CLUSTER_ID, found);
        return store.get(CONTROLLER_EPOCH)
                .thenApply(epoch -> id.with(CONTROLLER_EPOCH, epoch))
                .thenCompose(read -> {
                    Txn.Builder fence = StoreFence.mark(read, read, next, CLUSTER_ID);
                    givenUp.forEach(topic -> fence.create(MetadataKeys.GIVEN_UP.child(topic.toString()), new byte[0]));
                    return store.commit(fence.build());
                })
                .thenCompose(fenced -> store.list(MetadataKeys.BROKER_IDS)
                        .thenCombine(
                                store.get(MetadataKeys.CONTROLLER),
                                (brokers, controller) -> Stream.concat(brokers.stream(), controller.stream()))
                        .thenCompose(
                                ephemeral -> delete(store, fenced.versions().get(0), ephemeral)));
    }

    /**
     * Deletes ephemeral keys, and skips any that has changed or expired meanwhile. Each deletion checks the marker, so
     * that a delayed one cannot end a registration after the repair.
     */
    private static CompletableFuture<?> delete(Store store, Version clusterId, Stream<Entry> entries) {
        return CompletableFuture.allOf(entries.map(entry -> store.tryCommit(
                        Txn.builder().check(CLUSTER_ID, clusterId).delete(entry.key(), entry.version())))
                .toArray(CompletableFuture<?>[]::new));
    }

    public String clusterId() {
        return StoreMarker.clusterIdOf(marker);
    }

    /**
     * Stores a compressed inventory, and then the report that makes it count (R38). In this order, no planner reads an
     * inventory whose parts are incomplete. The report has the number of parts and the value of the marker.
     */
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
                        Store.put(guarded(), key, value, found.orElse(null)).build()));
    }

    private Txn.Builder guarded() {
        return Txn.builder().check(CLUSTER_ID, marker.version());
    }

    /** Yields the brokers that have reported in this round. */
    public CompletableFuture<Set<Integer>> reports() {
        return store.list(MetadataKeys.REPORTS).thenApply(found -> brokersOfRound(found.stream()));
    }

    /**
     * Returns the brokers whose report names this marker (R38). A backup can contain the reports of an earlier repair,
     * and a plan from those would ignore every record since. In an open store, these are the late brokers, because only
     * their reports name the plain cluster id (R41).
     */
    private Set<Integer> brokersOfRound(Stream<Entry> reports) {
        return reports.filter(report -> report.valueText().endsWith(marker.valueText()))
                .map(RepairSteps::brokerOf)
                .collect(Collectors.toSet());
    }

    private static Stream<Entry> reportsIn(StoreContents found) {
        return found.entries().values().stream().filter(entry -> MetadataKeys.REPORTS.isAncestorOf(entry.key()));
    }

    /** Plans without an operator. {@code remembered} has partitions of which no replica has reported. */
    public CompletableFuture<Plan> plan(Map<PartitionId, ReplicaMetadata> remembered, long nowMs) {
        return store.readAll()
                .thenApply(found -> RebuildPlanner.repair(inventories(found), found.values(), remembered, nowMs));
    }

    /**
     * Plans with an operator's decisions, and writes the plan if it is approved. In a fenced store, that ends the
     * repair (R38). In an open one, it decides the held partitions, or begins another repair to give up topics (R41).
     */
    public CompletableFuture<Plan> decide(
            Set<Integer> lostBrokers,
            Set<UUID> deletedTopics,
            long nowMs,
            Predicate<Plan> isApproved,
            Consumer<String> progress) {
        return store.readAll().thenCompose(found -> {
            found.requireNoOutdatedBroker();
            if (isFenced()) {
                Plan plan = RebuildPlanner.plan(inventories(found), found.values(), lostBrokers, deletedTopics, nowMs);
                return isApproved.test(plan) ? commit(plan, progress).thenApply(done -> plan) : completedFuture(plan);
            }
            Amendment amendment = amendment(found, Amendment.OPERATOR, lostBrokers);
            Plan plan = amendment.plan(deletedTopics, nowMs);
            Set<UUID> givenUp = amendment.givenUp();
            if (givenUp.isEmpty()) {
                return isApproved.test(plan) ? amend(found, plan, amendment.diverged()) : completedFuture(plan);
            }
            // Another round could hold the partitions of any broker that is down, although they serve now. Such brokers
            // count as missing, so that the operator must start them or declare them as lost first.
            Set<Integer> down = new StaleMetadata(found.values()).replicas();
            down.removeIf(id -> lostBrokers.contains(id)
                    || found.find(MetadataKeys.brokerId(id)).isPresent());
            if (!isApproved.test(plan.withMissing(down))) {
                return completedFuture(plan);
            }
            progress.accept("the brokers pause for another repair, to give up topicIds=" + givenUp);
            // If the brokers have ended that round, the topics are gone, and only the other decisions remain.
            return giveUp(givenUp, nowMs)
                    .thenCompose(next ->
                            next.decide(lostBrokers, next.isFenced() ? givenUp : Set.of(), nowMs, isApproved, progress))
                    .thenApply(plan::followedBy);
        });
    }

    /**
     * Removes topics in another round, in which the brokers quarantine their logs. An ordinary deletion would destroy
     * the logs (R41). Yields the steps of the open store, or those of the round if the brokers do not end it in 30 s.
     */
    private CompletableFuture<RepairSteps> giveUp(Set<UUID> topics, long nowMs) {
        return begin(store, Optional.of(marker), StoreMarker.ofRepair(clusterId(), nowMs), topics)
                .thenCompose(begun -> awaitOpen(POLLS_MAX))
                .thenCompose(ended -> store.get(CLUSTER_ID))
                .thenApply(id -> new RepairSteps(store, id.orElse(marker)));
    }

    private CompletableFuture<Boolean> awaitOpen(int polls) {
        return store.pause(POLL_MS)
                .thenCompose(paused -> store.get(CLUSTER_ID))
                .thenCompose(id ->
                        polls > 0 && StoreMarker.of(id).isPresent() ? awaitOpen(polls - 1) : completedFuture(true));
    }

    /**
     * Applies the published inventory of a late broker, and then lets that broker register (R41). The last transaction
     * lists the logs that the broker must quarantine, and removes its checkpoint 0. After a crash before that, the
     * broker starts over. If the checkpoint went first, it could register with logs that were never compared.
     */
    public CompletableFuture<Plan> admit(int broker, long nowMs) {
        return store.readAll().thenCompose(found -> {
            Amendment amendment = amendment(found, broker, Set.of());
            Plan plan = amendment.plan(Set.of(), nowMs);
            Set<String> own = Objects.requireNonNullElse(amendment.diverged().remove(broker), Set.of());
            Txn.Builder last = quarantine(found, broker, amendment.incarnation(), own);
            found.find(MetadataKeys.brokerCheckpoint(broker))
                    .ifPresent(mark -> last.delete(mark.key(), mark.version()));
            return amend(found, plan, amendment.diverged())
                    .thenCompose(done -> store.commit(last.build()))
                    .thenApply(done -> plan);
        });
    }

    /** Removes the checkpoint 0 of an absent broker whose directory is new, and so has no logs to compare (R41). */
    public CompletableFuture<?> unmark(Entry checkpoint) {
        return store.commit(
                guarded().delete(checkpoint.key(), checkpoint.version()).build());
    }

    private Amendment amendment(StoreContents found, int broker, Set<Integer> lostBrokers) {
        return new Amendment(inventories(found), brokersOfRound(reportsIn(found)), found.values(), broker, lostBrokers);
    }

    /**
     * Writes an amendment (R41). The store is not fenced, so each write is conditional on the value that the plan has
     * read, and cannot undo a change by the controller or by another late broker.
     *
     * <p>A broker with a diverged log loses its registration before any partition resumes. It could otherwise join the
     * ISR with that log, because a comparison of epochs (R2) may not find the difference.
     */
    private CompletableFuture<Plan> amend(StoreContents found, Plan plan, Map<Integer, Set<String>> diverged) {
        List<Txn.Builder> writes = new ArrayList<>();
        diverged.forEach((broker, logs) -> writes.add(quarantine(found, broker, 0, logs)));
        for (List<Key> keys : transactions(plan.values().keySet())) {
            Txn.Builder txn = guarded();
            keys.forEach(key ->
                    found.put(txn, key, Objects.requireNonNull(plan.values().get(key))));
            writes.add(txn);
        }
        CompletableFuture<?> written = completedFuture(true);
        for (Txn.Builder txn : writes) {
            written = written.thenCompose(done -> store.commit(txn.build()));
        }
        return written.thenApply(done -> plan);
    }

    /**
     * Groups a topic with the states that follow it, as far as they fit, so that an added topic appears whole (R41).
     * Any other key gets a transaction of its own. The order of the keys is kept.
     */
    private static List<List<Key>> transactions(Set<Key> keys) {
        List<List<Key>> groups = new ArrayList<>();
        List<Key> group = new ArrayList<>();
        for (Key key : keys) {
            boolean followsTopic = MetadataKeys.partitionOf(key)
                    .map(state -> MetadataKeys.topic(state.topic()))
                    .filter(group::contains)
                    .isPresent();
            if (!followsTopic || group.size() > STATES_PER_TXN) {
                group = new ArrayList<>();
                groups.add(group);
            }
            group.add(key);
        }
        return groups;
    }

    /**
     * Returns a transaction that makes a broker register again, and quarantine these logs before it does (R39). The
     * list applies while the broker's counter has the incarnation in the list's key. The counter is written even if it
     * is unchanged, because that fails a registration that is in flight and has not seen the list.
     */
    private Txn.Builder quarantine(StoreContents found, int broker, long incarnationMin, Set<String> logs) {
        Key counter = MetadataKeys.brokerIncarnation(broker);
        long incarnation = Math.max(incarnationMin, MetadataJson.numberOf(found.find(counter)));
        Key list = MetadataKeys.divergedLogs(broker, incarnation);
        Set<String> all = new TreeSet<>(logs);
        // The broker may not have acted yet on the list of the repair or of another amendment.
        found.find(list).ifPresent(earlier -> earlier.valueText().lines().forEach(all::add));
        Txn.Builder txn = found.put(guarded(), counter, MetadataJson.encodeNumber(incarnation));
        found.find(MetadataKeys.brokerId(broker)).ifPresent(entry -> txn.delete(entry.key(), entry.version()));
        return all.isEmpty() ? txn : found.put(txn, list, String.join("\n", all).getBytes(UTF_8));
    }

    /** Returns the inventories of this round (R38). An amendment gets those of the repair and of all late brokers. */
    private List<Inventory> inventories(StoreContents found) {
        Set<Integer> ofRound = brokersOfRound(reportsIn(found));
        if (!Objects.equals(marker, found.entries().get(CLUSTER_ID)) || (isFenced() && ofRound.isEmpty())) {
            throw new MoveFailure("no broker has reported yet, or the repair has advanced meanwhile: store=" + store
                    + ", clusterId=" + clusterId()
                    + "; start the brokers, and run the command again if they stay fenced");
        }
        return reportsIn(found)
                .filter(report -> !isFenced() || ofRound.contains(brokerOf(report)))
                .map(report -> inventory(found, report))
                .toList();
    }

    /** Parses the key of a report, or that of a part of an inventory. */
    private static int brokerOf(Entry entry) {
        return Integer.parseInt(entry.key().name().split("-", 2)[0]);
    }

    private static Inventory inventory(StoreContents found, Entry report) {
        int broker = brokerOf(report);
        int parts = Integer.parseInt(report.valueText().split(" ", 2)[0]);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int i = 0; i < parts; i++) {
            found.find(partKey(broker, i)).ifPresent(part -> bytes.writeBytes(part.value()));
        }
        return InventoryJson.decompress(partKey(broker, 0).path(), bytes.toByteArray());
    }

    /**
     * Stops any other writer, writes the plan and removes the fence (R38). A plan takes many transactions, and a broker
     * and the command may each have one. The first transaction therefore writes the marker again with the same value.
     * That changes its version, so every further write of the other plan fails, and the two are not mixed.
     */
    public CompletableFuture<?> commit(Plan plan, Consumer<String> progress) {
        return store.commit(Txn.builder()
                        .update(CLUSTER_ID, marker.value(), marker.version())
                        .build())
                .thenCompose(taken -> store.readAll()
                        .thenCompose(found -> write(plan, taken.versions().get(0), found, progress)));
    }

    /**
     * Replaces the content of the store with the plan. The reports of the plan stay until the next rebuild, for another
     * writer and for amendments (R41).
     */
    private CompletableFuture<?> write(Plan plan, Version taken, StoreContents found, Consumer<String> progress) {
        Set<Integer> ofRound = brokersOfRound(reportsIn(found));
        List<Entry> reports = found.entries().values().stream()
                .filter(entry -> MetadataKeys.REPORTS.isAncestorOf(entry.key())
                        || MetadataKeys.INVENTORIES.isAncestorOf(entry.key()))
                .filter(entry -> ofRound.contains(brokerOf(entry)))
                // A broker that has reported after the planning is absent in the plan, which gives it the checkpoint 0.
                // Its report is dropped, because the plan has not used it. It reports again as a late broker.
                .filter(entry -> !plan.values().containsKey(MetadataKeys.brokerCheckpoint(brokerOf(entry))))
                .toList();
        Map<Key, byte[]> wanted = new TreeMap<>(plan.values());
        reports.forEach(entry -> wanted.put(entry.key(), entry.value()));
        // The controller epoch is stored only by the write that removes the fence. After an interrupted run, the next
        // plan therefore starts from the same epoch, and adds no second margin.
        byte[] epoch = Objects.requireNonNull(wanted.get(CONTROLLER_EPOCH));
        Version fenced = found.find(CONTROLLER_EPOCH).map(Entry::version).orElse(null);
        Txn.Builder open = StoreFence.unmark(Txn.builder(), clusterId(), taken, epoch, fenced);
        return new StoreCopy(store, taken, found.entries(), progress)
                .write(wanted)
                .thenCompose(written -> store.commit(open.build()));
    }
}
