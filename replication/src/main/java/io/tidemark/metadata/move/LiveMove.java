package io.tidemark.metadata.move;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.MoveRecord;
import io.tidemark.metadata.MoveRecord.Phase;
import io.tidemark.metadata.StoreKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.Endpoint;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to move a cluster's metadata while its brokers run: start, claim, copy, join, freeze, compare, commit,
 * open. docs/internals/live-move.md explains why it is safe.
 *
 * <p>Every write to the source is conditional on the record of this attempt, and every write to the target on its
 * marker. An attempt that another one has replaced therefore changes nothing.
 */
public final class LiveMove {
    /** Keeps the source's later revisions, of sessions that end, below those of the target. */
    private static final long REVISION_GAP = 1L << 40;

    private static final int LEFTOVERS_PER_TXN = 50;

    private final Store source;
    private final Store target;
    private final Consumer<String> progress;
    private final String operation;
    private final BrokerWaits waits;
    private final RandomGenerator random;

    private StoreContents sourceKeys;
    private StoreContents targetKeys;
    private String clusterId = "";
    private @Nullable Version recordVersion;
    private @Nullable Version targetMarker;
    private @Nullable StoreCopy copy;

    /** Brokers connect to the name of {@code target}. */
    public LiveMove(Store source, Store target, RandomGenerator random, Consumer<String> progress) {
        this.source = source;
        this.target = target;
        this.progress = progress;
        this.random = random;
        this.operation = StoreMarker.LIVE + new UUID(random.nextLong(), random.nextLong());
        this.waits = new BrokerWaits(source, target, operation);
        this.sourceKeys = StoreContents.empty(source.name());
        this.targetKeys = StoreContents.empty(target.name());
    }

    /** Moves the metadata, or finishes a committed move. An uncommitted move to the same target is started again. */
    public CompletableFuture<?> run() {
        return begin(true)
                .thenCompose(committed -> committed.isPresent()
                        ? finish(committed.get())
                        : abortOnFailure(() -> claim().thenCompose(done -> join())
                                        .thenCompose(done -> freeze().exceptionallyCompose(this::freezeAgain))
                                        .thenCompose(this::compare)
                                        .thenCompose(done -> commit()))
                                .thenCompose(done -> finish(operation)));
    }

    /** Checks both stores, and asks each broker whether it can use the target. Writes only the source's record. */
    public CompletableFuture<?> check() {
        return begin(false)
                .thenCompose(committed -> committed.isPresent()
                        ? completedFuture(false)
                        : askBrokers()
                                .thenCompose(done -> MoveSteps.abort(source, operation, "it was a dry run"))
                                .thenApply(done -> report("checked: every running broker can reach " + target)));
    }

    /** Each broker connects to the target, after it has started its member if the target is an embedded ensemble. */
    private CompletableFuture<Boolean> askBrokers() {
        return abortOnFailure(() -> write(Phase.CHECKING, Txn.builder()).thenCompose(done -> waits.checked()));
    }

    /** Reads and checks both stores. Yields the operation of a move that is committed already. */
    private CompletableFuture<Optional<String>> begin(boolean mayAbort) {
        report("reading " + source);
        return MoveSteps.record(source)
                .thenCompose(last -> last.isEmpty()
                                || last.get().phase().isFinal()
                                || last.get().phase() == Phase.CHECKING
                        ? completedFuture(last)
                        : replace(last.get(), mayAbort))
                .thenCompose(done -> source.readAll())
                .thenCompose(read -> {
                    sourceKeys = read;
                    return new MoveChecks(read, StoreContents.empty(target.name())).needsMembers()
                            ? startMembers()
                            : inspect();
                });
    }

    /** Runs a dry run as an operation of its own. The members keep running until its record is aborted. */
    private CompletableFuture<Optional<String>> startMembers() {
        report("starting: the brokers are starting their members of " + target);
        LiveMove start = new LiveMove(source, target, random, progress);
        start.sourceKeys = sourceKeys;
        return start.askBrokers()
                .thenCompose(done -> start.abortOnFailure(() -> source.readAll().thenCompose(read -> {
                    sourceKeys = read;
                    return inspect();
                })))
                .thenApply(done -> new MoveChecks(sourceKeys, targetKeys).committedOperation());
    }

