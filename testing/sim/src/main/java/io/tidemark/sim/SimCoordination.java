package io.tidemark.sim;

import io.tidemark.coordination.Capability;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Limits;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnOp;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.coordination.local.LocalFaults;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A coordination client with simulated latency. Requests may arrive after their sender has died. Replies and watch
 * events arrive in order, and only at a live process.
 */
final class SimCoordination implements Coordination {
    final SimStore store;
    private final SimWorld world;
    private final SimProcess process;
    private final Coordination inner;
    private final List<Runnable> heldCommits = new ArrayList<>();
    private final List<Consumer<Boolean>> heldReplies = new ArrayList<>();
    private final ArrayDeque<Runnable> replies = new ArrayDeque<>();
    private long lastReplyNs;
    private final List<CompletableFuture<TxnResult>> heldResults = new ArrayList<>();
    private boolean holdsCommits;
    private boolean holdsRecords;
    private final List<Runnable> heldReads = new ArrayList<>();
    private boolean holdsReads;
    private boolean holdsReplies;
    private boolean isClosed;
    private int repliesToLose;
    private int requests;

    SimCoordination(SimProcess process, SimStore store) {
        this.store = store;
        this.process = process;
        this.world = process.world;
        this.inner = store.service.connect(CoordinationConfig.builder()
                .clientName(process.name)
                .callbackExecutor(this::reply)
                .callbackErrorHandler(thrown -> {
                    throw new SimViolation("R-02", "a coordination callback of " + process.name + " threw", thrown);
                })
                .nanoClock(world.nanoClock(process.machine)::nanoTime)
                .operationTimeout(Duration.ofSeconds(2))
                .build());
    }

    Coordination inner() {
        return inner;
    }

    /** Applies one of the store's faults to this client. */
    void inject(BiConsumer<LocalFaults, Coordination> fault) {
        fault.accept(store.faults(), inner);
    }

    void deliverDelayed() {
        attributed(() -> {
            inject(LocalFaults::deliverDelayed);
            return true;
        });
    }

    private <T> T attributed(Supplier<T> request) {
        return process instanceof MoveCommand ? store.asCommand(request) : request.get();
    }

    boolean isClosed() {
        return isClosed;
    }

    void holdCommits() {
        holdsCommits = true;
    }

    /** Holds partition state writes only. */
    void holdRecords() {
        holdsRecords = true;
    }

    /** Fails the held writes with an unknown outcome. They remain in flight. */
    void timeOutHeldCommits() {
        holdsCommits = false;
        List<CompletableFuture<TxnResult>> unknown = List.copyOf(heldResults);
        heldResults.clear();
        unknown.forEach(result -> reply(() -> result.completeExceptionally(
                new OutcomeUnknownException("injected: the request is in flight for too long"))));
    }

    private boolean isHeld(Txn txn) {
        return holdsCommits
                || (holdsRecords
                        && txn.ops().stream().anyMatch(op -> op.key().path().endsWith("/state")));
    }

    /** Applies writes but holds their replies. */
    void holdReplies() {
        holdsReplies = true;
    }

    /** Delivers the held replies, either unchanged or as unknown outcomes. */
    void releaseReplies(boolean areKnown) {
        holdsReplies = false;
        List<Consumer<Boolean>> released = List.copyOf(heldReplies);
        heldReplies.clear();
        released.forEach(held -> reply(() -> held.accept(areKnown)));
    }

    /** Applies the next writes but reports unknown outcomes. */
    void loseReplies(int count) {
        repliesToLose = count;
    }

    int heldCommits() {
        return heldCommits.size();
    }

    void releaseCommits() {
        holdsCommits = false;
        holdsRecords = false;
        List<Runnable> released = List.copyOf(heldCommits);
        heldCommits.clear();
        released.forEach(Runnable::run);
    }

    /** Watches are unaffected. */
    void holdReads() {
        holdsReads = true;
    }

    void releaseReads() {
        holdsReads = false;
        List<Runnable> released = List.copyOf(heldReads);
        heldReads.clear();
        released.forEach(Runnable::run);
    }

    private <T> CompletionStage<T> holdRead(Supplier<CompletionStage<T>> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        heldReads.add(() -> call.get().whenComplete((value, failure) -> {
            if (failure == null) {
                result.complete(value);
            } else {
                result.completeExceptionally(failure);
            }
        }));
        return result;
    }

    private long delayNs() {
        long usual = world.parameters().coordinationNs();
        long delayNs = usual / 2 + world.random().nextLong(usual);
        return world.random().nextInt(50) == 0 ? delayNs * 20 : delayNs;
    }

    private void reply(Runnable callback) {
        lastReplyNs = Math.max(lastReplyNs, world.scheduler().nowNs() + delayNs());
        replies.add(callback);
        // Keep replies in order even when several are due at once, as after a pause.
        process.run(
                lastReplyNs - world.scheduler().nowNs(), () -> replies.remove().run());
    }

    int requests() {
        return requests;
    }

