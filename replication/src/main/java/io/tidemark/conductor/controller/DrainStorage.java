package io.tidemark.conductor.controller;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.ControllerCore;
import io.tidemark.controller.DrainBroker;
import io.tidemark.controller.DrainedBrokers;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Leadership;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.wire.DrainAction;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Stores the marks of {@link DrainedBrokers}, one change at a time. Every write checks the controller epoch and follows
 * a read, so an unknown outcome is retried.
 */
final class DrainStorage {
    private static final String DRAINING = "draining";

    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final Leadership leadership;
    private final TopicStorage.Term term;
    private final ControllerCore core;
    private boolean isLoaded;
    private boolean isChanging;

    DrainStorage(
            Coordination coordination,
            CoordinationCalls calls,
            Leadership leadership,
            TopicStorage.Term term,
            ControllerCore core) {
        this.coordination = coordination;
        this.calls = calls;
        this.leadership = leadership;
        this.term = term;
        this.core = core;
    }

    /** Passes the stored marks to the core, which must not start before. */
    void load(Runnable then) {
        call(
                coordination.list(MetadataKeys.DRAINS, ReadMode.LINEARIZABLE),
                listing -> {
                    for (Entry entry : listing.entries()) {
                        MetadataKeys.drainOf(entry.key()).ifPresent(broker -> core.onDrain(broker, markOf(entry)));
                    }
                    isLoaded = true;
                    then.run();
                },
                () -> load(then));
    }

    boolean isLoaded() {
        return isLoaded;
    }

    void handle(DrainBroker request, Consumer<AdminResult> reply) {
        if (request.action() == DrainAction.LIST) {
            reply.accept(core.drains());
        } else if (isChanging) {
            reply.accept(new AdminResult.Busy("another change of a drain is in progress; try again"));
        } else {
            isChanging = true;
            read(request, result -> {
                isChanging = false;
                reply.accept(result);
            });
        }
    }

    private void read(DrainBroker request, Consumer<AdminResult> reply) {
        Runnable again = () -> read(request, reply);
        call(
                coordination.get(MetadataKeys.brokerIncarnation(request.broker()), ReadMode.LINEARIZABLE),
                counter -> call(
                        coordination.get(MetadataKeys.drain(request.broker()), ReadMode.LINEARIZABLE),
                        stored -> decide(request, counter, stored, reply),
                        again),
                again);
    }

    private void decide(
            DrainBroker request, Optional<Entry> counter, Optional<Entry> stored, Consumer<AdminResult> reply) {
        long mark = stored.map(DrainStorage::markOf).orElse(DrainedBrokers.NONE);
        core.onDrain(request.broker(), mark);
        Optional<AdminResult> rejection = core.drainRejection(request, counter.isPresent(), mark);
        long next = switch (request.action()) {
            case LIST, CHECK -> mark;
            case START -> DrainedBrokers.DRAINING;
            case RETIRE ->
                mark == DrainedBrokers.DRAINING
                        ? counter.map(entry -> numberOr(entry, 0)).orElse(0L)
                        : mark;
            case CANCEL -> DrainedBrokers.NONE;
        };
        if (rejection.isPresent() || next == mark) {
            reply.accept(rejection.orElseGet(core::drains));
            return;
        }
        // The next read finds the outcome.
        Runnable again = () -> read(request, reply);
        call(
                coordination.commit(
                        leadership.guard(write(request.broker(), stored, next)).build()),
                result -> {
                    if (result instanceof TxnResult.Conflict conflict && conflict.opIndex() > 0) {
                        term.superseded("a drain was fenced by a later controller epoch: broker=" + request.broker());
                    } else {
                        again.run();
                    }
                },
                again);
    }

    private static Txn.Builder write(int broker, Optional<Entry> stored, long mark) {
        Key key = MetadataKeys.drain(broker);
        if (mark == DrainedBrokers.NONE) {
            return Txn.builder().delete(key, stored.orElseThrow().version());
        }
        byte[] value = mark == DrainedBrokers.DRAINING
                ? DRAINING.getBytes(StandardCharsets.UTF_8)
                : MetadataJson.encodeNumber(mark);
        return stored.isEmpty()
                ? Txn.builder().create(key, value)
                : Txn.builder().update(key, value, stored.get().version());
    }

    private static long markOf(Entry entry) {
        return numberOr(entry, DrainedBrokers.DRAINING);
    }

    private static long numberOr(Entry entry, long otherwise) {
        try {
            return MetadataJson.decodeNumber(entry.key().path(), entry.value());
        } catch (MetadataFormatException notANumber) {
            return otherwise;
        }
    }

    private <T> void call(CompletionStage<T> stage, Consumer<T> then, Runnable again) {
        calls.then(
                stage,
                result -> {
                    if (!term.isOver()) {
                        then.accept(result);
                    }
                },
                failure -> term.retry(failure, again));
    }
}
