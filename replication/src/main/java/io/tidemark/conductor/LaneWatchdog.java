package io.tidemark.conductor;

import io.tidemark.conductor.session.BrokerSession;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.progress.SyncAgent;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Ends the broker's incarnation when a lane has stalled or exited, a call to the disk does not return, or the disk
 * rejects writes, so that other brokers take over its partitions. The broker registers again when that is over.
 */
final class LaneWatchdog {
    /** No request waits for maintenance, and a busy disk can delay its fsyncs and deletions for many seconds. */
    private static final long UPKEEP_TIMEOUT_MIN_NS = TimeUnit.SECONDS.toNanos(30);

    private final List<LaneAgent> lanes;
    private final List<Watchdog> threads = new ArrayList<>();
    /** For each lane, one for each sync agent. Fsyncs that complete beside a hung one must not hide it. */
    private final List<List<Watchdog>> fsyncs = new ArrayList<>();

    private final List<Watchdog> loads = new ArrayList<>();
    private final Watchdog upkeep;
    private final MaintenanceAgent disk;
    private final ConductorEventLogger log;

    LaneWatchdog(List<LaneAgent> lanes, ConductorContext context, ConductorEventLogger log) {
        this.lanes = List.copyOf(lanes);
        this.disk = context.maintenance();
        this.log = log;
        DiskProgress calls = context.diskProgress();
        long timeoutNs = Watchdog.timeoutNs(context.identity().sessionTtl().toNanos());
        upkeep = Watchdog.of(disk, disk::cycles, calls, () -> true, Math.max(timeoutNs, UPKEEP_TIMEOUT_MIN_NS));
        ToLongFunction<Thread> loaderCalls = calls::of;
        for (LaneAgent lane : lanes) {
            List<SyncAgent> syncs = lane.sync().agents();
            // At a change of the role, the lane waits for a truncation that a sync agent is running. If that makes
            // ten disk calls of 1 s each, the lane would otherwise pass the default timeout of 6 s.
            DiskProgress laneCalls = agent -> calls.of(agent) + callsOf(syncs, calls);
            threads.add(Watchdog.of(lane, lane.proxy()::moves, laneCalls, lane.proxy()::ping, timeoutNs));
            fsyncs.add(syncs.stream()
                    .map(sync -> Watchdog.of(sync, sync::replies, agent -> callsOf(sync, calls), () -> true, timeoutNs))
                    .toList());
            loads.add(new Watchdog(() -> lane.loadProgress(loaderCalls), () -> true, timeoutNs));
        }
    }

    /**
     * An fsync is retried for as long as there is no file descriptor. If those calls were progress, the broker would
     * keep its leaderships while the writes to fsynced topics wait for ever.
     */
    private static long callsOf(SyncAgent sync, DiskProgress calls) {
        return sync.isBusy() && !sync.isRetrying() ? calls.of(sync) : 0;
    }

    private static long callsOf(List<SyncAgent> syncs, DiskProgress calls) {
        long total = 0;
        for (int i = 0; i < syncs.size(); i++) {
            total += callsOf(syncs.get(i), calls);
        }
        return total;
    }

    /** Ticks the session, or ends it during a stall (R10). Must be called many times per session timeout. */
    int tick(BrokerSession session, long nowNs) {
        String stalled = findStalled(nowNs);
        String unwritable = disk.writeProblem();
        if (unwritable != null) {
            session.endLapse(unwritable);
            if (session.state() != BrokerSession.State.WAITING) {
                session.lose(unwritable);
            }
            return 0;
        }
        if (stalled == null) {
            return session.tick(nowNs);
        }
        session.endLapse(stalled + " is stalled");
        if (session.registration() != null) {
            log.laneStalled(stalled);
            session.lose(stalled + " is stalled");
        }
        return 0;
    }

    private @Nullable String findStalled(long nowNs) {
        String stalled = upkeep.isStalledWhile(!disk.isReplaying(), nowNs) ? "the disk of the data directory" : null;
        for (int lane = 0; lane < lanes.size(); lane++) {
            if (threads.get(lane).isStalled(nowNs)) {
                stalled = "lane " + lane;
            }
            List<SyncAgent> syncs = lanes.get(lane).sync().agents();
            for (int i = 0; i < syncs.size(); i++) {
                if (fsyncs.get(lane).get(i).isStalledWhile(syncs.get(i).isAwaited(), nowNs)) {
                    stalled = "the disk of lane " + lane;
                }
            }
            if (loads.get(lane).isStalledWhile(lanes.get(lane).isLoading(), nowNs)) {
                stalled = "a read from the disk of lane " + lane;
            }
        }
        return stalled;
    }
}