    private <T> CompletionStage<T> request(Supplier<CompletionStage<T>> call) {
        requests++;
        CompletableFuture<T> result = new CompletableFuture<>();
        if (process.isDead()) {
            return result;
        }
        world.scheduler()
                .after(
                        delayNs(),
                        () -> attributed(call).whenComplete((value, failure) -> {
                            if (failure == null) {
                                result.complete(value);
                            } else {
                                result.completeExceptionally(failure);
                            }
                        }));
        if (process instanceof MoveCommand command) {
            command.onRequest();
        }
        return result;
    }

    @Override
    public CompletionStage<Session> openSession(Duration ttl) {
        return request(() -> inner.openSession(ttl));
    }

    @Override
    public CompletionStage<Optional<Entry>> get(Key key, ReadMode mode) {
        return holdsReads ? holdRead(() -> get(key, mode)) : request(() -> inner.get(key, mode));
    }

    @Override
    public CompletionStage<Listing> list(Key dir, ReadMode mode) {
        return holdsReads ? holdRead(() -> list(dir, mode)) : request(() -> inner.list(dir, mode));
    }

    @Override
    public CompletionStage<TxnResult> commit(Txn txn) {
        if (!hasOutdatedGuard(txn)) {
            txn.ops().forEach(this::checkVersion);
        }
        if (txn.ops().stream()
                .filter(op -> op.kind() != TxnOp.Kind.CHECK)
                .allMatch(op -> op.key().path().startsWith("/brokers/checkpoints/"))) {
            // Scenarios hold and count other writes. The store's own faults still apply.
            return request(() -> arrive(txn));
        }
        // A command copies values without parsing them.
        return carry(process.isOfLaterVersion && !(process instanceof MoveCommand) ? LaterValues.of(txn) : txn);
    }

    /** Such a write can never apply. A broker that has not switched yet may send one with a version of the target. */
    private boolean hasOutdatedGuard(Txn txn) {
        TxnOp first = txn.ops().get(0);
        Entry id = store.entries().get(SimStore.CLUSTER_ID);
        return id != null
                && first.kind() == TxnOp.Kind.CHECK
                && first.key().equals(id.key())
                && first.expected().modRevision() < id.version().modRevision();
    }

    /** A real store compares only a version's token, so a version of another store can match by chance (K-10). */
    private void checkVersion(TxnOp op) {
        boolean isCreation = op.kind() == TxnOp.Kind.CREATE || op.kind() == TxnOp.Kind.CREATE_EPHEMERAL;
        if (!isCreation && !store.hasIssued(op.key(), op.expected())) {
            SimViolation violation = new SimViolation(
                    "K-10", process.name + " sent a version that the store never had: store=" + store + ", op=" + op);
            // The caller may be a stage of a future, which would hide the exception.
            world.scheduler().after(0, () -> {
                throw violation;
            });
        }
    }

    private CompletionStage<TxnResult> arrive(Txn txn) {
        if (process instanceof SimBroker.BrokerProcess broker
                && broker.oracle().repairs().blocks(txn)) {
            CompletableFuture<TxnResult> failed = new CompletableFuture<>();
            reply(() -> failed.completeExceptionally(new ConnectionLostException("injected: the store is restored")));
            return failed;
        }
        return inner.commit(txn);
    }

    private CompletionStage<TxnResult> carry(Txn txn) {
        if (repliesToLose > 0) {
            repliesToLose--;
            CompletableFuture<TxnResult> unknown = new CompletableFuture<>();
            request(() -> arrive(txn))
                    .whenComplete((value, failure) ->
                            unknown.completeExceptionally(new OutcomeUnknownException("injected: the reply is lost")));
            return unknown;
        }
        if (holdsReplies) {
            CompletableFuture<TxnResult> held = new CompletableFuture<>();
            request(() -> arrive(txn))
                    .whenComplete((value, failure) -> heldReplies.add(isKnown -> {
                        if (!isKnown) {
                            held.completeExceptionally(new OutcomeUnknownException("injected: the reply is lost"));
                        } else if (failure == null) {
                            held.complete(value);
                        } else {
                            held.completeExceptionally(failure);
                        }
                    }));
            return held;
        }
        if (!isHeld(txn)) {
            return request(() -> arrive(txn));
        }
        CompletableFuture<TxnResult> result = new CompletableFuture<>();
        heldResults.add(result);
        heldCommits.add(() -> request(() -> arrive(txn)).whenComplete((value, failure) -> {
            if (failure == null) {
                result.complete(value);
            } else {
                result.completeExceptionally(failure);
            }
        }));
        return result;
    }

    @Override
    public Watch watch(Key dir, WatchListener listener) {
        requests++;
        return inner.watch(dir, listener);
    }

    @Override
    public Limits limits() {
        return inner.limits();
    }

    @Override
    public Set<Capability> capabilities() {
        return inner.capabilities();
    }

    @Override
    public void close() {
        isClosed = true;
        inner.close();
    }
}
