package io.tidemark.client.internal.consumer;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.GroupRequests;
import io.tidemark.client.internal.agent.OffsetsCall;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Headroom;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Turns a consumer's positions and explicit offsets into commit requests. Consumer thread only, except where noted. */
final class GroupCommits {
    /** The heap for the incomplete commits of all consumers of a client. */
    static final int MEMORY_BYTES = 8 * 1024 * 1024;

    private static final int COMMIT_BYTES = 512;
    private static final int OFFSET_BYTES = 160;
    private static final int MEMORY_WAIT_SECONDS = 2;

    private final ClientAgent.Context context;
    private final Assignment assignment;
    private final Fetcher fetcher;
    private final GroupRequests requests;
    private final Semaphore memory;
    private final AtomicInteger incomplete = new AtomicInteger();
    private boolean isStalled;

    GroupCommits(
            ClientAgent.Context context,
            Assignment assignment,
            Fetcher fetcher,
            GroupRequests requests,
            Semaphore memory) {
        this.context = context;
        this.assignment = assignment;
        this.fetcher = fetcher;
        this.requests = requests;
        this.memory = memory;
    }

    /** Commits the positions, including those that are still being rewound to the log start. */
    CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> positions(Membership sender) {
        // In this order: a rewind that is resolved between the two calls is then in both results, not in neither.
        final List<TopicPartition> rewound = assignment.rewinding();
        final Map<TopicPartition, OffsetAndMetadata> offsets = assignment.positions();
        rewound.removeIf(offsets::containsKey);
        GroupRequests.checkSizes(offsets);
        return send(new Commit(sender, offsets, Map.of(), rewound, false), offsets);
    }

    /**
     * Adds the topic ids and missing leader epochs that the consumer has seen. Takes ownership of the map.
     *
     * @param holdsFetched whether the application still has the fetched records after the offsets. If not, it has
     *     missed a tombstone among them that compaction removes
     */
    CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> explicit(
            Membership sender, Map<TopicPartition, OffsetAndMetadata> offsets, boolean holdsFetched) {
        final Map<TopicPartition, OffsetAndMetadata> completed = new LinkedHashMap<>(offsets);
        final Map<TopicPartition, UUID> ids = new HashMap<>();
        offsets.forEach((name, at) -> {
            final SeenEpochs seen = assignment.seen(name);
            if (seen != null && seen.topicId() != null) {
                ids.put(name, seen.topicId());
                if (at.leaderEpoch() < 0) {
                    completed.put(
                            name, new OffsetAndMetadata(at.offset(), seen.epochBefore(at.offset()), at.metadata()));
                }
            }
        });
        return send(new Commit(sender, completed, ids, List.of(), holdsFetched), offsets);
    }

    private record Commit(
            Membership sender,
            Map<TopicPartition, OffsetAndMetadata> offsets,
            Map<TopicPartition, UUID> topicIds,
            List<TopicPartition> rewound,
            boolean holdsFetched) {}

    private CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> send(
            Commit commit, Map<TopicPartition, OffsetAndMetadata> reported) {
        if (commit.offsets.isEmpty() && commit.rewound.isEmpty()) {
            return CompletableFuture.completedFuture(reported);
        }
        final CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> result = new CompletableFuture<>();
        final int bytes = bytesOf(commit);
        final Runnable release = () -> {
            memory.release(bytes);
            incomplete.decrementAndGet();
        };
        final var unused = result.whenComplete((offsets, failure) -> release.run());
        Headroom.requireStack();
        if (!reserve(bytes)) {
            return CompletableFuture.failedFuture(
                    new BackPressureException("too many commits are waiting for their coordinator: group="
                            + requests.group() + ", commits=" + incomplete.get()
                            + "; this one was not sent; commit less often, or wait for the results"));
        }
        try {
            context.agent().execute(() -> {
                try {
                    enqueue(commit, reported, result);
                } catch (TidemarkException e) {
                    result.completeExceptionally(e);
                }
            });
        } catch (RuntimeException | Error e) {
            release.run();
            throw e;
        }
        return result;
    }

