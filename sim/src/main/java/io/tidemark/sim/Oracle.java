package io.tidemark.sim;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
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
 * Judges every step: what the store, the logs, the lanes and the clients show, against a truth of its own. It reads
 * batches and records by its own hand and decides by none of the classes that it judges. The numbers of the invariants
 * are those of docs/INVARIANTS.md. Here stands what was seen, and what the store shows is judged; the rest is judged by
 * {@link LogRules}, {@link CommitRules}, {@link FailureRules} and {@link ClientRules}.
 */
final class Oracle implements SimBroker.Listener {
    private final SimCluster cluster;
    private final Map<Integer, PartitionModel> models = new TreeMap<>();
    private final Map<Integer, Map<Integer, Mirror>> mirrors = new TreeMap<>();
    /** Last registration of each broker, also when it is gone. */
    private final Map<Integer, SeenBroker> known = new TreeMap<>();

    private final Map<Integer, SeenBroker> registered = new TreeMap<>();
    private final Set<Integer> struck = new TreeSet<>();
    private final Sometimes sometimes = new Sometimes();
    private final AdminModel admin = new AdminModel(sometimes);
    private final LogRules logs;
    private final CommitRules commits;
    private final ClientRules clients;
    private final FailureRules failures;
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
        Coordination eyes = cluster.store()
                .connect(CoordinationConfig.builder()
                        .clientName("oracle")
                        .callbackExecutor(Runnable::run)
                        .callbackErrorHandler(this::failLater)
                        .nanoClock(cluster.world().scheduler()::nowNs)
                        .build());
        for (String directory : List.of("/brokers", "/controller", "/controller_epoch")) {
            var unused = eyes.watch(Key.of(directory), new Eyes());
        }
    }

    private @Nullable SimViolation failure;

    /** Ends the run at its next step. */
    void failLater(Throwable thrown) {
        if (failure == null) {
            failure = thrown instanceof SimViolation violation
                    ? violation
                    : new SimViolation("ORACLE", "the oracle failed: " + thrown, thrown);
        }
    }

    /** What was found in a callback is thrown where the run is stepped. */
    void afterStep() {
        SimViolation found = failure;
        if (found != null) {
            throw found;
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

    /** The broker that was the last to become controller, -1 if none was. */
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

    /** Whether some replica has bytes that its disk has changed. */
    boolean hasRot() {
        return cluster.brokers().stream().anyMatch(this::hasRot);
    }

    /** Whether a broker has bytes that its disk has changed. */
    boolean hasRot(SimBroker broker) {
        return mirrors(broker.id).stream().anyMatch(mirror -> mirror.rotten != null);
    }

    /** Everything that is known of a broker's logs. */
    Collection<Mirror> mirrors(int broker) {
        return mirrors.getOrDefault(broker, Map.of()).values();
    }

    /** Judges the logs. */
    LogRules logs() {
        return logs;
    }

    /** Judges what fails. */
    FailureRules failures() {
        return failures;
    }

    /** Judges what clients are told. */
    ClientRules clients() {
        return clients;
    }

    Map<Integer, SeenBroker> registered() {
        return registered;
    }

    /** The registered brokers whose copy of a partition has no bytes that their disk has changed. */
    Map<Integer, SeenBroker> intact(int partition) {
        Map<Integer, SeenBroker> intact = new TreeMap<>(registered);
        intact.keySet().removeIf(broker -> mirror(broker, partition).rotten != null);
        return intact;
    }

    /** The last registration of a broker, also if it is gone. */
    @Nullable
    SeenBroker lastIncarnation(int broker) {
        return known.get(broker);
    }

    /** Whether a fault was given to a broker's disk since it started, or one of its logs takes nothing more. */
    boolean isCorrupt(SimBroker broker) {
        return struck.contains(broker.id)
                || mirrors(broker.id).stream().anyMatch(mirror -> mirror.threatened || mirror.damaged)
                || broker.replicas().stream().anyMatch(view -> view.log().isFailed());
    }

    private void trace(String text) {
        cluster.world().trace().line(text);
    }

    // The store.

    /** Sees every change of the store at once. */
    private final class Eyes implements WatchListener {
        @Override
        public void onSnapshot(Listing state) {
            state.entries().forEach(Oracle.this::put);
            admin.settle();
        }

        @Override
        public void onChanges(List<Change> changes, long revision) {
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
        if (failures.isStoreRolledBack && !entry.key().path().startsWith("/brokers/ids/")) {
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
            if (before != null && !leaves && seen.incarnation() <= before.incarnation()) {
                throw new SimViolation(
                        "K-02",
                        "an incarnation did not grow: broker=" + broker + ", before=" + before + ", now=" + seen);
            }
        } else if (path.startsWith("/brokers/to")) {
            boolean isLoaded = path.startsWith("/brokers/topics/" + SimClient.TOPIC + "/");
            admin.put(path, entry.valueText(), registered, !isLoaded);
            if (isLoaded && path.endsWith("/state")) {
                String[] parts = path.split("/", -1);
                onRecord(model(Integer.parseInt(parts[parts.length - 2])), SeenRecord.parse(entry.valueText()));
            }
        } else if (path.equals("/controller")) {
            controller = (int) Json.number(Json.object(entry.valueText()), "broker");
        } else if (path.equals("/controller_epoch")) {
            long epoch = Long.parseLong(entry.valueText().strip());
            if (epoch <= controllerEpoch) {
                throw new SimViolation("C-01", "the controller epoch went from " + controllerEpoch + " to " + epoch);
            }
            trace("controller epoch " + epoch);
            if (controllerEpoch > 0) {
                sometimes.reached("controller changed");
            }
            controllerEpoch = epoch;
        }
    }

    private void gone(String path) {
        if (path.startsWith("/brokers/ids/")) {
            int broker = Integer.parseInt(path.substring("/brokers/ids/".length()));
            registered.remove(broker);
            trace("registration of " + broker + " is gone");
        } else if (!failures.isStoreRolledBack) {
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
            for (SimBroker broker : cluster.brokers()) {
                mirror(broker.id, model.partition).released |= before.isHolder(broker.id) && !next.isHolder(broker.id);
            }
            if (!before.leader().equals(next.leader())) {
                leaderChanges++;
                if (next.controllerEpoch() != controllerEpoch) {
                    throw new SimViolation(
                            "C-01",
                            "a controller elected in a term that is not the present one: partition=" + model.partition
                                    + ", present=" + controllerEpoch + ", before=[" + before + "], next=[" + next
                                    + "]");
                }
                checkDeposed(model, before, next);
            }
            for (SeenRecord.Member member : next.isr()) {
                if (!before.isr().contains(member) && !member.equals(next.leader())) {
                    Mirror leader = mirror(next.leader().broker(), model.partition);
                    model.checkJoin(next, mirror(member.broker(), model.partition), leader, member);
                }
            }
        }
        checkCandidates(model);
    }

    /** Whether the preferred leader takes its place and nothing else changes, which happens in a quiet cluster too. */
    private boolean isBalance(SeenRecord before, SeenRecord next) {
        SeenBroker life = registered.get(before.leader().broker());
        return !before.leader().equals(next.leader())
                && next.leader().broker() == next.assignment().get(0)
                && life != null
                && life.incarnation() == before.leader().incarnation()
                && before.isr().containsAll(next.isr())
                && next.isr().containsAll(before.isr());
    }

    /** A leader that lives and does not leave stays, unless the preferred one takes its place or it is moved away. */
    private void checkDeposed(PartitionModel model, SeenRecord before, SeenRecord next) {
        SeenRecord.Member leader = before.leader();
        SeenBroker life = registered.get(leader.broker());
        Mirror mirror = mirror(leader.broker(), model.partition);
        boolean lives = life != null
                && life.running()
                && life.incarnation() == leader.incarnation()
                && mirror.role.equals("LEADER")
                && mirror.incarnation == leader.incarnation()
                && !mirror.damaged;
        boolean isMoved = next.leader().broker() == next.assignment().get(0) || !next.isHolder(leader.broker());
        if (lives && !isMoved && cluster.network().refusedBy(cluster.broker(leader.broker()).machine) < 2) {
            SimViolation violation = new SimViolation(
                    "L-11",
                    "a leader that lives was replaced: partition=" + model.partition + ", before=[" + before
                            + "], next=[" + next + "]");
            // It may have ended its life at this moment, and its lanes not know it yet: then it begins another one.
            cluster.world().scheduler().after(2 * cluster.world().knobs().sessionTtlMs() * 1_000_000L, () -> {
                SeenBroker later = registered.get(leader.broker());
                if (later != null && later.incarnation() == leader.incarnation()) {
                    failLater(violation);
                }
            });
        }
    }

    /** Every member that may be elected has everything that is committed (I-02). */
    void checkCandidates(PartitionModel model) {
        SeenRecord record = model.record;
        if (record == null || model.awaitsLoss()) {
            return;
        }
        List<SeenRecord.Member> members = new ArrayList<>(record.isr());
        members.addAll(record.elr());
        for (SeenRecord.Member member : members) {
            SeenBroker life = known.get(member.broker());
            boolean electable = life == null || member.incarnation() >= life.keptSince(record);
            Mirror mirror = mirror(member.broker(), model.partition);
            if (electable && !mirror.lost && !mirror.damaged) {
                model.compare(mirror, model.committedEnd(), "I-02");
            }
        }
    }

    // The lanes.

    @Override
    public void onLane(SimBroker broker) {
        failures.judge(broker);
        for (ReplicaView view : loaded(broker)) {
            Mirror mirror = mirror(broker.id, view.partition());
            PartitionModel model = model(view.partition());
            if (view.failed()) {
                commits.checkFailed(model, mirror, view);
            } else {
                logs.synchronize(model, mirror, view);
                commits.judge(model, mirror, view);
            }
        }
    }

    /** A broker heard a fetch. */
    void onFetch(SeenRecord.Member follower, UUID topicId, int partition, int epoch, long offset) {
        if (topicId.equals(admin.loadedId())) {
            model(partition).onFetch(follower, epoch, offset);
        }
    }

    /** A broker's replicas of the topic that is loaded; of others the records and the roles are judged only. */
    List<ReplicaView> loaded(SimBroker broker) {
        return broker.replicas(admin.loadedId());
    }

    /** The process died within a step: what it wrote counts, what it thought does not. */
    void onCrash(SimBroker broker) {
        for (ReplicaView view : loaded(broker)) {
            Mirror mirror = mirror(broker.id, view.partition());
            if (mirror.log == view.log()) {
                mirror.corruption(view.log());
            }
        }
    }

    @Override
    public void onStopped(SimBroker broker) {
        // What a process has not opened since the power failed, it has not forced either.
        mirrors(broker.id).stream()
                .filter(mirror -> !mirror.lost && !mirror.damaged)
                .forEach(mirror -> mirror.flushed = mirror.end());
    }

    void onDied(SimBroker broker) {
        mirrors(broker.id).forEach(mirror -> {
            Log last = mirror.log;
            if (last != null && last.isFailed()) {
                mirror.corruption(last);
            }
        });
        logs.checkRecoveryPoints(broker);
        mirrors(broker.id).forEach(mirror -> {
            mirror.role = "NONE";
            mirror.epoch = -1;
        });
        failures.onDied(broker);
        struck.remove(broker.id);
    }

    /** Power will fail now. */
    void onPowerLost(SimBroker broker) {
        mirrors(broker.id).forEach(mirror -> {
            logs.checkForced(mirror);
            mirror.lost = true;
        });
    }

    /** The next process finds an older copy of what was there, or nothing. */
    void onDirectoryReplaced(SimBroker broker) {
        mirrors(broker.id).forEach(mirror -> {
            mirror.lost = true;
            mirror.damaged = true;
            mirror.flushed = 0;
        });
    }

    /** A fault was given to a disk. It comes with some call, or never; until a log fails all of it is judged. */
    void onDiskFault(SimBroker broker) {
        struck.add(broker.id);
        mirrors(broker.id).forEach(mirror -> mirror.threatened = true);
    }

    @Override
    public void onGaveUp(SimBroker broker, String what, Throwable thrown) {
        failures.onGaveUp(broker, what, thrown);
    }

    // For people.

    /** How things stand: broker, role, epoch, log end, high watermark, ISR. */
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
                        (mirror.lost ? "power lost " : "") + failures.gaveUp().getOrDefault(broker.id, "")));
            }
        }
        models.values()
                .forEach(model -> lines.add("partition " + model.partition + ": committedEnd=" + model.committedEnd()
                        + ", " + model.record));
        lines.add("registered: " + registered);
        return lines;
    }
}
