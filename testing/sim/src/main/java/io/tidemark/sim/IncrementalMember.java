package io.tidemark.sim;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Entry;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.GroupRequest.Reconcile;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Behaves like Kafka's consumer with the consumer protocol. Some of its requests arrive again much later. */
final class IncrementalMember extends MixedMember {
    private final String instanceId;
    private final List<GroupRequest> sent = new ArrayList<>();
    private int epoch = Reconcile.JOIN;
    private List<TopicPartition> assignment = List.of();
    /** What the coordinator was last told that the member owns, or null after a failure. */
    private @Nullable List<TopicPartition> reported;

    IncrementalMember(MixedGroupWorkload workload, int number, String instanceId) {
        super(workload, number);
        this.instanceId = instanceId;
    }

    static Reconcile heartbeat(Membership member, @Nullable List<TopicPartition> owned) {
        Entry[] parts = owned == null ? new Entry[0] : new Entry[] {new Entry(Reconcile.NAMES, SUBSCRIPTION)};
        return new Reconcile(
                join(member.memberId(), member.instanceId(), parts),
                member.generation(),
                owned == null ? null : ConsumerProtocol.encodeAssignment(owned));
    }

    @Override
    void poll() {
        follow(assignment);
        if (!sent.isEmpty() && workload.random.nextInt(20) == 0) {
            var unused = client.group(sent.remove(workload.random.nextInt(sent.size())));
        }
        Reconcile request =
                heartbeat(new Membership(name, instanceId, epoch), owned().equals(reported) ? null : owned());
        if (request.owned() != null) {
            sent.add(request);
        }
        reported = owned();
        ask(request, this::onReply);
    }

    private void onReply(GroupReply reply) {
        if (reply.code() == ErrorCode.NONE) {
            epoch = reply.group().generation();
            assignment = ConsumerProtocol.decodeAssignment(reply.assignment());
            return;
        }
        reported = null;
        if (!reply.code().retriable() && reply.code() != ErrorCode.REBALANCE_IN_PROGRESS) {
            epoch = Reconcile.JOIN;
            assignment = List.of();
            own(assignment);
        }
    }

    @Override
    void leave() {
        int leaving = instanceId.isEmpty() ? Reconcile.LEAVE : Reconcile.AWAY;
        var unused = client.group(heartbeat(new Membership(name, instanceId, leaving), null));
    }

    @Override
    CompletableFuture<Boolean> commit(List<TopicPartition> partitions) {
        return commitAs(new Membership(name, instanceId, epoch), partitions);
    }
}
