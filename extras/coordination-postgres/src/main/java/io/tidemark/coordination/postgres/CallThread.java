package io.tidemark.coordination.postgres;

import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.OutcomeUnknownException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Serves the calls in their order, and the watches. Adjacent writes share a commit, and adjacent reads a query. */
final class CallThread extends LinkThread {
    private static final int BATCH_CALLS_MAX = 64;
    private static final long BATCH_BYTES_MAX = 256 * 1024;

    /** Keeps an idle connection open, and finds a broken one before a write does. */
    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(5);

    private static final long WARNING_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

    private final PostgresCoordination client;
    private final Store store;
    private final Watches watches;

    /** Guarded by itself. */
    private final Set<Call<?>> queue = new LinkedHashSet<>();

    private @Nullable String warnedState;
    private long warnedNs;
    private volatile String problem = "";
    private volatile boolean isDoubted;

    CallThread(PostgresCoordination client, String name, Link link, Store store, Watches watches) {
        super(name, link);
        this.client = client;
        this.store = store;
        this.watches = watches;
    }

    void submit(Call<?> call) {
        synchronized (queue) {
            if (!call.isDone()) {
                queue.add(call);
            }
        }
        wake();
    }

    void remove(Call<?> call) {
        synchronized (queue) {
            queue.remove(call);
        }
    }

    /** Returns why calls are not served. */
    String problem() {
        String last = problem;
        return !last.isEmpty()
                ? last
                : link.isOpen() ? "the server is slow" : "no connection yet; check the address, or the pool's size";
    }

    /** Has the connection tested before its next use. */
    void doubt() {
        isDoubted = true;
        wake();
    }

    /** Reports a revision that the store has reached. */
    void announce(long revision) {
        if (watches.announce(revision)) {
            wake();
        }
    }

    /** Fails the calls that have not been sent. */
    void failQueued(CoordinationException failure) {
        queued().stream().filter(call -> !call.isSent()).forEach(call -> call.fail(failure));
    }

    private List<Call<?>> queued() {
        synchronized (queue) {
            return List.copyOf(queue);
        }
    }

    @Override
    void step() {
        if (!link.isOpen()) {
            client.connect(link);
        }
        client.awaitFirstLook();
        if (isDoubted) {
            isDoubted = false;
            test();
        }
        List<Call<?>> batch = nextBatch();
        if (!batch.isEmpty()) {
            serve(batch);
        }
        watches.refresh(link);
        problem = "";
        if (batch.isEmpty() && !awaitWake(IDLE_NS)) {
            isDoubted = true;
        }
    }

    private void test() {
        try {
            store.get(link, List.of());
        } catch (CoordinationException failure) {
            if (!SqlErrors.isRejection(failure)) {
                throw failure;
            }
            watches.interrupt(failure);
        }
    }

    private List<Call<?>> nextBatch() {
        List<Call<?>> batch = new ArrayList<>();
        long bytes = 0;
        synchronized (queue) {
            for (Call<?> call : queue) {
                bytes += call instanceof Call.Write<?> write ? write.sizeBytes() : 0;
                if (!batch.isEmpty()
                        && (batch.size() == BATCH_CALLS_MAX || bytes > BATCH_BYTES_MAX || !fit(batch.get(0), call))) {
                    break;
                }
                batch.add(call);
            }
        }
        return batch;
    }

    private static boolean fit(Call<?> first, Call<?> next) {
        return !first.isAlone
                && opensSession(first) == opensSession(next)
                && ((first instanceof Call.Write && next instanceof Call.Write)
                        || (first instanceof Call.Get && next instanceof Call.Get));
    }

    private static boolean opensSession(Call<?> call) {
        return call instanceof Call.Write<?> write && write.operations.stream().anyMatch(Operation::isSignOfLife);
    }

    private void serve(List<Call<?>> batch) {
        try {
            if (batch.get(0) instanceof Call.Children list) {
                list.settle(store.children(link, list.dir).listing());
            } else if (batch.get(0) instanceof Call.Get) {
                List<Call.Get> gets = batch.stream().map(Call.Get.class::cast).toList();
                Listing found = store.get(
                                link, gets.stream().map(get -> get.key).toList())
                        .listing();
                gets.forEach(get -> get.settle(found.find(get.key)));
            } else {
                write(batch);
            }
            // A call that its user has cancelled does not leave the queue by itself.
            batch.forEach(this::remove);
        } catch (CoordinationException failure) {
            if (!(failure instanceof OutcomeUnknownException)) {
                batch.forEach(call -> call.setSent(false));
            }
            if (SqlErrors.isRejection(failure) && batch.size() > 1) {
                batch.forEach(call -> call.isAlone = true);
            } else if (SqlErrors.isRejection(failure)) {
                warn(failure);
                batch.get(0).fail(failure);
                remove(batch.get(0));
            } else {
                throw failure;
            }
        }
    }

    /** A broker retries its writes and logs nothing, so an operator would not learn of a full disk otherwise. */
    private void warn(CoordinationException rejection) {
        if (!SqlErrors.state(rejection).equals(warnedState) || nowNs() - warnedNs > WARNING_INTERVAL_NS) {
            warnedState = SqlErrors.state(rejection);
            warnedNs = nowNs();
            LOG.warn("{}", rejection.getMessage());
        }
    }

    private void write(List<Call<?>> batch) {
        List<Call.Write<?>> sent = new ArrayList<>();
        for (Call<?> call : batch) {
            Call.Write<?> write = (Call.Write<?>) call;
            write.prepare();
            if (!write.isDone() && write.setSent(true)) {
                sent.add(write);
            }
        }
        if (sent.isEmpty()) {
            return;
        }
        List<Store.Outcome> outcomes =
                store.write(link, sent.stream().map(write -> write.operations).toList());
        for (int i = 0; i < sent.size(); i++) {
            sent.get(i).complete(outcomes.get(i));
            if (outcomes.get(i).isCommitted()) {
                watches.announce(outcomes.get(i).number());
            }
        }
    }

    @Override
    long failed(CoordinationException failure) {
        String message = String.valueOf(failure.getMessage());
        problem = message;
        for (Call<?> call : queued()) {
            if (call.isSent()) {
                call.fail(
                        new OutcomeUnknownException(message + "; this write may have been applied: " + call, failure));
                remove(call);
            }
        }
        CoordinationException cause =
                SqlErrors.isRejection(failure) ? failure : new ConnectionLostException(message, failure);
        if (SqlErrors.isRejection(failure) || !link.isOpen()) {
            watches.interrupt(cause);
        }
        if (!link.isOpen() && (SqlErrors.isRejection(failure) || client.isClosed())) {
            failQueued(cause);
        }
        // Sessions can be opened and writes resolved as soon as the server is back.
        return client.hasSessions() || !queued().isEmpty() ? SessionThread.POLL_NS : Long.MAX_VALUE;
    }
}
