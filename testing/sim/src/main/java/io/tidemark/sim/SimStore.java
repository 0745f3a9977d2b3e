package io.tidemark.sim;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Version;
import io.tidemark.coordination.local.LocalFaults;
import io.tidemark.coordination.local.LocalStore;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One of the two simulated coordination stores, and the oracle's copy of its keys. Both count revisions and session
 * ids from the same start, so their numbers often coincide.
 */
final class SimStore {
    static final String CLUSTER_ID = "/cluster/id";
    static final String DIVERGED = "/brokers/diverged/";
    static final String REGISTRATIONS = "/brokers/ids/";

    /** What the cluster id says about a store. The last three are the first word of a marker. */
    enum State {
        EMPTY,
        OPEN,
        IMPORTING,
        MOVING,
        MOVED
    }

    final String uri;
    final LocalStore service;
    private final SimWorld world;
    private final Map<String, Entry> entries = new TreeMap<>();
    private final Map<Key, Set<Version>> issued = new HashMap<>();
    /** The last value of each registration, including ended ones. */
    private final Map<String, String> lastRegistrations = new HashMap<>();

    private boolean isCommandWriting;

    SimStore(String uri, SimWorld world) {
        this.uri = uri;
        this.world = world;
        this.service = LocalStore.create(world.scheduler()::nowNs);
    }

    LocalFaults faults() {
        return service.faults();
    }

    /** Returns a client without latency or faults, whose callbacks run before its calls return. */
    Coordination connect(String name, Consumer<Throwable> onError) {
        return service.connect(CoordinationConfig.builder()
                .clientName(name)
                .callbackExecutor(Runnable::run)
                .callbackErrorHandler(onError)
                .nanoClock(world.scheduler()::nowNs)
                .build());
    }

    /** Attributes the changes that a request makes to a {@link MoveCommand}. */
    <T> T asCommand(Supplier<T> request) {
        isCommandWriting = true;
        try {
            return request.get();
        } finally {
            isCommandWriting = false;
        }
    }

    boolean isCommandWriting() {
        return isCommandWriting;
    }

    void record(Change change) {
        String path = change.key().path();
        if (change instanceof Change.Put put) {
            entries.put(path, put.entry());
            issued.computeIfAbsent(change.key(), key -> new HashSet<>())
                    .add(put.entry().version());
            if (path.startsWith(REGISTRATIONS)) {
                lastRegistrations.put(path, put.entry().valueText());
            }
        } else {
            entries.remove(path);
        }
    }

    Map<String, Entry> entries() {
        return entries;
    }

    boolean hasIssued(Key key, Version version) {
        return issued.getOrDefault(key, Set.of()).contains(version);
    }

    String lastRegistration(String path) {
        return lastRegistrations.getOrDefault(path, "");
    }

    boolean hasRegistrations() {
        return entries.keySet().stream().anyMatch(path -> path.startsWith(REGISTRATIONS));
    }

    /** Returns an empty string for a missing key. */
    String text(String path) {
        Entry entry = entries.get(path);
        return entry == null ? "" : entry.valueText();
    }

    State state() {
        return switch (text(CLUSTER_ID).split(" ", -1)[0]) {
            case "" -> State.EMPTY;
            case "importing" -> State.IMPORTING;
            case "moving" -> State.MOVING;
            case "moved" -> State.MOVED;
            default -> State.OPEN;
        };
    }

    @Override
    public String toString() {
        return uri;
    }
}
