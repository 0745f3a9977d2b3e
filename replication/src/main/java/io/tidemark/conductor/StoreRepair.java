package io.tidemark.conductor;

import static io.tidemark.metadata.ShellWords.shellWord;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.internal.support.LocalUri;
import io.tidemark.log.replica.MetadataCheckpoint;
import io.tidemark.metadata.InventoryJson;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.move.MoveFailure;
import io.tidemark.metadata.move.Store;
import io.tidemark.metadata.rebuild.Plan;
import io.tidemark.metadata.rebuild.RepairSteps;
import io.tidemark.partition.StoreRollback;
import io.tidemark.text.LogText;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker's part in the repair of a store that has gone back in time (R38). It polls the store, takes one step at a
 * time, and ends when the marker is gone. A broker that has missed the repair amends it instead (R41). The broker does
 * not try to register meanwhile. Owned by the conductor.
 */
final class StoreRepair {
    private static final Logger LOG = LoggerFactory.getLogger(StoreRepair.class);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long START_WAIT_NS = TimeUnit.SECONDS.toNanos(3);

    /** In an ordinary repair, the last broker reports within this time. A later one is absent. */
    private static final long REPORT_WAIT_NS = TimeUnit.SECONDS.toNanos(8);

    private static final int RISKS_SHOWN_MAX = 3;

    private final ConductorState state;
    private final ConductorContext context;
    private final RoleDriver roles;
    private final int brokerId;

    private @Nullable Run run;
    private String reason = "";
    private String logged = "";
    private long nowNs;

    StoreRepair(ConductorState state, RoleDriver roles) {
        this.state = state;
        this.context = state.context();
        this.roles = roles;
        this.brokerId = roles.brokerId();
    }

    /** The incarnation must have ended. Without evidence, the broker only joins a repair that is in progress. */
    void begin(String clusterId, Optional<String> evidence) {
        if (run == null) {
            roles.suspend();
            state.view().repairing(true);
            run = new Run(clusterId, evidence);
            report(evidence.orElse(StoreRollback.message("another broker has found that"))
                    + "; the brokers are repairing the metadata");
        }
    }

    boolean isActive() {
        return run != null;
    }

    /** Returns whether a start should return with a fenced broker. Its caller may start the missing broker next. */
    boolean isLate() {
        return run != null && nowNs - run.sinceNs >= START_WAIT_NS;
    }

    void tick(long now) {
        nowNs = now;
        if (run != null && !run.isInFlight && run.dueNs - now <= 0) {
            run.step();
        }
        if (run == null || now - run.sinceNs >= REPORT_WAIT_NS) {
            log();
        }
    }

    /** Tells the log and the host why the broker cannot register. */
    void report(String current) {
        reason = current;
        context.observer().waiting(current);
    }

    private void log() {
        if (!reason.equals(logged)) {
            logged = reason;
            LOG.warn("Broker {} cannot register yet: {}", brokerId, LogText.escape(reason));
        }
    }

    /** Returns the advice to run a rebuild with these flags. Only one process can open a local store. */
    String advice(String flags) {
        String store = context.stores().current().name();
        if (store.startsWith("local:")) {
            Path data = context.identity().dataDirectory().toAbsolutePath();
            String uri = store.equals("local:") ? LocalUri.of(data.resolve("coordination")) : store;
            return "stop the broker and run `tidemark metadata rebuild --to " + shellWord(uri) + " "
                    + shellWord(data.toString()) + (flags.startsWith("--cluster-id") ? "" : " " + flags)
                    + "`, adding the directories of any other brokers";
        }
        String uri = store.replaceFirst("^datasource:", "postgresql://HOST/DATABASE/");
        return "run `tidemark metadata rebuild --live --to " + shellWord(uri) + " " + flags + "`";
    }

    private final class Run {
        private final String clusterId;
        private final Store store;
        private final long sinceNs = nowNs;

        /** Present until the store is fenced. */
        private Optional<String> evidence;

        /** False after an outage, because a restore can bring back the marker and reports of an earlier repair. */
        private boolean hasOwnRound;

        private byte @Nullable [] inventory;

        /** The reports of this round that need no further planning. */
        private Set<Integer> planned = Set.of();

