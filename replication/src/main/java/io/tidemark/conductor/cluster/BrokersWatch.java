package io.tidemark.conductor.cluster;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/** Tracks all broker registrations with one watch, and delivers the events on the conductor's thread. */
public final class BrokersWatch implements WatchListener {
    /** Receives changes of the registrations. */
    public interface Events {
        void brokers(Map<Integer, KnownBroker> registered);

        /** Reports this broker's registration at a store revision; empty if the key does not exist. */
        void ownKey(Optional<Entry> entry, long revision);

        /** Reports a malformed registration, which is skipped. */
        void malformedValue(MetadataFormatException broken);

        /** The watch is degraded, so the broker list may be stale until the next update. */
        void attemptFailed(Throwable cause);
    }

    private final Key ownKey;
    private final Executor conductor;
    private final Events events;
    private final Map<Integer, KnownBroker> known = new TreeMap<>();

    private BrokersWatch(int brokerId, Executor conductor, Events events) {
        this.ownKey = MetadataKeys.brokerId(brokerId);
        this.conductor = conductor;
        this.events = events;
    }

    /** Opens the watch, which the caller must close. */
    public static Watch open(Coordination coordination, int brokerId, Executor conductor, Events events) {
        return coordination.watch(MetadataKeys.BROKER_IDS, new BrokersWatch(brokerId, conductor, events));
    }

    @Override
    public void onSnapshot(Listing state) {
        conductor.execute(() -> {
            known.clear();
            state.entries().forEach(this::put);
            events.brokers(Collections.unmodifiableMap(new TreeMap<>(known)));
            events.ownKey(state.find(ownKey), state.revision());
        });
    }

    @Override
    public void onChanges(List<Change> changes, long revision) {
        conductor.execute(() -> changed(changes));
    }

    @Override
    public void onDegraded(Throwable cause) {
        conductor.execute(() -> events.attemptFailed(cause));
    }

    private void changed(List<Change> changes) {
        for (Change change : changes) {
            if (change instanceof Change.Put put) {
                put(put.entry());
            } else if (change instanceof Change.Deleted deleted) {
                MetadataKeys.brokerOf(deleted.key()).ifPresent(known::remove);
            }
        }
        events.brokers(Collections.unmodifiableMap(new TreeMap<>(known)));
        for (Change change : changes) {
            if (change instanceof Change.Put put && put.entry().key().equals(ownKey)) {
                events.ownKey(Optional.of(put.entry()), put.entry().version().modRevision());
            } else if (change instanceof Change.Deleted deleted && deleted.key().equals(ownKey)) {
                events.ownKey(Optional.empty(), deleted.revision());
            }
        }
    }

    private void put(Entry entry) {
        Optional<Integer> id = MetadataKeys.brokerOf(entry.key());
        if (id.isEmpty()) {
            return;
        }
        try {
            known.put(
                    id.get(),
                    new KnownBroker(MetadataJson.decodeBroker(entry.key().path(), entry.value()), entry.version()));
        } catch (MetadataFormatException broken) {
            known.remove(id.get());
            events.malformedValue(broken);
        }
    }
}
