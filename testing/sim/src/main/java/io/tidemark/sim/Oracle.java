package io.tidemark.sim;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.WatchListener;
import io.tidemark.log.Log;
import io.tidemark.pipeline.LaneView.ReplicaView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Checks the invariants of docs/internals/invariants.md after every step, against an independent model. It parses
 * batches and metadata itself and does not rely on the classes under test. This class tracks the observed state and
 * checks the store; {@link LogRules}, {@link CommitRules}, {@link FailureRules}, {@link ClientRules} and {@link
 * MoveRules} check the rest.
 */
final class Oracle implements SimBroker.Listener {
    private final SimCluster cluster;
    private final Map<Integer, PartitionModel> models = new TreeMap<>();
    private final Map<Integer, Map<Integer, Mirror>> mirrors = new TreeMap<>();
    /** The latest registration of each broker, including ended ones. */
    private final Map<Integer, SeenBroker> known = new TreeMap<>();

    private final Map<Integer, SeenBroker> registered = new TreeMap<>();
    /** The last incarnation of each broker before its directory was replaced. */
    private final Map<Integer, Long> replacedAfter = new TreeMap<>();

    /** The same before a power failure, or before the directory's own files were corrupted. */
    private final Map<Integer, Long> doubtedUpTo = new TreeMap<>();

    /** The last incarnation of each broker that has served without a lease, and so may register again (R10c). */
    private final Map<Integer, Long> lapsed = new TreeMap<>();

    private final Set<Integer> struck = new TreeSet<>();
    private final Sometimes sometimes = new Sometimes();
    private final AdminModel admin = new AdminModel(sometimes);
    private final LogRules logs;
    private final CommitRules commits;
    private final ClientRules clients;
    private final FailureRules failures;
    private final MoveRules moves;
    private final RepairRules repairs;
    private boolean isEpochFenced;
    private long controllerEpoch;
    private int controller = -1;
    private int leaderChanges;
    private int recordWrites;

    Oracle(SimCluster cluster) {
        this.cluster = cluster;
        this.logs = new LogRules(cluster, this);
        this.commits = new CommitRules(cluster, this, logs);
        this.clients = new ClientRules(this);
        this.failures = new FailureRules(cluster);
        this.repairs = new RepairRules(cluster, this);
        this.moves = new MoveRules(cluster, this);
        for (SimStore store : cluster.stores()) {
            Coordination eyes = store.connect("oracle", this::failLater);
            for (String directory : List.of("/brokers", "/controller", "/controller_epoch")) {
                var unused = eyes.watch(Key.of(directory), new StoreListener(store));
            }
            // Last, so that the listeners above skip the write that opens a store.
            moves.watch(store);
        }
    }

    private @Nullable SimViolation failure;

    /** Fails the run after the current step. */
    void failLater(Throwable thrown) {
        if (failure == null) {
            failure = thrown instanceof SimViolation violation
                    ? violation
                    : new SimViolation("ORACLE", "the oracle failed: " + thrown, thrown);
        }
    }

    /** Throws any violation found in a callback. */
    void afterStep() {
        SimViolation found = failure;
        if (found != null) {
            throw found;
        }
        moves.checkLeases();
        for (SimBroker broker : cluster.brokers()) {
            SimBroker.BrokerProcess process = broker.process();
            if (process != null && process.broker.conductor().lease().isLapsed()) {
                lapsed.put(broker.id, process.broker.conductor().lease().incarnation());
            }
        }
    }

    Sometimes sometimes() {
        return sometimes;
    }

    AdminModel admin() {
        return admin;
    }

    int leaderChanges() {
        return leaderChanges;
    }

    int recordWrites() {
        return recordWrites;
    }

    /** Returns the latest controller, or -1. */
    int controller() {
        return controller;
    }

    long controllerEpoch() {
        return controllerEpoch;
    }

    Map<Integer, PartitionModel> models() {
        return models;
    }

    PartitionModel model(int partition) {
        return models.computeIfAbsent(partition, key -> new PartitionModel(key, cluster.history()));
    }

    Mirror mirror(int broker, int partition) {
        return mirrors.computeIfAbsent(broker, key -> new TreeMap<>())
                .computeIfAbsent(partition, key -> new Mirror(cluster.broker(broker), partition));
    }

    boolean hasRot() {
        return cluster.brokers().stream().anyMatch(this::hasRot);
    }

    boolean hasRot(SimBroker broker) {
        return mirrors(broker.id).stream().anyMatch(mirror -> mirror.rotten != null);
    }

    Collection<Mirror> mirrors(int broker) {
        return mirrors.getOrDefault(broker, Map.of()).values();
    }

