package io.tidemark.conductor.cluster;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.TopicState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads all partition states and tombstones from the initial snapshots of two short-lived watches. Tombstones are read
 * last, so a topic that is deleted in between appears in both results instead of neither.
 */
public final class StateReader {
    /** Receives the result on the conductor's thread. */
    @FunctionalInterface
    public interface Receiver {
        /** Receives all states, possibly including those of deleted topics, and the topics that have a tombstone. */
        public void read(List<StoredPartition> states, List<UUID> deleted);
    }

    private final Coordination coordination;
    private final Executor conductor;
    private final Consumer<MetadataFormatException> onMalformed;
    private @Nullable Watch watch;
    private int reading;

    public StateReader(Coordination coordination, Executor conductor, Consumer<MetadataFormatException> onMalformed) {
        this.coordination = coordination;
        this.conductor = conductor;
        this.onMalformed = onMalformed;
    }

    /** Starts a read, cancelling any that is in progress. */
    public void read(Receiver receiver) {
        close();
        int current = ++reading;
        watch = coordination.watch(MetadataKeys.TOPICS, new Once(current, topics -> {
            List<StoredPartition> states = decode(topics);
            watch = coordination.watch(
                    MetadataKeys.TOMBSTONES,
                    new Once(current, tombstones -> receiver.read(states, topicIds(tombstones))));
        }));
    }

    public boolean isReading() {
        return watch != null;
    }

    /** Delivers the first snapshot of the current read and closes the watch. */
    private final class Once implements WatchListener {
        private final int current;
        private final Consumer<List<Entry>> receiver;
        private boolean isTaken;

        private Once(int current, Consumer<List<Entry>> receiver) {
            this.current = current;
            this.receiver = receiver;
        }

        @Override
        public void onSnapshot(Listing state) {
            conductor.execute(() -> {
                Watch own = watch;
                if (current == reading && !isTaken) {
                    isTaken = true;
                    watch = null;
                    if (own != null) {
                        own.close();
                    }
                    receiver.accept(state.entries());
                }
            });
        }

        @Override
        public void onChanges(List<Change> changes, long revision) {
            // Only the snapshot is needed; the controller sends later changes.
        }
    }

    private static List<UUID> topicIds(List<Entry> tombstones) {
        return tombstones.stream()
                .map(entry -> MetadataKeys.tombstoneOf(entry.key()))
                .flatMap(Optional::stream)
                .toList();
    }

    public void close() {
        reading++;
        Watch open = watch;
        watch = null;
        if (open != null) {
            open.close();
        }
    }

    private List<StoredPartition> decode(List<Entry> entries) {
        List<StoredPartition> states = new ArrayList<>();
        new TopicEntries(onMalformed).read(entries, new TopicEntries.Receiver() {
            @Override
            public void topic(TopicState topic) {
                // Each partition state carries its topic.
            }

            @Override
            public void partition(StoredPartition partition) {
                states.add(partition);
            }
        });
        return states;
    }
}