        /** The marker that was last read, and since when. Each new round and each writer changes it. */
        private Optional<Entry> seen = Optional.empty();

        private long seenNs;
        private long writerWaitNs = 2 * REPORT_WAIT_NS;
        private @Nullable Plan plan;
        private boolean mayAmend = true;

        private boolean isInFlight;
        private long dueNs = nowNs;

        private Run(String clusterId, Optional<String> evidence) {
            this.clusterId = clusterId;
            this.evidence = evidence;
            Store used = context.stores().current();
            // The timer never fires, so a read waits for as long as an outage lasts.
            this.store = new Store(used.name(), used.client(), state.queue(), millis -> new CompletableFuture<>());
        }

        private void step() {
            isInFlight = true;
            dueNs = nowNs + POLL_NS;
            new CoordinationCalls(state.queue())
                    .then(
                            store.get(MetadataKeys.CLUSTER_ID).thenCompose(this::next),
                            done -> isInFlight = false,
                            this::failed);
        }

        private void failed(Throwable failure) {
            isInFlight = false;
            Throwable cause = MoveFailure.origin(failure);
            // In the first seconds, a MoveFailure is a conflict with another broker's step.
            if (!(cause instanceof MoveFailure) || nowNs - sinceNs >= 2 * REPORT_WAIT_NS) {
                hasOwnRound &= !(cause instanceof CoordinationException);
                // A new repair replaces a corrupt inventory.
                mayAmend &= !(cause instanceof MetadataFormatException);
                dueNs = nowNs + RETRY_NS;
                waitFor("a step that has failed and is retried: " + cause.getMessage());
            }
        }

        private CompletableFuture<?> next(Optional<Entry> id) {
            Optional<StoreMarker> marker = StoreMarker.of(id);
            if (!marker.map(StoreMarker::isRepair).orElse(true)
                    || !id.map(StoreMarker::clusterIdOf).equals(Optional.of(clusterId))) {
                return end();
            }
            RepairSteps round = new RepairSteps(store, id.orElseThrow());
            if (marker.isEmpty()) {
                return store.get(MetadataKeys.brokerCheckpoint(brokerId))
                        .thenCompose(checkpoint -> canAmend().thenCompose(can -> onOpenStore(round, checkpoint, can)));
            }
            if (!hasOwnRound) {
                return beginRound(id);
            }
            if (!id.equals(seen)) {
                seen = id;
                seenNs = nowNs;
                planned = Set.of();
            }
            return withInventory(own -> round.reports().thenCompose(reports -> advance(round, reports, own)));
        }

        /** Yields whether the store has the inventories of a repair since which this broker has not registered. */
        private CompletableFuture<Boolean> canAmend() {
            long known = context.maintenance().controllerEpoch();
            return store.get(MetadataKeys.CONTROLLER_EPOCH)
                    .thenApply(epoch -> epoch.filter(found -> !StoreMarker.isFenced(found)))
                    .thenCombine(
                            store.list(MetadataKeys.REPORTS),
                            (epoch, reports) -> mayAmend
                                    && !reports.isEmpty()
                                    && StoreRollback.isRebuiltBetween(known, MetadataJson.numberOf(epoch)));
        }

        private CompletableFuture<?> onOpenStore(RepairSteps open, Optional<Entry> checkpoint, boolean canAmend) {
            boolean wasAbsent = MetadataJson.isAbsenceMark(checkpoint);
            boolean wasUnknown = checkpoint.isEmpty() && evidence.isPresent();
            if (canAmend && (wasAbsent || wasUnknown)) {
                report("the metadata was repaired without this broker, which is comparing its logs");
                return withInventory(own -> open.publish(brokerId, own)
                        .thenCompose(done ->
                                open.admit(brokerId, context.epochClock().time()))
                        .thenAccept(this::logWritten)
                        .thenCompose(done -> end()));
            }
            if (wasAbsent && context.maintenance().metadataCheckpoint().equals(MetadataCheckpoint.NONE)) {
                return open.unmark(checkpoint.orElseThrow()).thenCompose(done -> end());
            }
            return evidence.isPresent() ? beginRound(Optional.of(open.marker())) : end();
        }

