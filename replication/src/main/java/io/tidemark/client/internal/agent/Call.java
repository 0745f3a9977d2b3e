package io.tidemark.client.internal.agent;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Schema;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A request that is retried with backoff, possibly on another broker, until it completes or times out. Client thread
 * only, except for {@link #result()}.
 *
 * @param <T> the result type
 */
public abstract class Call<T> implements ReplyHandler {
    protected static final long PAUSE_MAX_NS = 50_000_000L;

    private static final long PAUSE_MIN_NS = 2_000_000L;

    private final String what;
    private final long deadlineNs;
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private @Nullable MessageReader reader;
    private String lastFailure = "no broker was available";
    private ErrorCode lastCode = ErrorCode.REQUEST_TIMED_OUT;
    private final List<BrokerConnection> asked = new ArrayList<>();
    private boolean outcomeUnknown;
    private boolean pausing;
    private boolean retried;
    private long askAtNs;
    private long pauseNs;

    protected Call(String what, long deadlineNs) {
        this.what = what;
        this.deadlineNs = deadlineNs;
    }

    /** Returns the connection to use, or null if none is available yet. */
    protected abstract @Nullable BrokerConnection target(
            MetadataSnapshot view, BrokerConnections connections, long nowNs);

    /** Returns the lowest schema version of a broker that understands the request and all the fields it relies on. */
    protected int sinceVersion() {
        return Schema.OLDEST_VERSION;
    }

    /** Returns whether an overdue request may go to further brokers too. The first reply counts. */
    protected boolean mayAskSeveral() {
        return false;
    }

    /** Returns the next backoff. The first is short, because a new leader or coordinator is soon ready. */
    protected long nextPauseNs() {
        pauseNs = Math.min(PAUSE_MAX_NS, Math.max(PAUSE_MIN_NS, 2 * pauseNs));
        return pauseNs;
    }

    protected abstract void encode(MessageWriter writer, long correlationId);

    /** Sends the encoded request. */
    protected void send(BrokerConnection connection, long correlationId, MessageWriter writer, long untilNs) {
        connection.request(correlationId, writer, untilNs, this);
    }

    /** Handles the reply by calling {@link #complete}, {@link #retry} or {@link #fail}. */
    protected abstract void decode(MessageReader messages, Frame frame);

    /** Returns the result, which the client thread completes. */
    public final CompletableFuture<T> result() {
        return result;
    }

    /** Returns whether an earlier attempt got no reply and may have taken effect. */
    protected final boolean outcomeUnknown() {
        return outcomeUnknown;
    }

    public final boolean wasRetried() {
        return retried;
    }

    protected final void complete(T value) {
        result.complete(value);
    }

    public final void fail(TidemarkException failure) {
        result.completeExceptionally(failure);
    }

    /** Schedules a retry after a backoff. */
    protected final void retry(ErrorCode code, String reason) {
        lastCode = code;
        lastFailure = reason;
        pausing = true;
        retried = true;
    }

    /** Fails like a timeout, for another reason. */
    protected final void giveUp(String reason) {
        fail(timedOut(lastCode, what + " " + reason + ", lastFailure=" + lastFailure + offlineClause()));
    }

    /** Returns the exception for a deadline that passes at this point. */
    public final TidemarkException timeout(ClusterBinding cluster) {
        return timedOut(
                lastCode, what + " timed out: lastFailure=" + lastFailure + offlineClause() + cluster.warning());
    }

    /** Returns {@link MetadataSnapshot#offlineClause} for a call to a partition. */
    protected String offlineClause() {
        return "";
    }

    /** Creates the timeout exception from the last error. */
    protected TidemarkException timedOut(ErrorCode code, String text) {
        return new TidemarkException(code, text, null);
    }

    /** Returns how long the call only waits for a reply; 0 if it has a request to send. */
    final long quietNs(long nowNs) {
        if (pausing || asked.isEmpty() || result.isDone()) {
            return 0;
        }
        return Deadlines.left(nowNs, deadlineNs);
    }

    /** Advances the call and returns whether it is complete. */
    final boolean tick(MetadataSnapshot view, BrokerConnections connections, MessageWriter writer, long nowNs) {
        if (result.isDone()) {
            return true;
        }
        if (Deadlines.passed(nowNs, deadlineNs)) {
            fail(timeout(connections.cluster()));
            return true;
        }
        if (pausing) {
            pausing = false;
            asked.clear();
            askAtNs = Deadlines.after(nowNs, nextPauseNs());
            return false;
        }
        if ((!asked.isEmpty() && !mayAskSeveral()) || (askAtNs != 0 && !Deadlines.passed(nowNs, askAtNs))) {
            return false;
        }
        final BrokerConnection connection = target(view, connections, nowNs);
        if (asked.contains(connection)) {
            return false;
        }
        if (connection != null && connection.readyOrConnect(nowNs)) {
            if (connection.peerVersion() < sinceVersion()) {
                fail(new TidemarkException(
                        ErrorCode.UNSUPPORTED_VERSION,
                        what + " needs a newer broker: address=" + connection.address() + ", schemaVersion="
                                + connection.peerVersion() + ", required=" + sinceVersion() + "; upgrade the broker",
                        null));
                return true;
            }
            reader = connection.reader();
            asked.add(connection);
            if (!retried) {
                lastFailure = "the broker has not replied";
            }
            askAtNs = Deadlines.after(nowNs, BrokerConnection.OVERDUE_NS);
            final long correlationId = connection.nextCorrelationId();
            encode(writer, correlationId);
            send(connection, correlationId, writer, deadlineNs);
        } else {
            onNotReady(connection, connections.rejection(connection, nowNs));
        }
        return false;
    }

    private void onNotReady(@Nullable BrokerConnection connection, @Nullable TidemarkException rejection) {
        if (rejection != null) {
            fail(outcomeUnknown ? rejection.withUnknownOutcome() : rejection);
        } else if (connection != null) {
            lastFailure = connection.address() + ": " + connection.lastFailure();
        }
    }

    @Override
    public final void onReply(Frame frame) {
        decode(Objects.requireNonNull(reader), frame);
    }

    @Override
    public final void onLost(String reason) {
        outcomeUnknown = true;
        retry(ErrorCode.REQUEST_TIMED_OUT, reason);
    }
}
