package io.tidemark.conductor;

import io.tidemark.conductor.session.BrokerSession;
import io.tidemark.pipeline.LaneAgent;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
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
    private final List<Watchdog> fsyncs = new ArrayList<>();
    private final List<Watchdog> loads = new ArrayList<>();
    private final Watchdog upkeep;
    private final MaintenanceAgent disk;
    private final ConductorEventLogger log;

    LaneWatchdog(List<LaneAgent> lanes, MaintenanceAgent disk, long sessionTtlNs, ConductorEventLogger log) {
        this.lanes = List.copyOf(lanes);
        this.disk = disk;
        this.log = log;
        long timeoutNs = Watchdog.timeoutNs(sessionTtlNs);
        upkeep = new Watchdog(disk::runningUpkeep, () -> true, Math.max(timeoutNs, UPKEEP_TIMEOUT_MIN_NS));
        for (LaneAgent lane : lanes) {
            threads.add(new Watchdog(lane.proxy()::moves, lane.proxy()::ping, timeoutNs));
            fsyncs.add(new Watchdog(lane.sync()::replies, () -> true, timeoutNs));
            loads.add(new Watchdog(lane::oldestLoad, () -> true, timeoutNs));
        }
    }

    /** Ticks the session, or ends it during a stall. Must be called many times per session timeout. */
    int tick(BrokerSession session, long nowNs) {
        String stalled = findStalled(nowNs);
        String unwritable = disk.writeProblem();
        if (unwritable != null) {
            if (session.state() != BrokerSession.State.WAITING) {
                session.lose(unwritable);
            }
            return 0;
        }
        if (stalled == null) {
            return session.tick(nowNs);
        }
        if (session.registration() != null) {
            log.laneStalled(stalled);
            session.lose(stalled + " is stalled");
        }
        return 0;
    }

    private @Nullable String findStalled(long nowNs) {
        String stalled = upkeep.isCallStalled(nowNs) ? "the disk of the data directory" : null;
        for (int lane = 0; lane < lanes.size(); lane++) {
            if (threads.get(lane).isStalled(nowNs)) {
                stalled = "lane " + lane;
            }
            if (!lanes.get(lane).sync().isAwaited()) {
                fsyncs.get(lane).rest();
            } else if (fsyncs.get(lane).isStalled(nowNs)) {
                stalled = "the disk of lane " + lane;
            }
            if (loads.get(lane).isCallStalled(nowNs)) {
                stalled = "a read from the disk of lane " + lane;
            }
        }
        return stalled;
    }
}
