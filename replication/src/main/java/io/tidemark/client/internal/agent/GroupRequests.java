package io.tidemark.client.internal.agent;

import io.tidemark.client.CommitFailedException;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.support.AccessFailures;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.SafeDeque;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends one consumer's requests to its coordinator. Commits, offset reads and leaves go one at a time, because retries
 * could reorder them. Client thread only.
 */
public final class GroupRequests {
    /** More than the lookups that follow a request can take. */
    private static final long PREPARE_EXTRA_NS = 3 * EpochSearch.TIMEOUT_NS;

    /** Receives the outcome of a queued request. The failure is null if the reply's code is NONE. */
    public interface Callback {
        void onDone(GroupReply reply, @Nullable TidemarkException failure);
    }

    /** A request, or else a commit whose offsets are computed when it reaches the head of the queue. */
    private record Queued(
            GroupRequest request,
            @Nullable Supplier<CompletableFuture<List<GroupOffset>>> offsets,
            List<Callback> callbacks) {
        void finish(GroupReply reply, @Nullable TidemarkException failure) {
            callbacks.forEach(callback -> callback.onDone(reply, failure));
        }
    }

    private record OffsetKey(UUID topicId, int partition) {}

    private final String group;
    private final ClientAgent.Context context;
    private final CoordinatorRoute route;
    private final ArrayDeque<Queued> queue = new SafeDeque<>();
    /** The call for the head of the queue. */
    private @Nullable GroupCall call;

    /** The computation of the offsets for the head of the queue. */
    private @Nullable CompletableFuture<List<GroupOffset>> preparing;

    private long preparedByNs;
    private @Nullable TidemarkException ended;

    public GroupRequests(String group, ClientAgent.Context context) {
        this.group = group;
        this.context = context;
        this.route = new CoordinatorRoute(context);
    }

    public String group() {
        return group;
    }

    /** Starts a request outside the queue. The coordinator may hold it for {@code waitNs}. */
    public GroupCall start(GroupRequest request, long waitNs) {
        final long deadlineNs = Deadlines.after(context.clock().nanoTime(), context.requestTimeoutNs() + waitNs);
        return context.calls().add(new GroupCall(request, route, deadlineNs));
    }

    public void enqueue(GroupRequest request, Callback callback) {
        if (ended != null) {
            callback.onDone(GroupReply.of(ended.reason(), ""), ended);
            return;
        }
        final Queued last = queue.size() > 1 ? queue.getLast() : null;
        if (last != null
                && last.offsets == null
                && last.request instanceof GroupRequest.Commit earlier
                && request instanceof GroupRequest.Commit later
                && earlier.member().equals(later.member())
                && earlier.offsets().size() + later.offsets().size() <= GroupCodec.ELEMENTS_MAX) {
            // Merging keeps the queue short when commits are made faster than they are replicated.
            final Queued merged = new Queued(merge(earlier, later), null, last.callbacks);
            queue.removeLast();
            queue.add(merged);
        } else {
            queue.add(new Queued(request, null, new ArrayList<>()));
        }
        queue.getLast().callbacks.add(callback);
    }

    /** Enqueues a commit whose offsets need other requests. Later requests wait for it. No offsets mean success. */
    public void enqueueCommit(
            Membership sender, Supplier<CompletableFuture<List<GroupOffset>>> offsets, Callback callback) {
        if (ended != null) {
            callback.onDone(GroupReply.of(ended.reason(), ""), ended);
        } else {
            queue.add(new Queued(new GroupRequest.Commit(group, sender, List.of()), offsets, List.of(callback)));
        }
    }

    private GroupRequest merge(GroupRequest.Commit earlier, GroupRequest.Commit later) {
        final Map<OffsetKey, GroupOffset> merged = new LinkedHashMap<>();
        for (GroupRequest.Commit commit : List.of(earlier, later)) {
            commit.offsets().forEach(offset -> merged.put(new OffsetKey(offset.topicId(), offset.partition()), offset));
        }
        return new GroupRequest.Commit(group, later.member(), List.copyOf(merged.values()));
    }

    public boolean isIdle() {
        return queue.isEmpty();
    }

    public void finishCall() {
        if (call != null && call.result().isDone()) {
            // Removed last, so that the callbacks run again if one of them fails for lack of memory.
            finish(queue.getFirst(), call);
            queue.remove();
            call = null;
        }
    }

