package io.tidemark.coordination.etcd;

import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.Status;
import io.tidemark.coordination.Change;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.internal.support.RetryPause;
import io.tidemark.coordination.spi.WatchFeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Watches a subtree: reads a snapshot, then streams changes from the next revision. Any interruption (connection loss,
 * compaction, leader loss, rejection) causes a new snapshot. etcd sends all changes of a transaction in one message.
 * Confined to the loop.
 */
final class EtcdWatch implements EtcdConnection.Listener {
    private final EtcdContext context;
    private final EtcdConnection connection;
    private final WatchFeed feed;
    private final KeyRange range;
    private final RetryPause pause = new RetryPause(Duration.ofMillis(20), Duration.ofSeconds(1));
    private @Nullable EtcdRequest stream;
    /** Incremented on each restart, so that stale replies can be ignored. */
    private long generation;

    private boolean snapshotGiven;
    private boolean closed;

    EtcdWatch(EtcdContext context, EtcdConnection connection, WatchFeed feed) {
        this.context = context;
        this.connection = connection;
        this.feed = feed;
        this.range = context.keys().subtree(feed.dir());
    }

    @Override
    public void onUp(EtcdChannel channel) {
        begin(channel);
    }

    private void begin(EtcdChannel channel) {
        endStream();
        long startedGeneration = generation;
        SubtreeReader.Selection all =
                new SubtreeReader.Selection(range, entry -> feed.covers(entry.key()), KeyRange::justAfter);
        new SubtreeReader(
                        context.keys(),
                        all,
                        (request, onPage) -> page(channel, startedGeneration, request, onPage),
                        listing -> follow(channel, startedGeneration, listing))
                .read(false);
    }

    private void endStream() {
        generation++;
        EtcdRequest running = stream;
        stream = null;
        if (running != null) {
            running.cancel();
        }
    }

    private boolean isCurrent(long startedGeneration) {
        return startedGeneration == generation && !closed;
    }

    private void page(
            EtcdChannel channel, long startedGeneration, RangeRequest request, Consumer<RangeResponse> onPage) {
        channel.call(KVGrpc.getRangeMethod(), request, context.timeoutNs(), reply -> {
            if (!isCurrent(startedGeneration)) {
                return;
            }
            RangeResponse response = reply.value();
            if (reply.outcome() == EtcdReply.Outcome.OK && response != null) {
                onPage.accept(response);
            } else {
                failed(channel, reply.status());
            }
        });
    }

    private void follow(EtcdChannel channel, long startedGeneration, Listing listing) {
        context.observeRevision(listing.revision());
        snapshotGiven = true;
        feed.snapshot(listing);
        WatchCreateRequest create = WatchCreateRequest.newBuilder()
                .setKey(range.from())
                .setRangeEnd(range.to())
                .setStartRevision(listing.revision() + 1)
                .build();
        WatchRequest request =
                WatchRequest.newBuilder().setCreateRequest(create).build();
        stream = channel.open(WatchGrpc.getWatchMethod(), request, new EtcdChannel.Receiver<>() {
            @Override
            public void onResponse(WatchResponse response) {
                if (isCurrent(startedGeneration)) {
                    received(channel, response);
                }
            }

            @Override
            public void onEnd(Status status) {
                if (isCurrent(startedGeneration)) {
                    failed(channel, status);
                }
            }
        });
    }

    private void received(EtcdChannel channel, WatchResponse response) {
        if (response.getCanceled()) {
            // etcd 3.4 reports an expired token as "permission denied". The next snapshot detects a real denial.
            failed(
                    channel,
                    Status.ABORTED.withDescription("the member ended the watch: reason=" + response.getCancelReason()
                            + ", compactedRevision=" + response.getCompactRevision()));
            return;
        }
        if (response.getEventsCount() == 0) {
            return;
        }
        pause.reset();
        List<Change> changes = new ArrayList<>();
        long revision = 0;
        for (Event event : response.getEventsList()) {
            revision = Math.max(revision, event.getKv().getModRevision());
            change(event, changes);
        }
        context.observeRevision(revision);
        feed.changes(changes, revision);
    }

    private void change(Event event, List<Change> changes) {
        if (event.getType() == Event.EventType.DELETE) {
            context.keys()
                    .key(event.getKv().getKey())
                    .ifPresent(key ->
                            changes.add(new Change.Deleted(key, event.getKv().getModRevision())));
        } else {
            context.keys().entry(event.getKv()).ifPresent(entry -> changes.add(new Change.Put(entry)));
        }
    }

    private void failed(EtcdChannel channel, Status status) {
        endStream();
        String servers = context.address().servers();
        if (EtcdErrors.isDeniedByAuth(status)) {
            feed.refuse(EtcdErrors.denied(status, "watch dir=" + feed.dir(), servers));
        } else {
            feed.degraded(new ConnectionLostException("etcd watch was interrupted and will resynchronize: dir="
                    + feed.dir() + ", reason=" + EtcdErrors.describe(status) + ", servers=" + servers));
        }
        if (status.getCode() == Status.Code.UNAVAILABLE || EtcdErrors.isStaleToken(status)) {
            connection.lost(channel, EtcdErrors.describe(status));
        }
        long startedGeneration = generation;
        context.loop().scheduleNs(pause.nextNs(), () -> {
            // After a connection loss, onUp restarts the watch instead.
            if (isCurrent(startedGeneration)) {
                connection.ifUp().ifPresent(this::begin);
            }
        });
    }

    @Override
    public void onDown(ConnectionLostException cause) {
        endStream();
        if (snapshotGiven) {
            feed.degraded(cause);
        }
    }

    @Override
    public void onDenied(CoordinationException cause) {
        feed.refuse(cause);
    }

    void close() {
        closed = true;
        endStream();
        connection.remove(this);
    }
}