    LogRules logs() {
        return logs;
    }

    CommitRules commits() {
        return commits;
    }

    MoveRules moves() {
        return moves;
    }

    RepairRules repairs() {
        return repairs;
    }

    FailureRules failures() {
        return failures;
    }

    ClientRules clients() {
        return clients;
    }

    Map<Integer, SeenBroker> registered() {
        return registered;
    }

    /** Returns the registered brokers whose copy of the partition has no bit rot. */
    Map<Integer, SeenBroker> intact(int partition) {
        Map<Integer, SeenBroker> intact = new TreeMap<>(registered);
        intact.keySet().removeIf(broker -> mirror(broker, partition).rotten != null);
        return intact;
    }

    /** Returns the broker's latest registration, even if it has ended. */
    @Nullable
    SeenBroker lastIncarnation(int broker) {
        return known.get(broker);
    }

    /** Returns whether the broker has had a disk fault since it started, or has a failed log. */
    boolean isCorrupt(SimBroker broker) {
        return struck.contains(broker.id)
                || mirrors(broker.id).stream().anyMatch(mirror -> mirror.threatened || mirror.mayLackUnflushed)
                || broker.replicas().stream().anyMatch(view -> view.log().isFailed());
    }

    private void trace(String text) {
        cluster.world().trace().line(text);
    }

    /** Called when a move opens its target, which has the same metadata and possibly other registrations. */
    void onOpened(SimStore target) {
        isEpochFenced = false;
        registered.clear();
        known.forEach((broker, last) -> {
            if (target.entries().containsKey(SimStore.REGISTRATIONS + broker)) {
                registered.put(broker, last);
            }
        });
    }

    /** Observes every change to the store in use without delay. Both stores are empty at the start. */
    private final class StoreListener implements WatchListener {
        private final SimStore store;

        private StoreListener(SimStore store) {
            this.store = store;
        }

        @Override
        public void onSnapshot(Listing state) {}

        @Override
        public void onChanges(List<Change> changes, long revision) {
            if (store != moves.usable()) {
                return;
            }
            for (Change change : changes) {
                if (change instanceof Change.Put put) {
                    Oracle.this.put(put.entry());
                } else {
                    gone(change.key().path());
                }
            }
            admin.settle();
        }
    }

    private void put(Entry entry) {
        if (repairs.isRolledBack() && !entry.key().path().startsWith("/brokers/ids/")) {
            return;
        }
        String path = entry.key().path();
        if (path.startsWith("/brokers/ids/")) {
            int broker = Integer.parseInt(path.substring("/brokers/ids/".length()));
            SeenBroker seen = SeenBroker.parse(entry.valueText());
            SeenBroker before = known.put(broker, seen);
            boolean leaves = before != null && registered.containsKey(broker) && seen.isDepartureOf(before);
            registered.put(broker, seen);
            trace("registered " + broker + ": " + seen);
            if (before != null
                    && !leaves
                    && !(seen.equals(before) && lapsed.getOrDefault(broker, -1L) == seen.incarnation())
                    && seen.incarnation() <= before.incarnation()
                    && !repairs.isForgotten(broker, before)) {
                throw new SimViolation(
                        "K-02",
                        "an incarnation did not grow: broker=" + broker + ", before=" + before + ", now=" + seen);
            }
            repairs.onRegistered(broker);
            checkStillElectable(broker, seen);
        } else if (path.startsWith("/brokers/to")) {
            boolean isLoaded = !repairs.isSplit() && path.startsWith("/brokers/topics/" + SimClient.TOPIC + "/");
            admin.put(path, entry.valueText(), registered, !isLoaded);
            if (isLoaded && path.endsWith("/state")) {
                String[] parts = path.split("/", -1);
                onRecord(model(Integer.parseInt(parts[parts.length - 2])), SeenRecord.parse(entry.valueText()));
            }
        } else if (path.startsWith(SimStore.DIVERGED)) {
            onDiverged(entry);
        } else if (path.equals("/controller")) {
            controller = (int) Json.number(Json.object(entry.valueText()), "broker");
        } else if (path.equals("/controller_epoch")) {
            onEpoch(entry.valueText().strip());
        }
    }

    /** Lets a broker drop the logs that a repair lists for it (R39), and no others. */
    void onDiverged(Entry list) {
        List<String> listed = list.valueText().lines().toList();
        for (Mirror mirror : mirrors(Integer.parseInt(list.key().name().split("-", -1)[0]))) {
            mirror.released |= listed.contains(admin.loadedId() + "/" + mirror.partition);
        }
    }

