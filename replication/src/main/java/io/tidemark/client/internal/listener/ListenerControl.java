package io.tidemark.client.internal.listener;

import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What the application holds of a listener. Each start makes a new {@link ClientListener}. Thread-safe. */
final class ListenerControl implements Listener {
    private final Listeners owner;
    private final ListenerSettings settings;
    private final Handling<?> handling;
    private volatile @Nullable ClientListener latest;
    private volatile boolean isClosed;

    ListenerControl(Listeners owner, ListenerSettings settings, Handling<?> handling) {
        this.owner = owner;
        this.settings = settings;
        this.handling = handling;
    }

    @Override
    public ListenerStatus status() {
        final ClientListener started = latest;
        if (started != null) {
            return started.status();
        }
        return new ListenerStatus(
                settings.topic(), settings.group(), ListenerStatus.State.CLOSED, List.of(), List.of(), 0, 0);
    }

    @Override
    public long waiting() {
        final ClientListener started = latest;
        return started == null ? 0 : started.waiting();
    }

    @Override
    public boolean forEachDeliverable(Consumer<ConsumedRecord> action) {
        final Client client = owner.client();
        // A committed read would end at an open transaction, and miss the records behind it.
        final DeliverableRecords.TopicReader reader = (topic, wantsMore) ->
                StoredRecords.read(client, topic, IsolationLevel.READ_UNCOMMITTED, Long.MAX_VALUE, wantsMore);
        return new DeliverableRecords(client.admin(), client::consumer, reader, settings, action).read();
    }

    @Override
    public void pause() {
        handling.isPaused().set(true);
    }

    @Override
    public void resume() {
        handling.isPaused().set(false);
    }

    @Override
    public boolean isPaused() {
        return handling.isPaused().get();
    }

    @Override
    public synchronized void start() {
        if (isClosed) {
            throw new ClientClosedException("the listener is closed: " + settings.describe());
        }
        if (latest == null || latest.isClosed()) {
            latest = owner.start(settings, handling);
        }
    }

    /** Waits for the handlers without the lock, because they may call this class. */
    @Override
    public void stop() {
        final ClientListener started;
        synchronized (this) {
            started = latest;
        }
        if (started != null) {
            started.close();
        }
    }

    @Override
    public void close() {
        isClosed = true;
        stop();
    }
}
