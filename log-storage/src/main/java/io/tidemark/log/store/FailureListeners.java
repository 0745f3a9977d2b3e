package io.tidemark.log.store;

import io.tidemark.log.StorageException;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.internal.LoggerNames;
import io.tidemark.log.thread.Headroom;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The listeners of {@code Log.onFailure}, until they are called or their log is closed. Thread-safe. */
public final class FailureListeners {
    private record Entry(OpenLog log, Consumer<StorageException> listener) {}

    private record Call(Consumer<StorageException> listener, StorageException failure) {}

    private final List<Entry> entries = new ArrayList<>();

    FailureListeners() {}

    public synchronized void add(OpenLog log, Consumer<StorageException> listener) {
        entries.add(new Entry(log, listener));
    }

    synchronized void remove(OpenLog log) {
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
                System.getLogger(LoggerNames.LOG).log(System.Logger.Level.ERROR, "failure listener threw", e);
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
                        new Call(entry.listener, entry.log.owners().status().failed("log has failed"));
                entries.remove(i);
                return call;
            }
        }
        return null;
    }
}