    /**
     * Checks that a registration gives up an entry only after a fault of the whole directory. Convergence then
     * requires a leader for its partition, without an unclean election.
     */
    private void checkStillElectable(int broker, SeenBroker process) {
        long doubted = Math.max(doubtedUpTo.getOrDefault(broker, 0L), replacedAfter.getOrDefault(broker, 0L));
        for (PartitionModel model : models.values()) {
            long entry = model.record == null ? -1 : model.record.entryOf(broker);
            Mirror mirror = mirror(broker, model.partition);
            boolean isIntact = mirror.end() > 0 && !mirror.lost && !mirror.mayLackUnflushed && mirror.rotten == null;
            if (isIntact && entry > doubted && entry < process.storedSince()) {
                throw new SimViolation(
                        "R-06",
                        "an intact replica is no longer electable: broker=" + broker + ", registration=" + process
                                + ", partition=" + model.partition + ", " + model.record);
            }
        }
    }

    /** Called after a fault that can affect any log of the broker. */
    void onDirectoryDoubted(SimBroker broker) {
        SeenBroker last = known.get(broker.id);
        doubtedUpTo.put(broker.id, last == null ? 0 : last.incarnation());
    }

    /** A freeze replaces the epoch with a text, and an abort restores it. */
    private void onEpoch(String text) {
        boolean wasFenced = isEpochFenced;
        isEpochFenced = text.startsWith("fenced");
        if (isEpochFenced || (wasFenced && Long.parseLong(text) == controllerEpoch)) {
            return;
        }
        long epoch = Long.parseLong(text);
        if (epoch <= controllerEpoch) {
            throw new SimViolation("C-01", "the controller epoch went from " + controllerEpoch + " to " + epoch);
        }
        trace("controller epoch " + epoch);
        if (controllerEpoch > 0) {
            sometimes.reached("controller changed");
        }
        controllerEpoch = epoch;
    }

    private void gone(String path) {
        if (path.startsWith("/brokers/ids/")) {
            int broker = Integer.parseInt(path.substring("/brokers/ids/".length()));
            registered.remove(broker);
            trace("registration of " + broker + " is gone");
        } else if (!repairs.isRolledBack()) {
            admin.gone(path);
        }
    }

    private void onRecord(PartitionModel model, SeenRecord next) {
        SeenRecord before = model.store(next);
        if (before == null || !isBalance(before, next)) {
            recordWrites++;
        }
        trace("partition " + model.partition + ": " + next);
        RecordRules.checkShape(model.partition, next);
        if (next.isr().size() < next.minIsr()) {
            sometimes.reached("ISR below its minimum");
        }
        if (!next.elr().isEmpty()) {
            sometimes.reached("eligible leader replica kept");
        }
        if (before != null) {
            boolean isLoss = next.isLossy() && next.leaderEpoch() > before.leaderEpoch();
            RecordRules.checkStep(
                    model.partition, before, next, isLoss ? intact(model.partition) : registered, sometimes);
        }
        if (before != null && !before.isMarkedIn(next)) {
            for (SimBroker broker : cluster.brokers()) {
                mirror(broker.id, model.partition).released |= before.isHolder(broker.id) && !next.isHolder(broker.id);
            }
            if (!before.leader().equals(next.leader())) {
                leaderChanges++;
            }
            if (!before.leader().equals(next.leader()) && !isHandover(before, next) && !isTakeover(before, next)) {
                if (next.controllerEpoch() != controllerEpoch && !isResignation(model, before, next)) {
                    throw new SimViolation(
                            "C-01",
                            "a controller elected in a stale controller epoch: partition=" + model.partition
                                    + ", present=" + controllerEpoch + ", before=[" + before + "], next=[" + next
                                    + "]");
                }
                if (before.leader().broker() >= 0) {
                    checkDeposed(model, before, next);
                }
            }
            for (SeenRecord.Member member : next.isr()) {
                if (!before.isr().contains(member) && !before.isAmendedIn(next) && !member.equals(next.leader())) {
                    Mirror leader = mirror(next.leader().broker(), model.partition);
                    model.checkJoin(next, mirror(member.broker(), model.partition), leader, member);
                }
            }
        }
        checkCandidates(model);
    }

    /** Returns whether the change is only a preferred leader election, which an idle cluster may also hold. */
    private boolean isBalance(SeenRecord before, SeenRecord next) {
        SeenBroker process = registered.get(before.leader().broker());
        return !before.leader().equals(next.leader())
                && next.leader().broker() == next.assignment().get(0)
                && process != null
                && process.incarnation() == before.leader().incarnation()
                && before.isr().containsAll(next.isr())
                && next.isr().containsAll(before.isr());
    }

