package io.tidemark.coordinator.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A coordinator with a log in memory and a manual clock. */
abstract class CoordinatorCase {
    static final int SESSION_MS = 10_000;
    static final int REBALANCE_MS = 15_000;
    static final UUID TOPIC_ID = new UUID(1, 2);

    final List<GroupLog.Entry> log = new ArrayList<>();
    final List<String> removed = new ArrayList<>();
    final List<String> warnings = new ArrayList<>();
    final GroupEvents events = new GroupEvents() {
        @Override
        public void onNearlyFull(long usedBytes, long limitBytes) {
            warnings.add("nearly full");
        }

        @Override
        public void onRejected(String reason) {
            warnings.add(reason);
        }

        @Override
        public void onRemoved(String group, long idleMs, boolean isForRoom) {
            removed.add(group);
        }
    };
    final Map<String, Integer> partitionCounts = new HashMap<>();
    final Map<String, UUID> consumedTopics = new HashMap<>();
    GroupSettings settings = GroupFixtures.settings(Long.MAX_VALUE, 0, 8 << 20);
    int topicIdHash;
    boolean appendsFail;
    int recordBytesMax = Integer.MAX_VALUE;
    boolean topicExists = true;
    int epoch;
    long nowMs;
    GroupCoordinator coordinator = load();

    GroupCoordinator load() {
        GroupCoordinator next = new GroupCoordinator(
                ++epoch,
                settings,
                (entries, transaction) -> {
                    if (appendsFail) {
                        return new GroupLog.Result(0, GroupReply.of(ErrorCode.COORDINATOR_NOT_AVAILABLE, ""));
                    }
                    if (entries.stream()
                            .anyMatch(entry -> entry.value() != null && entry.value().length > recordBytesMax)) {
                        return new GroupLog.Result(0, GroupReply.of(ErrorCode.GROUP_MAX_SIZE_REACHED, ""));
                    }
                    log.addAll(entries);
                    return new GroupLog.Result(entries.size(), GroupReply.OK);
                },
                events,
                topic -> new TopicShape(topicIdHash, partitionCounts.getOrDefault(topic, 0)),
                new ConsumedTopics() {
                    @Override
                    public @Nullable UUID idOf(String name) {
                        return consumedTopics.get(name);
                    }

                    @Override
                    public boolean mayInclude(UUID topicId) {
                        return consumedTopics.containsValue(topicId);
                    }
                });
        log.forEach(entry -> assertTrue(next.replay(entry)));
        next.start(nowMs);
        return next;
    }

    void restart(long memoryBytes) {
        settings = GroupFixtures.settings(Long.MAX_VALUE, 0, memoryBytes);
        coordinator = load();
    }

    void advance(long ms) {
        nowMs += ms;
        if (nowMs >= coordinator.deadlineMs()) {
            coordinator.onTime(nowMs, id -> topicExists);
        }
    }

    List<Long> committed() {
        return ok(new GroupRequest.FetchOffsets("g")).offsets().stream()
                .map(GroupOffset::offset)
                .toList();
    }

    static Membership membership(GroupReply joined, String instanceId) {
        return new Membership(joined.memberId(), instanceId, joined.group().generation());
    }

    static GroupRequest heartbeat(Membership sender) {
        return new GroupRequest.Heartbeat("g", sender);
    }

    GroupReply ok(GroupRequest request) {
        return expect(ErrorCode.NONE, request);
    }

    GroupReply expect(ErrorCode code, GroupRequest request) {
        GroupReply reply = done(send(request));
        assertEquals(code, reply.code(), reply.message());
        return reply;
    }

    static GroupReply done(CompletableFuture<GroupReply> reply) {
        assertTrue(reply.isDone());
        return reply.join();
    }

    CompletableFuture<GroupReply> send(GroupRequest request) {
        CompletableFuture<GroupReply> reply = new CompletableFuture<>();
        coordinator.handle(request, result -> assertTrue(reply.complete(result)), nowMs);
        return reply;
    }
}