    public void startCall() {
        while (call == null && !queue.isEmpty()) {
            final Queued head = queue.getFirst();
            if (head.offsets == null || !(head.request instanceof GroupRequest.Commit commit)) {
                call = start(head.request, 0);
                return;
            }
            final long nowNs = context.clock().nanoTime();
            if (preparing == null) {
                preparing = head.offsets.get();
                preparedByNs = Deadlines.after(Deadlines.after(nowNs, context.requestTimeoutNs()), PREPARE_EXTRA_NS);
            }
            final CompletableFuture<List<GroupOffset>> offsets = preparing;
            if (!offsets.isDone() && !Deadlines.passed(nowNs, preparedByNs)) {
                return;
            }
            if (!offsets.isDone()) {
                // A stage of a future that completes while the heap is full can be lost.
                offsets.completeExceptionally(
                        new TidemarkException(ErrorCode.REQUEST_TIMED_OUT, "timed out looking up the offsets", null));
            }
            if (offsets.isCompletedExceptionally()) {
                final GroupReply reply = replyOf(offsets.thenApply(unused -> GroupReply.OK));
                head.finish(reply, new TidemarkException(reply.code(), describe(reply), null));
                queue.remove();
            } else if (offsets.join().isEmpty()) {
                head.finish(GroupReply.OK, null);
                queue.remove();
            } else {
                call = start(new GroupRequest.Commit(group, commit.member(), offsets.join()), 0);
            }
            preparing = null;
        }
    }

    private void finish(Queued queued, GroupCall done) {
        final GroupReply reply = replyOf(done.result());
        final ErrorCode code = reply.code();
        if (code == ErrorCode.NONE) {
            queued.finish(reply, null);
        } else if (AccessFailures.includes(code)) {
            final TidemarkException denial = AccessFailures.of(code, reply.message());
            final boolean maybeStored = queued.request instanceof GroupRequest.Commit && done.wasRetried();
            queued.finish(reply, maybeStored ? denial.withUnknownOutcome() : denial);
        } else if (queued.request instanceof GroupRequest.Commit) {
            final String text = "the commit failed: " + describe(reply);
            queued.finish(
                    reply,
                    switch (code) {
                        case UNKNOWN_MEMBER_ID,
                                ILLEGAL_GENERATION,
                                REBALANCE_IN_PROGRESS,
                                FENCED_INSTANCE_ID,
                                NON_EMPTY_GROUP ->
                            new CommitFailedException(
                                    code,
                                    text + "; only current members can commit for an active group",
                                    done.wasRetried());
                        default -> new TidemarkException(code, text, null, code.retriable() || done.wasRetried());
                    });
        } else {
            queued.finish(reply, new TidemarkException(code, "a group request failed: " + describe(reply), null));
        }
    }

    public String describe(GroupReply reply) {
        return "group=" + group + ", code=" + reply.code() + ", text="
                + (reply.message().isEmpty() ? reply.code().text() : reply.message());
    }

    /** Returns the reply of a completed request, with a failure turned into its code and message. */
    public static GroupReply replyOf(CompletableFuture<GroupReply> result) {
        return result.exceptionally(thrown -> {
                    final Throwable failure = thrown instanceof CompletionException && thrown.getCause() != null
                            ? thrown.getCause()
                            : thrown;
                    return GroupReply.of(
                            failure instanceof TidemarkException known ? known.reason() : ErrorCode.INTERNAL,
                            String.valueOf(failure.getMessage()));
                })
                .join();
    }

    /** Returns the reply's offsets, without those of earlier topics of the same name. */
    public static Map<TopicPartition, OffsetAndMetadata> currentOffsets(GroupReply reply, MetadataSnapshot view) {
        final Map<TopicPartition, OffsetAndMetadata> offsets = new LinkedHashMap<>();
        for (GroupOffset at : reply.offsets()) {
            final TopicDescription topic = view.topic(at.topic());
            if (topic != null && topic.topicId().equals(at.topicId()) && at.partition() >= 0 && at.offset() >= 0) {
                offsets.put(
                        new TopicPartition(at.topic(), at.partition()),
                        new OffsetAndMetadata(at.offset(), Math.max(-1, at.leaderEpoch()), at.metadata()));
            }
        }
        return offsets;
    }

    public void failAll(TidemarkException reason) {
        ended = reason;
        call = null;
        while (!queue.isEmpty()) {
            queue.getFirst().finish(GroupReply.of(reason.reason(), ""), reason.withUnknownOutcome());
            queue.remove();
        }
    }

    public static void checkSizes(Map<TopicPartition, OffsetAndMetadata> offsets) {
        if (offsets.size() > GroupCodec.ELEMENTS_MAX) {
            throw new IllegalArgumentException(
                    "too many offsets in one commit: count=" + offsets.size() + ", max=" + GroupCodec.ELEMENTS_MAX);
        }
        offsets.forEach((name, offset) -> {
            final long bytes = GroupOffset.metadataBytes(offset.metadata());
            if (bytes > GroupOffset.METADATA_BYTES_MAX) {
                throw new TidemarkException(
                        ErrorCode.OFFSET_METADATA_TOO_LARGE,
                        "offset metadata is too large: partition=" + name + ", bytes=" + bytes + ", max="
                                + GroupOffset.METADATA_BYTES_MAX,
                        null);
            }
        });
    }
}
