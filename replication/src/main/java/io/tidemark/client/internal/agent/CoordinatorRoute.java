package io.tidemark.client.internal.agent;

import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.wire.GroupReply.Location;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.TransactionRequest;
import org.jspecify.annotations.Nullable;

/**
 * The last known coordinator of one group or transactional id, shared by its calls. After construction, client thread
 * only.
 */
public final class CoordinatorRoute {
    private static final long REFRESH_INTERVAL_NS = 100_000_000L;

    private final ClientAgent.Context context;
    private @Nullable HostPort address;
    private int lane;
    private @Nullable GroupCall lookup;
    private long refreshAtNs;

    public CoordinatorRoute(ClientAgent.Context context) {
        this.context = context;
    }

    /** Returns null if the coordinator is unknown. */
    @Nullable
    BrokerConnection connection() {
        return address == null ? null : context.connections().connection(address, lane);
    }

    boolean isElsewhere(HostPort asked) {
        return !asked.equals(address);
    }

    void moveTo(Location location) {
        address = location.equals(Location.UNKNOWN) ? null : new HostPort(location.host(), location.port());
        lane = location.lane();
    }

    /** Asks the other brokers in the background, because a failed coordinator cannot redirect. */
    void refresh(GroupRequest request) {
        final long nowNs = context.clock().nanoTime();
        if (lookup != null && !(lookup.result().isDone() && Deadlines.passed(nowNs, refreshAtNs))) {
            return;
        }
        refreshAtNs = Deadlines.after(nowNs, REFRESH_INTERVAL_NS);
        final long deadlineNs = Deadlines.after(nowNs, context.requestTimeoutNs());
        final GroupRequest find = request instanceof TransactionRequest
                ? new TransactionRequest.FindTransaction(request.group())
                : new GroupRequest.Find(request.group());
        lookup = context.calls().add(new GroupCall(find, this, deadlineNs));
    }
}
