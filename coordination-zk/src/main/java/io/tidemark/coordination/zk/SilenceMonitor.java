package io.tidemark.coordination.zk;

import io.tidemark.coordination.spi.ClientLoop;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Moves a connection to the next server when replies stop. ZooKeeper's client waits for two thirds of the session
 * timeout, by which time a broker has stopped acknowledging. Silence is counted in ticks, so a pause of this process is
 * not attributed to the server. Confined to the loop.
 */
final class SilenceMonitor {
    private static final int TICKS_TO_MOVE = 12;
    /** Just above a session's heartbeat interval, so that only idle connections need pings. */
    private static final int TICKS_TO_PING = 7;
    /** For this long after a move the limit is doubled, in case the whole ensemble is slow. */
    private static final int TICKS_AFTER_MOVE = 5 * TICKS_TO_MOVE;

    private final ZkContext context;
    private final Duration interval;
    private ClientLoop.@Nullable Timer timer;
    private long repliesSeen;
    private int silentTicks;
    private long ticksSinceMove = TICKS_AFTER_MOVE;

    SilenceMonitor(ZkContext context, Duration limit) {
        this.context = context;
        this.interval = limit.dividedBy(TICKS_TO_MOVE);
    }

    void start(RevisionClient client) {
        stop();
        silentTicks = 0;
        if (context.address().serverCount() > 1) {
            tick(client);
        }
    }

    void stop() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    private void tick(RevisionClient client) {
        long replies = client.replyCount();
        silentTicks = replies == repliesSeen ? silentTicks + 1 : 0;
        repliesSeen = replies;
        ticksSinceMove++;
        if (silentTicks == TICKS_TO_PING) {
            client.pingLeader();
        }
        if (silentTicks >= (ticksSinceMove < TICKS_AFTER_MOVE ? 2 * TICKS_TO_MOVE : TICKS_TO_MOVE)) {
            silentTicks = 0;
            ticksSinceMove = 0;
            context.runBlocking("failover", () -> client.moveToNextServer(context.address()));
        }
        timer = context.loop().schedule(interval, () -> tick(client));
    }
}