    /** Runs before the claim: a claim that another command replaces cannot then mark the target. */
    private CompletableFuture<Optional<String>> inspect() {
        return target.readAll().thenApply(read -> {
            targetKeys = read;
            clusterId = sourceKeys.requireClusterId(MoveFailure::new);
            return new MoveChecks(sourceKeys, targetKeys).committedOperation();
        });
    }

    private CompletableFuture<Optional<MoveRecord>> replace(MoveRecord last, boolean mayAbort) {
        if (!mayAbort || !last.target().equals(target.name())) {
            throw new MoveFailure("another move is in progress: source=" + source + ", target=" + last.target()
                    + ", phase=" + last.phase() + "; repeat that command, or end it with 'tidemark metadata move"
                    + " --abort'");
        }
        report("an earlier attempt stopped in phase " + last.phase() + "; starting again");
        return MoveSteps.abort(source, last.operation(), "the command was run again");
    }

    private CompletableFuture<?> claim() {
        Txn.Builder txn = Txn.builder().check(MetadataKeys.CLUSTER_ID, sourceIdVersion());
        return write(Phase.COPYING, txn)
                .thenCompose(done -> target.commit(markTarget()))
                .thenCompose(marked -> {
                    targetMarker = marked.versions().get(0);
                    report("copying: reserved " + target);
                    return removeLeftovers();
                })
                .thenCompose(done -> {
                    copy = new StoreCopy(target, Objects.requireNonNull(targetMarker), targetKeys.entries(), progress);
                    return copy.write(sourceKeys.values());
                });
    }

    private Txn markTarget() {
        StoreMarker marker = new StoreMarker(StoreMarker.Kind.IMPORTING, clusterId, operation, source.name());
        return StoreFence.mark(targetKeys, sourceKeys, marker, MetadataKeys.CLUSTER_ID)
                .build();
    }

    /**
     * A registration from an earlier move looks like a broker that has joined, but no lease depends on it. The fence
     * that ends such a move would keep all brokers out, and its command can write it until the target is marked.
     */
    private CompletableFuture<Boolean> removeLeftovers() {
        return target.readAll().thenCompose(read -> {
            targetKeys = read;
            List<Entry> leftovers = read.entries().values().stream()
                    .filter(entry ->
                            entry.ownerSessionId().isPresent() || entry.key().equals(MetadataKeys.BROKER_IDS))
                    .limit(LEFTOVERS_PER_TXN)
                    .toList();
            if (leftovers.isEmpty()) {
                return completedFuture(true);
            }
            Txn.Builder txn = guarded();
            leftovers.forEach(entry -> txn.delete(entry.key(), entry.version()));
            return target.tryCommit(txn).thenCompose(result -> {
                if (result instanceof TxnResult.Conflict conflict && conflict.opIndex() == 0) {
                    throw new MoveFailure("another command has taken over the target: store=" + target);
                }
                return removeLeftovers();
            });
        });
    }

    private CompletableFuture<?> join() {
        return write(Phase.JOINING, Txn.builder()).thenCompose(done -> {
            report("joining: the brokers are registering in " + target);
            return waits.joined();
        });
    }

    /** Stops all writes to the source (R21), and yields the revision of the freeze. */
    private CompletableFuture<Long> freeze() {
        return source.get(MetadataKeys.CONTROLLER_EPOCH).thenCompose(epoch -> {
            sourceKeys = sourceKeys.with(MetadataKeys.CONTROLLER_EPOCH, epoch);
            StoreMarker marker = sourceMarker(StoreMarker.Kind.MOVING);
            return write(Phase.FROZEN, StoreFence.mark(sourceKeys, sourceKeys, marker, MetadataKeys.CLUSTER_ID))
                    .thenApply(TxnResult.Committed::revision);
        });
    }

    /** The abort of an earlier attempt causes an election, which can change the epoch just after it was read. */
    private CompletableFuture<Long> freezeAgain(Throwable failure) {
        boolean isConflict = MoveFailure.origin(failure) instanceof MoveFailure;
        return isConflict ? freeze() : CompletableFuture.failedFuture(failure);
    }

    private StoreMarker sourceMarker(StoreMarker.Kind kind) {
        return new StoreMarker(kind, clusterId, operation, target.name());
    }

