package io.tidemark.sim;

import static io.tidemark.sim.SimStore.CLUSTER_ID;
import static io.tidemark.sim.SimStore.REGISTRATIONS;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.WatchListener;
import io.tidemark.pipeline.LaneView;
import io.tidemark.sim.SimStore.State;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Follows live moves between the two coordination stores, and checks every change to either (K-01, K-08, K-09). */
final class MoveRules {
    private static final String RECORD = "/cluster/move";
    private static final String EPOCH = "/controller_epoch";
    private static final String BASE = "/cluster/revision_base";
    private static final String FENCE = "/brokers/ids";
    /** The keys through which a move is coordinated. */
    private static final Set<String> CONTROL = Set.of(CLUSTER_ID, RECORD, EPOCH, FENCE);

    private static final String CRASH = "broker crash";
    static final String EXPIRY = "expiry";
    static final String OUTAGE = "outage";

    /** COMMITTED lasts until the target is opened, and OPENED until the source has no registration. */
    enum Phase {
        NONE,
        COPYING,
        JOINING,
        FROZEN,
        COMMITTED,
        OPENED
    }

    private final SimCluster cluster;
    private final Oracle oracle;
    /** The store that was opened last. It accepts no writes while a move is frozen or committed. */
    private SimStore usable;

    private Phase phase = Phase.NONE;
    private Consumer<Phase> listener = entered -> {};
    private int openings;

    MoveRules(SimCluster cluster, Oracle oracle) {
        this.cluster = cluster;
        this.oracle = oracle;
        this.usable = cluster.stores().get(0);
    }

    /** Returns every combination of a phase and a fault that runs should reach. */
    static Stream<String> wantedStates() {
        List<String> faults = new ArrayList<>(List.of(CRASH));
        for (String fault : List.of(EXPIRY, OUTAGE)) {
            faults.addAll(List.of(fault + " in the source", fault + " in the target"));
        }
        return Arrays.stream(Phase.values())
                .filter(each -> each != Phase.NONE)
                .flatMap(each -> faults.stream().map(fault -> state(each, fault)));
    }

    private static String state(Phase during, String fault) {
        return "live move " + during.name().toLowerCase(Locale.ROOT) + ": " + fault;
    }

    void watch(SimStore store) {
        var unused = store.connect("move rules", oracle::failLater).watch(Key.ROOT, new WatchListener() {
            @Override
            public void onSnapshot(Listing state) {}

            @Override
            public void onChanges(List<Change> changes, long revision) {
                changed(store, changes);
            }
        });
    }

    SimStore usable() {
        return usable;
    }

    Phase phase() {
        return phase;
    }

    /** The listener runs inside the write that starts a phase, so it must not use the stores. */
    void onPhase(Consumer<Phase> newListener) {
        listener = newListener;
    }

    void onCrash() {
        reached(CRASH);
    }

    /** Counts an {@link #EXPIRY} or {@link #OUTAGE} towards the coverage of the current phase. */
    void onFault(String fault, SimStore store) {
        boolean isSource = (store == usable) != (phase == Phase.OPENED);
        reached(fault + (isSource ? " in the source" : " in the target"));
    }

    private void reached(String fault) {
        if (phase != Phase.NONE) {
            oracle.sometimes().reached(state(phase, fault));
        }
    }

    private void changed(SimStore store, List<Change> changes) {
        State before = store.state();
        if (store == usable && before == State.OPEN) {
            changes.forEach(oracle.repairs()::admitFence);
        }
        if (oracle.repairs().isRolledBack() || oracle.repairs().isSplit()) {
            changes.forEach(store::record);
            oracle.repairs().onChanged(store, before, changes);
            return;
        }
        String marker = store.text(CLUSTER_ID);
        for (Change change : changes) {
            if (!isPermitted(store, before, change)) {
                throw new SimViolation(
                        "K-08",
                        (store.isCommandWriting() ? "a command" : "a broker") + " wrote to a store that must reject it:"
                                + " store=" + store + ", state=" + before + ", key=" + change.key());
            }
        }
        changes.forEach(store::record);
        State after = store.state();
        if (store == usable && (after == State.IMPORTING || (before == State.MOVED && after != before))) {
            throw new SimViolation(
                    "K-08", "the store in use went from " + before + " to " + after + ": store=" + store);
        }
        if (store != usable && after == State.OPEN) {
            open(store, marker);
        }
        if (before == State.MOVING && after == State.OPEN) {
            oracle.sometimes().reached("live move aborted during its freeze");
        }
        if (cluster.otherThan(usable).state() != State.EMPTY || store.entries().containsKey(RECORD)) {
            enter(currentPhase());
        }
    }