        private CompletableFuture<?> beginRound(Optional<Entry> id) {
            log();
            return RepairSteps.begin(
                            store,
                            id,
                            StoreMarker.ofRepair(clusterId, context.random().nextLong()),
                            Set.of())
                    .thenRun(this::fenced);
        }

        private CompletableFuture<?> withInventory(Function<byte[], CompletableFuture<?>> step) {
            if (inventory != null) {
                return step.apply(inventory);
            }
            return roles.isChangingLogs() ? completedFuture(false) : takeInventory();
        }

        private CompletableFuture<?> end() {
            run = null;
            state.view().repairing(false);
            report("the broker is registering again; if that takes long, check its disk space and its log");
            logged = reason;
            LOG.info("Broker {} registers again, because its coordination store is no longer being repaired", brokerId);
            return completedFuture(true);
        }

        private void fenced() {
            hasOwnRound = true;
            evidence = Optional.empty();
        }

        private CompletableFuture<?> takeInventory() {
            return roles.forget(Set.of())
                    .thenComposeAsync(released -> store.get(MetadataKeys.brokerIncarnation(brokerId)), state.queue())
                    .thenCompose(counted -> context.maintenance()
                            .inventory(LiveInventory.of(
                                    state.view(), clusterId, brokerId, MetadataJson.numberOf(counted))))
                    .thenAcceptAsync(found -> inventory = InventoryJson.compress(found), state.queue());
        }

        private CompletableFuture<?> advance(RepairSteps round, Set<Integer> reports, byte[] own) {
            if (!reports.contains(brokerId)) {
                return round.publish(brokerId, own);
            }
            if (plan != null && reports.equals(planned)) {
                return decide(round, plan);
            }
            var remembered = LiveInventory.metadata(
                    state.view(), known -> reports.stream().noneMatch(known::isReplica));
            return round.plan(remembered, context.epochClock().time()).thenCompose(result -> {
                plan = result;
                planned = reports;
                return decide(round, result);
            });
        }

        /** Every broker plans, so that each can say what the repair waits for. Only one writes. */
        private CompletableFuture<?> decide(RepairSteps round, Plan result) {
            int writer = Collections.min(planned);
            if (result.awaits() == Plan.Wait.INDEFINITELY) {
                waitFor(obstacle(result));
            } else if (result.awaits() == Plan.Wait.BRIEFLY && nowNs - seenNs < REPORT_WAIT_NS) {
                waitFor((result.missing().isEmpty() ? "brokers without replicas" : "brokers " + result.missing())
                        + ", and continues without them in a few seconds");
            } else if (writer != brokerId) {
                waitFor("broker " + writer + " to write the result");
                if (nowNs - seenNs >= writerWaitNs) {
                    // A writer that has stopped is absent from the next round, and a slow one gets more time.
                    hasOwnRound = false;
                    writerWaitNs *= 2;
                }
            } else {
                return round.commit(result, progress -> {}).thenRun(() -> logWritten(result));
            }
            return completedFuture(false);
        }

        private String obstacle(Plan result) {
            String flags = StoreRollback.consentFlags(result.missing());
            if (!result.conflicts().isEmpty()) {
                return "a decision: " + result.conflicts().get(0) + "; " + advice("--deleted-topic ID " + flags);
            }
            if (!result.missing().isEmpty()) {
                return "brokers " + result.missing()
                        + "; start them or read their logs; if they are gone, "
                        + advice(flags);
            }
            return "consent, because acknowledged records may be lost: risks="
                    + result.risks().size() + " "
                    + result.risks().stream().limit(RISKS_SHOWN_MAX).toList() + "; " + advice(flags)
                    + ", first with --dry-run";
        }

        private void logWritten(Plan result) {
            result.warnings().forEach(text -> LOG.warn("Repair of the metadata: {}", LogText.escape(text)));
            LOG.warn(
                    "Broker {} has repaired the metadata: partitions={}, offline={}, absentBrokers={}",
                    brokerId,
                    result.partitions().size(),
                    result.partitions().stream()
                            .filter(each -> each.state().repair().isHeld())
                            .count(),
                    result.missing());
        }

        private void waitFor(String what) {
            report(StoreRollback.message("the repair waits for " + what));
        }
    }
}