    /** A consumer's only commit counts as nothing, so that a group without a coordinator cannot stop the others. */
    private int bytesOf(Commit commit) {
        long bytes = COMMIT_BYTES;
        for (OffsetAndMetadata offset : commit.offsets.values()) {
            bytes += OFFSET_BYTES + offset.metadata().length();
        }
        return incomplete.get() == 0 ? 0 : (int) Math.min(MEMORY_BYTES / 4, bytes);
    }

    /** Waits briefly for earlier commits, unless the previous wait was in vain. */
    private boolean reserve(int bytes) {
        boolean reserved = memory.tryAcquire(bytes);
        try {
            if (!reserved && !isStalled && !context.agent().isOwnThread()) {
                reserved = memory.tryAcquire(bytes, MEMORY_WAIT_SECONDS, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        isStalled = !reserved;
        incomplete.addAndGet(reserved ? 1 : 0);
        return reserved;
    }

    /** If a log start cannot be looked up, the other offsets are stored and the result fails. Client thread only. */
    private void enqueue(
            Commit commit,
            Map<TopicPartition, OffsetAndMetadata> reported,
            CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> result) {
        final List<GroupOffset> offsets = withTopicIds(commit);
        final long deadlineNs = Deadlines.after(context.clock().nanoTime(), context.requestTimeoutNs());
        final CompletableFuture<?> lookups = CompletableFuture.allOf(commit.rewound.stream()
                .map(name -> OffsetsCall.bounds(context, name, deadlineNs).thenAccept(log -> {
                    offsets.add(new GroupOffset(name.topic(), log.topicId(), name.partition(), log.start(), -1, ""));
                    reported.put(name, new OffsetAndMetadata(log.start()));
                }))
                .toArray(CompletableFuture<?>[]::new));
        final GroupRequests.Callback callback = (reply, failure) -> {
            if (failure != null && !deniesOnlyOthers(reply, offsets)) {
                result.completeExceptionally(failure);
            } else if (lookups.isCompletedExceptionally()) {
                final GroupReply found = GroupRequests.replyOf(lookups.thenApply(done -> GroupReply.OK));
                result.completeExceptionally(new TidemarkException(
                        found.code(),
                        "cannot commit a seek to the beginning: " + requests.describe(found),
                        null,
                        true));
            } else {
                result.complete(reported);
            }
        };
        if (commit.rewound.isEmpty()) {
            requests.enqueue(new GroupRequest.Commit(requests.group(), commit.sender, offsets), callback);
        } else {
            requests.enqueueCommit(commit.sender, () -> lookups.handle((done, failure) -> offsets), callback);
        }
    }

    /**
     * A denial that lists topics says that all other offsets are stored. The request may have merged several commits,
     * of which only those with a listed topic have failed.
     */
    private static boolean deniesOnlyOthers(GroupReply reply, List<GroupOffset> offsets) {
        return reply.code() == ErrorCode.AUTHORIZATION_FAILED
                && !reply.offsets().isEmpty()
                && offsets.stream().noneMatch(at -> reply.offsets().contains(GroupOffset.hidden(at.topicId())));
    }

    /** Prefers the id of the topic that was read, so that a recreated one inherits no position. Client thread only. */
    private List<GroupOffset> withTopicIds(Commit commit) {
        final Map<TopicPartition, UUID> read = new HashMap<>(commit.topicIds);
        final Map<TopicPartition, TombstoneCheck> checks = new HashMap<>();
        for (AssignedPartition partition : fetcher.partitions()) {
            checks.put(partition.name(), partition.fetch.tombstones);
            if (partition.fetch.topicId() != null) {
                read.putIfAbsent(partition.name(), partition.fetch.topicId());
            }
        }
        final List<GroupOffset> result = new ArrayList<>();
        commit.offsets.forEach((name, at) -> {
            final TopicDescription topic = context.metadata().view().topic(name.topic());
            if (topic == null) {
                throw new UnknownTopicException("cannot commit for an unknown topic: topic=" + name.topic());
            }
            final UUID id = read.getOrDefault(name, topic.topicId());
            final TombstoneCheck check = checks.get(name);
            final long safeBelow =
                    check == null ? GroupOffset.UNCHECKED : check.toCommit(at.offset(), commit.holdsFetched);
            result.add(new GroupOffset(
                    name.topic(), id, name.partition(), at.offset(), at.leaderEpoch(), at.metadata(), safeBelow));
        });
        return result;
    }
}
