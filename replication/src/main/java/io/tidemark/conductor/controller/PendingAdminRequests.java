package io.tidemark.conductor.controller;

import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.TopicChange;
import io.tidemark.metadata.image.TopicState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Tracks a term's admin requests and the broker acknowledgements that their replies wait for. */
final class PendingAdminRequests {
    static final int REQUESTS_MAX = 256;

    private final int brokerId;
    private final Map<Long, Request> requests = new HashMap<>();
    private final ReplicaReplies replies = new ReplicaReplies();
    private long lastRequestId;
    private long nowNs;

    private static final class Request {
        private final Consumer<@Nullable AdminResult> reply;
        private final long deadlineNs;
        private ReplicaReplies.@Nullable Wait wait;
        private String timedOut = "";

        private Request(Consumer<@Nullable AdminResult> reply, long deadlineNs) {
            this.reply = reply;
            this.deadlineNs = deadlineNs;
        }
    }

    PendingAdminRequests(int brokerId) {
        this.brokerId = brokerId;
    }

    boolean hasRoom() {
        return requests.size() < REQUESTS_MAX;
    }

    /** Adds a request and returns its id. The reply waits up to {@code waitNs} for brokers. */
    long begin(Consumer<@Nullable AdminResult> reply, long now, long waitNs) {
        nowNs = now;
        long requestId = ++lastRequestId;
        requests.put(requestId, new Request(reply, now + waitNs));
        return requestId;
    }

    /** Makes the reply wait for the brokers of the new replicas. Must be called before the change is stored. */
    void awaitReplicas(long requestId, TopicChange change) {
        Request request = requests.get(requestId);
        if (request != null) {
            request.wait = replies.listen(change, brokerId);
            request.timedOut = "the topic is stored, but not every broker with a replica acknowledged it before the "
                    + "timeout: " + named(change.topic());
        }
    }

    /** Makes the reply wait until each registered broker has acknowledged the deletion or left. */
    void awaitDeletion(long requestId, TopicState topic, Set<Integer> registered) {
        Request request = requests.get(requestId);
        if (request != null) {
            Set<Integer> others = new TreeSet<>(registered);
            others.remove(brokerId);
            request.wait = replies.listen(topic.topicId(), others);
            request.timedOut =
                    "the topic is deleted, but not every broker acknowledged it before the timeout: " + named(topic);
        }
    }

    private static String named(TopicState topic) {
        return "topic=" + topic.name() + ", topicId=" + topic.topicId();
    }

    void reply(long requestId, AdminResult result) {
        Request request = requests.get(requestId);
        if (request == null) {
            return;
        }
        ReplicaReplies.Wait wait = request.wait;
        if (wait != null && result instanceof AdminResult.Done done && request.deadlineNs - nowNs > 0) {
            replies.await(wait, request.deadlineNs, missing -> {
                if (requests.remove(requestId) != null) {
                    request.reply.accept(missing.isEmpty() ? result : timedOut(request, done, missing));
                }
            });
            return;
        }
        if (wait != null) {
            replies.forget(wait);
        }
        requests.remove(requestId);
        request.reply.accept(result);
    }

    private static AdminResult timedOut(Request request, AdminResult.Done done, Set<Integer> missing) {
        return new AdminResult.Unanswered(
                done.topic(),
                request.timedOut + ", pendingBrokers=" + missing
                        + "; they apply the change once they are reachable; check that they are running, and that"
                        + " the controller can reach the addresses that 'tidemark cluster describe' shows for them"
                        + " (host, advertised.host)");
    }

    void acknowledged(int broker, List<StoredPartition> states, List<UUID> deleted) {
        replies.acknowledged(broker, states);
        replies.deletionsAcknowledged(broker, deleted);
    }

    void brokersChanged(Set<Integer> registered) {
        replies.brokersChanged(registered);
    }

    int tick(long now) {
        nowNs = now;
        return replies.tick(now);
    }

    boolean isBusy() {
        return replies.isBusy();
    }

    /** Drops all requests and returns their callbacks. */
    List<Consumer<@Nullable AdminResult>> close() {
        List<Consumer<@Nullable AdminResult>> pending =
                requests.values().stream().map(request -> request.reply).toList();
        requests.clear();
        return pending;
    }
}
