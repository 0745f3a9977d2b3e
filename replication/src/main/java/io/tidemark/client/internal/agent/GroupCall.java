package io.tidemark.client.internal.agent;

import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.TransactionRequest;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends a request to a group's coordinator, following redirects and failovers. It completes with the first reply whose
 * code is not retriable, so the caller must check the code. Retries can reorder calls: keep one commit in flight.
 */
public final class GroupCall extends Call<GroupReply> {
    /** Joins and syncs wait for other members, so a late reply does not mean that the broker is silent. */
    private static final long REBALANCE_WAIT_NS = 1_000_000_000L;

    private final GroupRequest request;
    private final CoordinatorRoute route;
    private boolean redirected;
    private Predicate<GroupOffset> mustBeStable = offset -> false;

    public GroupCall(GroupRequest request, CoordinatorRoute route, long deadlineNs) {
        super(
                request.getClass().getSimpleName() + " request"
                        + (request.group().isEmpty()
                                ? ""
                                : (request instanceof TransactionRequest ? " for transactional id " : " for group ")
                                        + request.group()),
                deadlineNs);
        this.request = request;
        this.route = route;
    }

    /** Repeats the request while an open transaction may change one of these offsets. */
    public GroupCall awaitStable(Predicate<GroupOffset> offsets) {
        mustBeStable = offsets;
        return this;
    }

    @Override
    protected @Nullable BrokerConnection target(MetadataSnapshot view, BrokerConnections connections, long nowNs) {
        final BrokerConnection known = route.connection();
        if (known != null && (redirected || !mayAskSeveral())) {
            if (known.readyOrConnect(nowNs)) {
                redirected = false;
                return known;
            }
        }
        // Any other broker redirects the request, possibly to a new coordinator.
        return connections.any(view, nowNs);
    }

    @Override
    protected boolean mayAskSeveral() {
        return request.isFind()
                || request instanceof GroupRequest.ListGroups
                || request instanceof TransactionRequest.ListTransactions;
    }

    @Override
    public long expectedWaitNs() {
        return request instanceof GroupRequest.Join || request instanceof GroupRequest.Sync ? REBALANCE_WAIT_NS : 0;
    }

    @Override
    public boolean hasMovedFrom(HostPort address) {
        if (mayAskSeveral() || result().isDone()) {
            return false;
        }
        route.refresh(request);
        return route.isElsewhere(address);
    }

    @Override
    protected void encode(MessageWriter writer, long correlationId) {
        GroupCodec.encode(writer, correlationId, request);
    }

    @Override
    protected void decode(MessageReader messages, Frame frame) {
        final GroupReply reply =
                GroupCodec.decode(messages.groupReply(frame.buffer(), frame.headerIndex(), frame.headerLength()));
        redirected = reply.code() == ErrorCode.NOT_COORDINATOR;
        if (redirected || !reply.coordinator().equals(GroupReply.Location.UNKNOWN)) {
            route.moveTo(reply.coordinator());
        }
        if (reply.code().retriable()) {
            final BrokerConnection coordinator = route.connection();
            // A redirect to a coordinator that rejects the client would otherwise hide that cause.
            retry(
                    reply.code(),
                    reply.code() + ": " + reply.message()
                            + (coordinator != null && coordinator.hasFailed()
                                    ? "; coordinator " + coordinator.address() + ": " + coordinator.lastFailure()
                                    : ""));
        } else if (reply.offsets().stream()
                .anyMatch(at -> at.offset() == GroupOffset.UNSTABLE && mustBeStable.test(at))) {
            retry(ErrorCode.CONCURRENT_TRANSACTIONS, "an open transaction may change the offsets");
        } else {
            complete(reply);
        }
    }
}