    /** Returns whether a leader whose disk has been full named its own successor (R12a). */
    private boolean isHandover(SeenRecord before, SeenRecord next) {
        return cluster.brokers().stream()
                        .anyMatch(broker -> broker.id == before.leader().broker() && broker.hasRunOutOfSpace)
                && next.controllerEpoch() == before.controllerEpoch()
                && next.isr().size() >= next.minIsr()
                && next.isr()
                        .equals(before.isr().stream()
                                .filter(member -> !member.equals(before.leader()))
                                .toList());
    }

    /** Returns whether a leader whose log may be offline has elected another member (R7f). */
    private boolean isResignation(PartitionModel model, SeenRecord before, SeenRecord next) {
        int leader = before.leader().broker();
        if (leader < 0 || next.controllerEpoch() != before.controllerEpoch()) {
            return false;
        }
        Mirror mirror = mirror(leader, model.partition);
        return mirror.threatened
                || mirror.mayLackUnflushed
                || cluster.broker(leader).hasDiskFailed();
    }

    /** Returns whether a follower may have replaced a leader that it could not reach (R13b). */
    private boolean isTakeover(SeenRecord before, SeenRecord next) {
        return before.isr().size()
                        < Math.min(before.minIsr(), before.assignment().size())
                && next.controllerEpoch() == before.controllerEpoch()
                && next.elr().contains(before.leader());
    }

    /** A running leader may be replaced only by the preferred leader, by a reassignment or on a suspicion. */
    private void checkDeposed(PartitionModel model, SeenRecord before, SeenRecord next) {
        SeenRecord.Member leader = before.leader();
        SeenBroker process = registered.get(leader.broker());
        Mirror mirror = mirror(leader.broker(), model.partition);
        boolean isAlive = process != null
                && process.running()
                && process.incarnation() == leader.incarnation()
                && mirror.role.equals("LEADER")
                && mirror.incarnation == leader.incarnation()
                && !mirror.mayLackUnflushed;
        boolean isMoved = next.leader().broker() == next.assignment().get(0) || !next.isHolder(leader.broker());
        if (isAlive && !isMoved && cluster.world().parameters().silenceMs() > 0) {
            sometimes.reached("live leader replaced on a suspicion");
        } else if (isAlive && !isMoved && cluster.network().refusedBy(cluster.broker(leader.broker()).machine) < 2) {
            SimViolation violation = new SimViolation(
                    "L-11",
                    "a live leader was replaced: partition=" + model.partition + ", before=[" + before + "], next=["
                            + next + "]");
            // Its incarnation may just have ended without its lanes knowing. It must then start a new one.
            cluster.world().scheduler().after(2 * cluster.world().parameters().sessionTtlMs() * 1_000_000L, () -> {
                SeenBroker later = registered.get(leader.broker());
                if (later != null && later.incarnation() == leader.incarnation()) {
                    failLater(violation);
                }
            });
        }
    }

    /** Checks that every electable replica has all committed records (I-02). */
    void checkCandidates(PartitionModel model) {
        SeenRecord record = model.record;
        if (record == null || model.awaitsLoss()) {
            return;
        }
        List<SeenRecord.Member> members = new ArrayList<>(record.isr());
        members.addAll(record.elr());
        for (SeenRecord.Member member : members) {
            SeenBroker process = known.get(member.broker());
            boolean electable = process == null || member.incarnation() >= process.keptSince(record);
            Mirror mirror = mirror(member.broker(), model.partition);
            // A reverted disk looks like a power failure. Such a member must lose the comparison of logs (I-01).
            boolean isCompared = process != null && member.incarnation() < process.intactSince() && isReplaced(member);
            if (electable && !isCompared && !mirror.lost && !mirror.mayLackUnflushed) {
                model.compare(mirror, model.committedEnd(), "I-02");
            }
        }
    }

    @Override
    public void onLane(SimBroker broker) {
        failures.check(broker);
        for (ReplicaView view : loaded(broker)) {
            Mirror mirror = mirror(broker.id, view.partition());
            PartitionModel model = model(view.partition());
            if (view.failed()) {
                commits.checkFailed(model, mirror, view);
            } else {
                logs.synchronize(model, mirror, view);
                commits.check(model, mirror, view);
            }
        }
        failures.checkViolations(broker);
    }

    void onFetch(SeenRecord.Member follower, UUID topicId, int partition, int epoch, long offset) {
        if (topicId.equals(admin.loadedId())) {
            model(partition).onFetch(follower, epoch, offset);
        }
    }

    /** Returns the replicas whose logs the oracle models. For other topics, only states and roles are checked. */
    List<ReplicaView> loaded(SimBroker broker) {
        return repairs.isSplit() ? List.of() : broker.replicas(admin.loadedId());
    }

