package io.tidemark.log.store;

import io.tidemark.log.Log;
import io.tidemark.log.StorageException;
import io.tidemark.log.core.LogMaintenance;
import io.tidemark.log.thread.Headroom;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The listeners of {@link Log#onFailure}, until they are called or their log is closed. Thread-safe. */
public final class FailureListeners {
    private record Entry(Log log, Consumer<StorageException> listener) {}

    private record Call(Consumer<StorageException> listener, StorageException failure) {}

    private final List<Entry> entries = new ArrayList<>();

    FailureListeners() {}

    synchronized void add(Log log, Consumer<StorageException> listener) {
        entries.add(new Entry(log, listener));
    }

    synchronized void remove(Log log) {
        for (int i = entries.size() - 1; i >= 0; i--) {
            if (entries.get(i).log == log) {
                entries.remove(i);
            }
        }
    }

    /** Calls the listeners of failed logs. The caller holds no lock, so that they can close a log. */
    public void run() {
        for (Call call = take(); call != null; call = take()) {
            try {
                call.listener.accept(call.failure);
            } catch (final RuntimeException | Error e) {
                System.getLogger(Log.class.getName()).log(System.Logger.Level.ERROR, "failure listener threw", e);
            }
        }
    }

    /** A listener is called only once, so not while the heap is full. */
    private synchronized @Nullable Call take() {
        for (int i = 0; i < entries.size(); i++) {
            final Entry entry = entries.get(i);
            if (entry.log.isFailed()) {
                if (!Headroom.hasHeap()) {
                    return null;
                }
                final Call call =
                        new Call(entry.listener, LogMaintenance.of(entry.log).failure());
                entries.remove(i);
                return call;
            }
        }
        return null;
    }
}