    private boolean isPermitted(SimStore store, State state, Change change) {
        String path = change.key().path();
        if (store.isCommandWriting()) {
            return state == State.IMPORTING || CONTROL.contains(path);
        }
        if (store == usable && (state == State.OPEN || state == State.EMPTY)) {
            return true;
        }
        if (change instanceof Change.Deleted) {
            Entry deleted = store.entries().get(path);
            return path.equals(EPOCH)
                    || (deleted != null && deleted.ownerSessionId().isPresent());
        }
        boolean isEpochRestored = path.equals(EPOCH)
                && change instanceof Change.Put put
                && epochOf(store).equals(put.entry().valueText());
        return isEpochRestored
                || path.equals(CLUSTER_ID)
                || path.equals(RECORD)
                || (state == State.IMPORTING && path.startsWith(REGISTRATIONS));
    }

    private void open(SimStore target, String marker) {
        SimStore source = usable;
        if (source.state() != State.MOVED || !operationOf(marker).equals(operationOf(source.text(CLUSTER_ID)))) {
            throw new SimViolation(
                    "K-08",
                    "a store was opened without a commit: target=[" + marker + "], source=[" + source.text(CLUSTER_ID)
                            + "]");
        }
        checkEqual(source, target);
        usable = target;
        oracle.sometimes().reached(openings++ == 0 ? "live move completed" : "live move back completed");
        cluster.world().trace().line("the cluster uses " + target);
        oracle.onOpened(target);
    }

    private static String operationOf(String marker) {
        return marker.replaceAll(".* operation=(\\S+) .*", "$1");
    }

    private static String epochOf(SimStore store) {
        return store.text(EPOCH).replaceAll("\\D", "");
    }

    private static void checkEqual(SimStore source, SimStore target) {
        Map<String, String> wanted = metadataOf(source);
        Map<String, String> found = metadataOf(target);
        // A registration can end in either store at any time.
        target.entries().forEach((path, entry) -> {
            if (entry.ownerSessionId().isPresent()) {
                wanted.put(path, source.lastRegistration(path));
                found.put(path, entry.valueText());
            }
        });
        Map<String, String> missing = new TreeMap<>(wanted);
        missing.entrySet().removeAll(found.entrySet());
        found.entrySet().removeAll(wanted.entrySet());
        if (!missing.isEmpty() || !found.isEmpty()) {
            throw new SimViolation("K-09", "the stores differ at the opening: source=" + missing + ", target=" + found);
        }
        long highest = source.entries().values().stream()
                .mapToLong(entry -> entry.version().modRevision())
                .max()
                .orElse(0);
        if (baseOf(target) <= baseOf(source) + highest) {
            throw new SimViolation("K-09", "revisions decrease at the opening: base=" + baseOf(target));
        }
    }

    private static long baseOf(SimStore store) {
        return Long.parseLong("0" + store.text(BASE));
    }

    private static Map<String, String> metadataOf(SimStore store) {
        Map<String, String> values = new TreeMap<>(Map.of(EPOCH, epochOf(store)));
        store.entries().forEach((path, entry) -> {
            boolean isOwn = CONTROL.contains(path) || path.equals(BASE) || path.startsWith(StoreFaults.FOREIGN_KEYS);
            if (!isOwn && entry.ownerSessionId().isEmpty()) {
                values.put(path, entry.valueText());
            }
        });
        return values;
    }

    private Phase currentPhase() {
        if (usable.state() != State.OPEN) {
            return usable.state() == State.MOVING ? Phase.FROZEN : Phase.COMMITTED;
        }
        SimStore other = cluster.otherThan(usable);
        String record = usable.text(RECORD);
        return switch (record.isEmpty() ? "" : Json.text(Json.object(record), "phase")) {
            case "COPYING" -> Phase.COPYING;
            case "JOINING" -> Phase.JOINING;
            default -> other.state() == State.MOVED && other.hasRegistrations() ? Phase.OPENED : Phase.NONE;
        };
    }

    private void enter(Phase next) {
        if (next != phase) {
            phase = next;
            cluster.world().trace().line("live move: " + next + " " + usable.text(RECORD));
            listener.accept(next);
        }
    }

    /** After a move, a broker with a valid lease must be registered in the store that elects leaders (K-01). */
    void checkLeases() {
        if (openings == 0 || oracle.logs().haveSessionsEndedEarly()) {
            return;
        }
        for (SimBroker broker : cluster.brokers()) {
            SimBroker.BrokerProcess process = broker.process();
            SeenBroker last = oracle.lastIncarnation(broker.id);
            if (process != null
                    && last != null
                    && !oracle.registered().containsKey(broker.id)
                    && LaneView.hasLease(process.broker.lanes().get(0), last.incarnation())) {
                throw new SimViolation(
                        "K-01",
                        "a broker has a valid lease but no registration in the store in use: broker=" + broker.id
                                + ", store=" + usable);
            }
        }
    }
}
