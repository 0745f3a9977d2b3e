package io.tidemark.conductor.controller;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.ControllerRequest;
import io.tidemark.controller.PartitionResult;
import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Leadership;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.metadata.AdminInboxJson;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataKeys;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles the reassignments and preferred leader elections that an operator writes under {@code /admin}, for one term.
 * A key is deleted once all its entries are handled; progress is then tracked in the partition states. Invalid entries
 * are logged and do not block the others.
 *
 * <p>The delete is conditional, so a value that was replaced meanwhile is handled too. After a failover the next
 * controller repeats the request, which is idempotent.
 */
final class AdminInboxes {
    /** The controller term that executes the requests. */
    interface Context {
        /** Submits a request; returns false if too many are pending. The result is null if the term ends first. */
        boolean submit(ControllerRequest request, Consumer<@Nullable AdminResult> reply);

        /** Runs an action after a backoff. */
        void later(Runnable action);

        void superseded(String reason);

        void attemptFailed(Throwable cause);

        void inboxRejected(Key key, String reason);
    }

    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final Leadership leadership;
    private final Context context;
    private final Watch watch;
    private final Map<Key, Version> taken = new HashMap<>();
    private boolean isClosed;

    AdminInboxes(Coordination coordination, Executor conductor, Leadership leadership, Context context) {
        this.coordination = coordination;
        this.calls = new CoordinationCalls(conductor);
        this.leadership = leadership;
        this.context = context;
        this.watch = coordination.watch(MetadataKeys.ADMIN, new WatchListener() {
            @Override
            public void onSnapshot(Listing state) {
                conductor.execute(() -> state.entries().forEach(AdminInboxes.this::handle));
            }

            @Override
            public void onChanges(List<Change> changes, long revision) {
                conductor.execute(() -> {
                    for (Change change : changes) {
                        if (change instanceof Change.Put put) {
                            handle(put.entry());
                        }
                    }
                });
            }
        });
    }

    void close() {
        isClosed = true;
        watch.close();
    }

    private void handle(Entry entry) {
        boolean isInbox = entry.key().equals(MetadataKeys.REASSIGN_PARTITIONS)
                || entry.key().equals(MetadataKeys.PREFERRED_REPLICA_ELECTION);
        if (isClosed || !isInbox || entry.version().equals(taken.put(entry.key(), entry.version()))) {
            return;
        }
        AdminInboxJson content;
        try {
            content = entry.key().equals(MetadataKeys.REASSIGN_PARTITIONS)
                    ? AdminInboxJson.reassignments(entry.key().path(), entry.value())
                    : AdminInboxJson.elections(entry.key().path(), entry.value());
        } catch (MetadataFormatException broken) {
            context.inboxRejected(entry.key(), String.valueOf(broken.getMessage()));
            delete(entry);
            return;
        }
        content.problems().forEach(problem -> context.inboxRejected(entry.key(), problem));
        submit(entry, content);
    }

    private void submit(Entry entry, AdminInboxJson content) {
        if (isClosed) {
            return;
        }
        // An empty list in a file means nothing, not everything.
        if (content.changes().targets().isEmpty() && !content.isForAll()) {
            delete(entry);
            return;
        }
        boolean isTaken = context.submit(content.changes(), result -> {
            if (result != null) {
                report(entry.key(), result);
                delete(entry);
            }
        });
        if (!isTaken) {
            context.later(() -> submit(entry, content));
        }
    }

    private void report(Key key, AdminResult result) {
        if (result instanceof AdminResult.Partitions partitions) {
            for (PartitionResult one : partitions.results()) {
                boolean isMet = one.outcome() == PartitionResult.Outcome.DONE
                        || one.outcome() == PartitionResult.Outcome.NO_CHANGE;
                if (!isMet) {
                    context.inboxRejected(key, one.message());
                }
            }
        } else if (result instanceof AdminResult.Rejected rejected) {
            context.inboxRejected(key, rejected.message());
        }
    }

    private void delete(Entry entry) {
        if (isClosed) {
            return;
        }
        Txn txn = leadership
                .guard(Txn.builder().delete(entry.key(), entry.version()))
                .build();
        calls.then(
                coordination.commit(txn),
                result -> {
                    if (!isClosed && result instanceof TxnResult.Conflict conflict && conflict.opIndex() > 0) {
                        context.superseded(
                                "a write to an inbox was fenced by a later controller epoch: key=" + entry.key());
                    }
                },
                failure -> {
                    if (!isClosed) {
                        context.attemptFailed(failure);
                        context.later(() -> delete(entry));
                    }
                });
    }
}
