package io.tidemark.client.internal.agent;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import java.util.ArrayList;
import java.util.List;

/** The calls in progress. Client thread only. */
public final class Calls {
    private final List<Call<?>> calls = new ArrayList<>();
    private final MessageWriter writer = new MessageWriter();
    private final BrokerConnections connections;

    Calls(BrokerConnections connections) {
        this.connections = connections;
    }

    public <C extends Call<?>> C add(C call) {
        calls.add(call);
        return call;
    }

    /** Sends a new call at once if its broker is in this process, and returns whether that leaves nothing to do. */
    public boolean trySendInProcess(Call<?> call, MetadataSnapshot view, long nowNs) {
        final BrokerConnection target = call.target(view, connections, nowNs);
        return target != null && target.localEnd() != null && !tick(call, view, nowNs) && target.localEnd() != null;
    }

    /** Returns how long all calls only wait for replies. */
    long quietNs(long nowNs) {
        long quietNs = Deadlines.FOREVER_NS;
        for (int i = 0; i < calls.size(); i++) {
            quietNs = Math.min(quietNs, calls.get(i).quietNs(nowNs));
        }
        return quietNs;
    }

    /** Returns the number of calls that have ended, whose results the tasks find in the next cycle. */
    int tick(MetadataSnapshot view, long nowNs) {
        int ended = 0;
        // A completing call may add others, which first run in the next cycle.
        for (int i = calls.size() - 1; i >= 0; i--) {
            if (tick(calls.get(i), view, nowNs)) {
                calls.remove(i);
                ended++;
            }
        }
        return ended;
    }

    private boolean tick(Call<?> call, MetadataSnapshot view, long nowNs) {
        try {
            return call.tick(view, connections, writer, nowNs);
        } catch (OutOfMemoryError e) {
            // A lost request is reported by its connection, so this attempt was not sent.
            call.retry(ErrorCode.REQUEST_TIMED_OUT, BrokerConnection.NO_MEMORY);
            throw e;
        } catch (RuntimeException e) {
            // Arguments beyond the limits of the wire format must not stop the client.
            call.fail(new TidemarkException(
                    ErrorCode.INVALID_REQUEST,
                    "the request cannot be sent: " + e.getMessage(),
                    e,
                    call.outcomeUnknown()));
            return true;
        }
    }

    void failAll(TidemarkException failure) {
        // A failing call may add others.
        while (!calls.isEmpty()) {
            final List<Call<?>> ended = List.copyOf(calls);
            ended.forEach(call -> call.fail(failure));
            calls.removeIf(call -> call.result().isDone());
        }
    }
}
