package io.tidemark.conductor;

import static io.tidemark.metadata.ShellWords.shellWord;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.spi.LocalUri;
import io.tidemark.metadata.InventoryJson;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.move.MoveFailure;
import io.tidemark.move.Store;
import io.tidemark.partition.StoreRollback;
import io.tidemark.rebuild.Plan;
import io.tidemark.rebuild.RepairSteps;
import io.tidemark.text.LogText;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker's part in the repair of a store that has gone back in time (R38). It polls the store, takes one step at a
 * time, and ends when the marker is gone. The broker does not try to register meanwhile. Owned by the conductor.
 */
final class StoreRepair {
    private static final Logger LOG = LoggerFactory.getLogger(StoreRepair.class);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long START_WAIT_NS = TimeUnit.SECONDS.toNanos(3);

    /** In an ordinary repair, the last broker reports within this time. The log must not advise to give it up. */
    private static final long QUIET_NS = TimeUnit.SECONDS.toNanos(8);

    private static final int RISKS_SHOWN_MAX = 3;

    private final ConductorState state;
    private final ConductorContext context;
    private final RoleDriver roles;
    private final Consumer<String> onRejected;
    private final int brokerId;

    private @Nullable Run run;
    private String reason = "";
    private String logged = "";
    private long nowNs;

    StoreRepair(ConductorState state, RoleDriver roles) {
        this.state = state;
        this.context = state.context();
        this.roles = roles;
        this.onRejected = state.onRejected();
        this.brokerId = roles.brokerId();
    }

    /** The incarnation must have ended. Without evidence, the broker only joins a repair that is in progress. */
    void begin(String clusterId, Optional<String> evidence) {
        if (run == null) {
            roles.suspend();
            run = new Run(clusterId, evidence);
            report(evidence.orElse(StoreRollback.message("another broker has found that"))
                    + "; the brokers are repairing the metadata");
            log();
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
        if (run == null || now - run.sinceNs >= QUIET_NS) {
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
                    + shellWord(data.toString()) + (flags.startsWith("--cluster-id") ? "" : " " + flags) + "`";
        }
        String uri = store.replaceFirst("^datasource:", "postgresql://HOST/DATABASE/");
        return "run `tidemark metadata rebuild --live --to " + shellWord(uri) + " " + flags + "`";
    }

    /** Such a broker never reports, and fails when it finds the marker. */
    private boolean hasEarlierRelease() {
        ClusterView view = state.view();
        return view.latestRegistrations().stream()
                .filter(seen -> seen.release().isEmpty())
                .anyMatch(seen ->
                        view.states().stream().anyMatch(known -> known.state().isReplica(seen.broker())));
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
            // Anything else is a conflict with another broker's step.
            if (!(cause instanceof MoveFailure)) {
                hasOwnRound &= !(cause instanceof CoordinationException);
                dueNs = nowNs + RETRY_NS;
                waitFor("a step that has failed and is retried: " + cause.getMessage());
            }
        }

        private CompletableFuture<?> next(Optional<Entry> id) {
            Optional<StoreMarker> marker = StoreMarker.of(id);
            boolean isNeeded = marker.map(StoreMarker::isRepair).orElse(evidence.isPresent());
            if (!isNeeded || !id.map(StoreMarker::clusterIdOf).equals(Optional.of(clusterId))) {
                return end();
            }
            if (!hasOwnRound) {
                return RepairSteps.begin(
                                store,
                                id,
                                StoreMarker.ofRepair(clusterId, context.random().nextLong()))
                        .thenRun(this::fenced);
            }
            byte[] own = inventory;
            if (own == null) {
                return roles.isChangingLogs() ? completedFuture(false) : takeInventory();
            }
            RepairSteps round = new RepairSteps(store, id.orElseThrow());
            return round.reports().thenCompose(reports -> advance(round, reports, own));
        }

        private CompletableFuture<?> end() {
            run = null;
            reason = "";
            logged = "";
            LOG.info("Broker {} registers again, because its coordination store is no longer being repaired", brokerId);
            return completedFuture(true);
        }

        private void fenced() {
            if (hasEarlierRelease()) {
                onRejected.accept(evidence.orElse(StoreRollback.message("another broker has found that"))
                        + "; a broker of an earlier release cannot take part in a repair, so stop all brokers and"
                        + " run `tidemark metadata rebuild`");
            }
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

        private CompletableFuture<?> advance(RepairSteps round, Map<Integer, Integer> reports, byte[] own) {
            if (!reports.containsKey(brokerId)) {
                planned = Set.of();
                return round.publish(brokerId, own);
            }
            if (reports.keySet().equals(planned)) {
                return completedFuture(false);
            }
            return round.plan(reports, Set.of(), Set.of(), context.epochClock().time())
                    .thenCompose(plan -> decide(round, plan, Collections.min(reports.keySet())))
                    .thenRun(() -> planned = reports.keySet());
        }

        /** Every broker plans, so that each can say what the repair waits for. Only one writes. */
        private CompletableFuture<?> decide(RepairSteps round, Plan plan, int writer) {
            if (!plan.missing().isEmpty()) {
                String ids = plan.missing().stream().map(String::valueOf).collect(Collectors.joining(","));
                waitFor("brokers " + plan.missing() + "; start them with this release, or read their logs;"
                        + " if they are gone, " + advice("--lost-broker " + ids + " --accept-data-loss"));
            } else if (!plan.conflicts().isEmpty()) {
                waitFor("a decision: " + plan.conflicts().get(0) + "; "
                        + advice("--deleted-topic ID --accept-data-loss"));
            } else if (!plan.risks().isEmpty()) {
                waitFor("consent, because acknowledged records may be lost: risks="
                        + plan.risks().size() + " "
                        + plan.risks().stream().limit(RISKS_SHOWN_MAX).toList() + "; start any stopped broker, or else "
                        + advice("--accept-data-loss") + ", first with --dry-run");
            } else if (writer != brokerId) {
                waitFor("broker " + writer + " to write the result; restart that broker if it has stopped");
            } else {
                return round.commit(plan, progress -> {}).thenRun(() -> {
                    plan.warnings().forEach(text -> LOG.warn("Repair of the metadata: {}", LogText.escape(text)));
                    LOG.warn(
                            "Broker {} has repaired the metadata: partitions={}",
                            brokerId,
                            plan.partitions().size());
                });
            }
            return completedFuture(false);
        }

        private void waitFor(String what) {
            report(StoreRollback.message("the repair waits for " + what));
        }
    }
}