    private CompletableFuture<?> compare(long frozenAt) {
        report("frozen: metadata writes are paused");
        return source.readAll()
                .thenCompose(read -> {
                    sourceKeys = read;
                    return Objects.requireNonNull(copy).write(sourceKeys.values());
                })
                .thenCompose(done -> {
                    long base = MetadataJson.numberOf(sourceKeys.find(StoreKeys.REVISION_BASE));
                    byte[] next = MetadataJson.encodeNumber(Math.addExact(base, frozenAt + REVISION_GAP));
                    Txn.Builder txn = targetKeys.put(guarded(), StoreKeys.REVISION_BASE, next);
                    StoreFence.putFencedEpoch(txn, targetKeys, sourceKeys);
                    return target.commit(txn.build());
                })
                // A broker may have registered just before the freeze.
                .thenCompose(done -> waits.joined());
    }

    private CompletableFuture<?> commit() {
        List<Endpoint> addresses = sourceKeys.entries().values().stream()
                .filter(entry -> MetadataKeys.brokerOf(entry.key()).isPresent())
                .map(entry -> {
                    BrokerRegistration broker =
                            MetadataJson.decodeBroker(entry.key().path(), entry.value());
                    return new Endpoint(broker.host(), broker.port());
                })
                .toList();
        Txn.Builder txn = Txn.builder()
                .update(
                        MetadataKeys.CLUSTER_ID,
                        sourceMarker(StoreMarker.Kind.MOVED).encode(),
                        sourceIdVersion());
        return write(new MoveRecord(operation, Phase.MOVED, target.name(), "", List.of(), addresses), txn);
    }

    private CompletableFuture<Boolean> finish(String committed) {
        report("committed: brokers can no longer use " + source);
        return MoveSteps.open(target, committed)
                .thenCompose(done -> {
                    report("opened: the cluster uses " + target + "; waiting for the brokers to leave " + source);
                    return waits.left(committed);
                })
                .thenApply(remaining -> report(
                        remaining.isEmpty()
                                ? "finished: no broker uses " + source
                                : "finished: brokers " + remaining + " still have a session in " + source));
    }

    /** The command aborts its own attempt at once. If it cannot, the brokers do so later. */
    private CompletableFuture<Boolean> abortOnFailure(Supplier<CompletableFuture<?>> steps) {
        return steps.get().thenApply(done -> true).exceptionallyCompose(failure -> {
            Throwable cause = MoveFailure.unwrap(failure);
            if (!(cause instanceof MoveFailure)) {
                return CompletableFuture.failedFuture(cause);
            }
            return MoveSteps.abort(source, operation, String.valueOf(cause.getMessage()))
                    .handle((last, second) -> outcome(second == null ? last : Optional.empty(), cause));
        });
    }

    /** Returns only if the commit was applied although its reply was lost. */
    private boolean outcome(Optional<MoveRecord> last, Throwable cause) {
        MoveRecord own = last.filter(move -> move.operation().equals(operation)).orElse(null);
        if (own != null && own.phase() == Phase.MOVED) {
            return true;
        }
        throw new MoveFailure(
                own == null
                        ? String.valueOf(cause.getMessage())
                        : "the move was aborted, and the cluster still uses " + source + ": " + own.reason(),
                cause.getCause());
    }

    private CompletableFuture<TxnResult.Committed> write(Phase phase, Txn.Builder txn) {
        return write(new MoveRecord(operation, phase, target.name(), "", List.of(), List.of()), txn);
    }

    private CompletableFuture<TxnResult.Committed> write(MoveRecord next, Txn.Builder txn) {
        if (recordVersion == null) {
            sourceKeys.put(txn, StoreKeys.MOVE, next.encode());
        } else {
            txn.update(StoreKeys.MOVE, next.encode(), recordVersion);
        }
        return source.tryCommit(txn).thenApply(result -> {
            if (!(result instanceof TxnResult.Committed committed)) {
                throw new MoveFailure("another command or a new controller has changed the source: store=" + source
                        + "; run the command again");
            }
            recordVersion = committed.versions().get(committed.versions().size() - 1);
            return committed;
        });
    }

    private Txn.Builder guarded() {
        return Txn.builder().check(MetadataKeys.CLUSTER_ID, Objects.requireNonNull(targetMarker));
    }

    private Version sourceIdVersion() {
        return sourceKeys.find(MetadataKeys.CLUSTER_ID).orElseThrow().version();
    }

    private boolean report(String line) {
        progress.accept(line);
        return true;
    }
}
