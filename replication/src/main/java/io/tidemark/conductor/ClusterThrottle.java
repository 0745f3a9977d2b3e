package io.tidemark.conductor;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.fetch.ReplicationThrottle;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.ErrorCode;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Stores the cluster's replication throttle, and applies the stored value to this broker. Owned by the conductor. */
final class ClusterThrottle {
    private static final Key KEY = MetadataKeys.REPLICATION_THROTTLE;
    private static final Key SAVED = MetadataKeys.SAVED_THROTTLE;

    private final Coordination coordination;
    private final ReplicationThrottle throttle;
    private final CoordinationCalls calls;
    private final ConductorEventLogger log;
    private final Watch watch;

    ClusterThrottle(ConductorContext context, Executor conductor, ConductorEventLogger log) {
        this.coordination = context.coordination();
        this.throttle = context.throttle();
        this.calls = new CoordinationCalls(conductor);
        this.log = log;
        this.watch = coordination.watch(KEY, new WatchListener() {
            @Override
            public void onSnapshot(Listing state) {
                conductor.execute(() -> apply(state.find(KEY)));
            }

            @Override
            public void onChanges(List<Change> changes, long revision) {
                for (Change change : changes) {
                    if (change instanceof Change.Put put && put.entry().key().equals(KEY)) {
                        conductor.execute(() -> apply(Optional.of(put.entry())));
                    } else if (change instanceof Change.Deleted deleted
                            && deleted.key().equals(KEY)) {
                        conductor.execute(() -> apply(Optional.empty()));
                    }
                }
            }
        });
    }

    void close() {
        watch.close();
    }

    /** Stores the command's rate, if it has one, and replies with the stored rate. The client retries failures. */
    void handle(AdminCommand command, Consumer<AdminReply> reply) {
        String text = command.settings().get(AdminSettings.THROTTLE_BYTES);
        OptionalLong rate;
        try {
            AdminCommands.checkKeys(command, AdminSettings.THROTTLE_BYTES, AdminSettings.TEMPORARY);
            rate = text == null || text.isEmpty()
                    ? OptionalLong.empty()
                    : OptionalLong.of(MetadataJson.decodeRate(
                            AdminSettings.THROTTLE_BYTES, text.getBytes(StandardCharsets.UTF_8)));
        } catch (IllegalArgumentException | MetadataFormatException invalid) {
            reply.accept(AdminReply.of(ErrorCode.INVALID_REQUEST, String.valueOf(invalid.getMessage())));
            return;
        }
        calls.then(
                coordination.get(KEY, ReadMode.LINEARIZABLE),
                stored -> {
                    if (text == null) {
                        reply.accept(success(decode(stored)));
                        return;
                    }
                    boolean isTemporary = command.settings().containsKey(AdminSettings.TEMPORARY);
                    calls.then(
                            coordination.get(SAVED, ReadMode.LINEARIZABLE),
                            saved -> change(stored, saved, rate, isTemporary, reply),
                            cause -> reply.accept(failure(cause)));
                },
                cause -> reply.accept(failure(cause)));
    }

    /**
     * Only the first temporary rate saves the lasting one. Suppose that a command lowers 100 MB/s to 10 MB/s, and is
     * killed. If its second run saved the rate again, 10 MB/s would be restored at the end.
     */
    private void change(
            Optional<Entry> stored,
            Optional<Entry> saved,
            OptionalLong rate,
            boolean isTemporary,
            Consumer<AdminReply> reply) {
        Txn.Builder txn = Txn.builder();
        if (isTemporary && rate.isPresent()) {
            if (saved.isEmpty()) {
                txn.create(SAVED, stored.map(Entry::value).orElse(new byte[0]));
            }
            write(txn, stored, rate, reply);
        } else if (saved.isPresent()) {
            txn.delete(SAVED, saved.get().version());
            write(txn, stored, isTemporary ? decode(saved.filter(entry -> entry.value().length > 0)) : rate, reply);
        } else if (isTemporary || (stored.isEmpty() && rate.isEmpty())) {
            reply.accept(success(decode(stored)));
        } else {
            write(txn, stored, rate, reply);
        }
    }

    private void write(Txn.Builder txn, Optional<Entry> stored, OptionalLong rate, Consumer<AdminReply> reply) {
        if (stored.isEmpty()) {
            rate.ifPresent(value -> txn.create(KEY, MetadataJson.encodeNumber(value)));
        } else if (rate.isEmpty()) {
            txn.delete(KEY, stored.get().version());
        } else {
            txn.update(
                    KEY,
                    MetadataJson.encodeNumber(rate.getAsLong()),
                    stored.get().version());
        }
        calls.then(
                coordination.commit(txn.build()),
                result -> reply.accept(
                        result.isCommitted()
                                ? success(rate)
                                : AdminReply.of(
                                        ErrorCode.BACK_PRESSURE,
                                        "conflicting write: key=" + KEY + ", result=" + result)),
                cause -> reply.accept(failure(cause)));
    }

    private void apply(Optional<Entry> stored) {
        if (throttle.override(decode(stored))) {
            long rate = throttle.bytesPerSecond();
            log.throttleChanged(rate == ReplicationThrottle.UNLIMITED ? "unlimited" : rate + " bytes/s");
        }
    }

    /** A malformed value counts as absent. */
    private OptionalLong decode(Optional<Entry> stored) {
        try {
            return stored.isEmpty()
                    ? OptionalLong.empty()
                    : OptionalLong.of(
                            MetadataJson.decodeRate(KEY.path(), stored.get().value()));
        } catch (MetadataFormatException malformed) {
            log.malformedValue(malformed);
            return OptionalLong.empty();
        }
    }

    private static AdminReply success(OptionalLong rate) {
        return AdminReply.of(ErrorCode.NONE, rate.isEmpty() ? "" : Long.toString(rate.getAsLong()));
    }

    private static AdminReply failure(Throwable cause) {
        return AdminReply.of(ErrorCode.COORDINATION_LOST, "cannot access the replication throttle: cause=" + cause);
    }
}
