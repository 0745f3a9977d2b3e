package io.tidemark.client.internal.producer;

import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.CoordinatorRoute;
import io.tidemark.client.internal.agent.GroupCall;
import io.tidemark.client.internal.agent.GroupRequests;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.TransactionRef;
import io.tidemark.wire.TransactionRequest;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A transactional producer's requests to its coordinators, one at a time: its epoch, the partitions of its transaction,
 * and whatever {@link ProducerTransactions} starts. Client thread only.
 */
final class TransactionCalls {
    /** Receives the reply, or a failure as its code and message, and whether an attempt may have taken effect. */
    interface Callback {
        void onDone(GroupReply reply, boolean isOutcomeUnknown);
    }

    private final String id;
    private final int timeoutMs;
    private final ClientAgent.Context context;
    private final ProducerIdentity identity;
    private final CoordinatorRoute route;
    private final Set<Object> added = new HashSet<>();
    private final Map<PartitionId, GroupOffset> wanted = new LinkedHashMap<>();
    private CoordinatorRoute groupRoute;
    private String routedGroup = "";
    private String wantedGroup = "";

    /** The number is that of the last transaction until the next one has added a partition. */
    private TransactionRef transaction = TransactionRef.NONE;

    private boolean needsEpoch = true;
    private boolean isBegun;
    private @Nullable GroupCall call;
    private Callback callback = (reply, isOutcomeUnknown) -> {};

    TransactionCalls(ProducerConfig config, ClientAgent.Context context, ProducerIdentity identity) {
        this.id = Objects.requireNonNull(config.transactionalId());
        this.timeoutMs =
                (int) Math.min(Integer.MAX_VALUE, config.transactionTimeout().toMillis());
        this.context = context;
        this.identity = identity;
        this.route = new CoordinatorRoute(context);
        this.groupRoute = new CoordinatorRoute(context);
    }

    String id() {
        return id;
    }

    int number() {
        return transaction.number();
    }

    /** Returns whether no call is in progress, after passing on the result of one that has ended. */
    boolean finishCall() {
        final GroupCall done = call;
        if (done != null && done.result().isDone()) {
            final GroupReply reply = GroupRequests.replyOf(done.result());
            callback.onDone(reply, done.wasRetried() || done.result().isCompletedExceptionally());
            call = null;
        }
        return call == null;
    }

    private void start(GroupRequest request, long deadlineNs, Callback onDone) {
        callback = onDone;
        call = context.calls()
                .add(new GroupCall(request, request instanceof TransactionRequest ? route : groupRoute, deadlineNs));
    }

    boolean needsEpoch() {
        return needsEpoch;
    }

    /** Requests the next epoch, which aborts an open transaction and restarts the sequences. */
    void init(long deadlineNs, Consumer<GroupReply> onFailed) {
        start(new TransactionRequest.Init(id, transaction, timeoutMs), deadlineNs, (reply, isOutcomeUnknown) -> {
            if (reply.code() == ErrorCode.NONE) {
                transaction = reply.transaction().ref();
                identity.assign(transaction.producerId(), transaction.epoch());
                needsEpoch = false;
                isBegun = false;
            } else {
                onFailed.accept(reply);
            }
        });
    }

    /** Returns whether the partition is in the transaction, and otherwise has it added. */
    boolean has(String topic, UUID topicId, int partition) {
        final PartitionId key = new PartitionId(topicId, partition);
        if (!added.contains(key)) {
            wanted.computeIfAbsent(key, missing -> GroupOffset.ofPartition(topic, topicId, partition));
        }
        return added.contains(key);
    }

    /** Like {@link #has}, for the offsets of a group. */
    boolean hasGroup(String group) {
        wantedGroup = added.contains(group) ? "" : group;
        return wantedGroup.isEmpty();
    }

    boolean wantsAdd() {
        return !wanted.isEmpty() || !wantedGroup.isEmpty();
    }

    /** Whether the coordinator may know of the transaction. */
    boolean isBegun() {
        return isBegun;
    }

    void add(long deadlineNs, Consumer<GroupReply> onFailed) {
        final List<GroupOffset> partitions =
                wanted.values().stream().limit(GroupCodec.ELEMENTS_MAX).toList();
        final String group = wantedGroup;
        final TransactionRef next = isBegun ? transaction : transaction.withNumber(transaction.number() + 1);
        start(new TransactionRequest.Add(id, next, partitions, group), deadlineNs, (reply, isOutcomeUnknown) -> {
            if (reply.code() == ErrorCode.NONE) {
                partitions.forEach(at -> added.add(new PartitionId(at.topicId(), at.partition())));
                added.add(group);
                wanted.keySet().removeIf(added::contains);
                wantedGroup = added.contains(wantedGroup) ? "" : wantedGroup;
            } else if (reply.code() == ErrorCode.UNKNOWN_TRANSACTIONAL_ID && added.isEmpty()) {
                // The id was removed while it was idle. Nothing has been sent, so another producer id will do.
                needsEpoch = true;
            } else {
                onFailed.accept(reply);
            }
        });
        transaction = next;
        isBegun = true;
    }

    void commitOffsets(GroupRequest.Commit offsets, long deadlineNs, Callback onDone) {
        if (!offsets.group().equals(routedGroup)) {
            groupRoute = new CoordinatorRoute(context);
            routedGroup = offsets.group();
        }
        start(
                new GroupRequest.Commit(offsets.group(), offsets.member(), offsets.offsets(), transaction),
                deadlineNs,
                onDone);
    }

    void end(boolean commits, long deadlineNs, Callback onDone) {
        start(new TransactionRequest.End(id, transaction, commits), deadlineNs, onDone);
    }

    /** Asks why a leader has rejected the transaction. */
    void verify(long deadlineNs, Callback onDone) {
        start(new TransactionRequest.Verify(id, transaction, List.of(), ""), deadlineNs, onDone);
    }

    /** Forgets the transaction. If it was not committed, the next epoch must end it, and close any sequence gap. */
    void reset(boolean isCommitted) {
        abandonCall();
        needsEpoch |= isBegun && !isCommitted;
        isBegun = false;
        added.clear();
        wanted.clear();
        wantedGroup = "";
    }

    void abandonCall() {
        if (call != null) {
            call.result().cancel(false);
            call = null;
        }
    }
}
