package io.tidemark.conductor;

import io.tidemark.conductor.session.BrokerSession;
import io.tidemark.pipeline.LaneAgent;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Ends the life of a broker when one of its lanes stands still or has ended, or when a force that a lane asked for has
 * no answer: what the broker leads would take no more records, or acknowledge none. Others take over, and no life
 * begins before everything moves again. Owned by the conductor.
 */
final class LaneWatchdog {
    private final List<LaneAgent> lanes;
    private final List<Watchdog> threads = new ArrayList<>();
    private final List<Watchdog> forces = new ArrayList<>();
    private final ConductorEventLogger log;

    /**
     * Begins to watch.
     *
     * @param lanes of this broker, by number
     * @param sessionTtlNs how long each may stand still, and each force may take, but at least two seconds
     * @param log is told
     */
    LaneWatchdog(List<LaneAgent> lanes, long sessionTtlNs, ConductorEventLogger log) {
        this.lanes = List.copyOf(lanes);
        this.log = log;
        long patienceNs = Watchdog.patienceNs(sessionTtlNs);
        for (LaneAgent lane : lanes) {
            threads.add(new Watchdog(lane.proxy()::moves, lane.proxy()::ping, patienceNs));
            forces.add(new Watchdog(lane.sync()::replies, () -> true, patienceNs));
        }
    }

    /**
     * Lets the session do its work, or ends it. To be called many times within its time to live.
     *
     * @param session of this broker
     * @param nowNs the time
     * @return count of things done
     */
    int tick(BrokerSession session, long nowNs) {
        String still = findStill(nowNs);
        if (still == null) {
            return session.tick(nowNs);
        }
        if (session.registration() != null) {
            log.laneStandsStill(still);
            session.lose("it stands still: " + still);
        }
        return 0;
    }

    private @Nullable String findStill(long nowNs) {
        String still = null;
        for (int lane = 0; lane < lanes.size(); lane++) {
            if (threads.get(lane).isStill(nowNs)) {
                still = "lane " + lane;
            }
            if (!lanes.get(lane).sync().isAwaited()) {
                forces.get(lane).rest();
            } else if (forces.get(lane).isStill(nowNs)) {
                still = "the disk of lane " + lane;
            }
        }
        return still;
    }
}