    /** Forgets the logs of the topic under load. */
    void dropModels() {
        models.clear();
        mirrors.clear();
    }

    /** Models the logs again. Each partition must have a leader that has committed its whole log. */
    void loadModels() {
        for (int partition = 0; partition < admin.partitions(SimClient.TOPIC); partition++) {
            SeenRecord state = admin.stateOf(SimClient.TOPIC, partition);
            Mirror leader = new Mirror(cluster.broker(state.leader().broker()), partition);
            leader.batches.addAll(leader.stored.find(0, Long.MAX_VALUE));
            model(partition).load(state, leader);
        }
        cluster.brokers().forEach(this::onLane);
    }

    /** A repair that has not heard of a second history or an earlier repair may write a lower controller epoch. */
    void loadControllerEpoch() {
        controllerEpoch =
                Long.parseLong(cluster.store().text("/controller_epoch").strip());
    }

    /** Called when a process dies during a step. Its writes count; its in-memory state does not. */
    void onCrash(SimBroker broker) {
        for (ReplicaView view : loaded(broker)) {
            Mirror mirror = mirror(broker.id, view.partition());
            if (mirror.log == view.log()) {
                mirror.corrupt(view.log());
            }
        }
    }

    @Override
    public void onStopped(SimBroker broker) {
        // A log that this process has not opened has not been flushed either.
        mirrors(broker.id).stream()
                .filter(mirror -> !mirror.lost && !mirror.mayLackUnflushed && mirror.isOpen)
                .forEach(mirror -> mirror.flushed = mirror.end());
    }

    void onDied(SimBroker broker) {
        mirrors(broker.id).forEach(mirror -> {
            Log last = mirror.log;
            if (last != null && last.isFailed()) {
                mirror.corrupt(last);
            }
        });
        logs.checkRecoveryPoints(broker);
        mirrors(broker.id).forEach(mirror -> {
            mirror.role = "NONE";
            mirror.epoch = -1;
            mirror.isOpen = false;
        });
        failures.onDied(broker);
        moves.onCrash();
        struck.remove(broker.id);
    }

    /** Called just before a power failure. */
    void onPowerLost(SimBroker broker) {
        onDirectoryDoubted(broker);
        mirrors(broker.id).forEach(mirror -> {
            logs.checkFlushed(mirror);
            mirror.lost = true;
        });
    }

    /** Returns whether the broker's directory was replaced since this entry was made. */
    boolean isReplaced(SeenRecord.Member member) {
        return member.incarnation() <= replacedAfter.getOrDefault(member.broker(), -1L);
    }

    void onDirectoryReplaced(SimBroker broker) {
        SeenBroker last = known.get(broker.id);
        replacedAfter.put(broker.id, last == null ? -1 : last.incarnation());
        mirrors(broker.id).forEach(mirror -> {
            mirror.lost = true;
            mirror.mayLackUnflushed = true;
            mirror.flushed = 0;
        });
    }

    /** Called when a disk fault is armed. It may never trigger, so logs are fully checked until they fail. */
    void onDiskFault(SimBroker broker) {
        struck.add(broker.id);
        mirrors(broker.id).forEach(mirror -> mirror.threatened = true);
    }

    @Override
    public void onFailed(SimBroker broker, String what, Throwable thrown) {
        failures.onFailed(broker, what, thrown);
    }

    /** Formats the cluster state: broker, role, epoch, log end, high watermark and ISR. */
    List<String> table() {
        List<String> lines = new ArrayList<>();
        lines.add(String.format(
                "%-12s %-6s %-9s %-5s %-9s %6s %6s  %s",
                "time", "broker", "partition", "role", "epoch", "LEO", "HW", "state"));
        double now = cluster.world().scheduler().elapsedNs() / 1e9;
        for (SimBroker broker : cluster.brokers()) {
            for (Mirror mirror : mirrors(broker.id)) {
                lines.add(String.format(
                        "%-12.6f %-6d %-9d %-9s %5d %6d %6d  %s",
                        now,
                        broker.id,
                        mirror.partition,
                        broker.isRunning() ? mirror.role : "dead",
                        mirror.epoch,
                        mirror.end(),
                        mirror.highWatermark,
                        (mirror.lost ? "power lost " : "")
                                + failures.failedBrokers().getOrDefault(broker.id, "")));
            }
        }
        models.values()
                .forEach(model -> lines.add("partition " + model.partition + ": committedEnd=" + model.committedEnd()
                        + ", " + model.record));
        lines.add("registered: " + registered);
        return lines;
    }
}
