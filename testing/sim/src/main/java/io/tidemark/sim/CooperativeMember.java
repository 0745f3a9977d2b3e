package io.tidemark.sim;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Entry;
import io.tidemark.wire.GroupRequest.Membership;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Behaves like Kafka's classic consumer with a cooperative assignor, which keeps its partitions while it joins. */
final class CooperativeMember extends MixedMember {
    private Membership member = Membership.NONE;
    private List<TopicPartition> assignment = List.of();
    private boolean mustJoin = true;

    CooperativeMember(MixedGroupWorkload workload, int number) {
        super(workload, number);
    }

    static GroupRequest joinWith(String memberId, List<TopicPartition> owned) {
        // The owned partitions follow the subscription, encoded like an assignment without its version.
        byte[] kept = ConsumerProtocol.encodeAssignment(owned);
        ByteBuffer subscription = ByteBuffer.allocate(SUBSCRIPTION.length + kept.length)
                .put(SUBSCRIPTION)
                .put(kept, Short.BYTES, kept.length - Short.BYTES);
        return join(memberId, "", new Entry("cooperative-sticky", subscription.array()));
    }

    @Override
    void poll() {
        if (follow(assignment) && mustJoin) {
            ask(joinWith(member.memberId(), owned()), this::onJoined);
        } else {
            ask(new GroupRequest.Heartbeat(GROUP, member), this::check);
        }
    }

    private void onJoined(GroupReply joined) {
        if (check(joined)) {
            member = new Membership(joined.memberId(), "", joined.group().generation());
            ask(new GroupRequest.Sync(GROUP, member, assign(joined.members())), synced -> {
                if (check(synced)) {
                    assignment = ConsumerProtocol.decodeAssignment(synced.assignment());
                    mustJoin = !assignment.containsAll(owned());
                }
            });
        }
    }

    /** Deals the partitions out, except for those that another member must first give up. */
    private List<Entry> assign(List<GroupReply.Member> members) {
        List<Entry> assignments = new ArrayList<>();
        for (GroupReply.Member each : members) {
            List<TopicPartition> share = new ArrayList<>(workload.partitions());
            share.removeIf(name -> name.partition() % members.size() != assignments.size());
            members.stream()
                    .filter(other -> !other.equals(each))
                    .map(GroupReply.Member::subscription)
                    .map(bytes -> Arrays.copyOfRange(bytes, SUBSCRIPTION.length - Short.BYTES, bytes.length))
                    .forEach(kept -> share.removeAll(ConsumerProtocol.decodeAssignment(kept)));
            assignments.add(new Entry(each.memberId(), ConsumerProtocol.encodeAssignment(share)));
        }
        return assignments;
    }

    /** Handles an error, and returns whether there was none. */
    private boolean check(GroupReply reply) {
        switch (reply.code()) {
            case MEMBER_ID_REQUIRED, UNKNOWN_MEMBER_ID -> restart(reply.memberId());
            case ILLEGAL_GENERATION -> restart(member.memberId());
            default -> mustJoin |= reply.code() == ErrorCode.REBALANCE_IN_PROGRESS;
        }
        return reply.code() == ErrorCode.NONE;
    }

    private void restart(String memberId) {
        member = new Membership(memberId, "", -1);
        assignment = List.of();
        own(assignment);
        mustJoin = true;
    }

    @Override
    void leave() {
        var unused = client.group(new GroupRequest.Leave(GROUP, member.memberId(), ""));
    }

    @Override
    CompletableFuture<Boolean> commit(List<TopicPartition> partitions) {
        return commitAs(member, partitions);
    }
}
