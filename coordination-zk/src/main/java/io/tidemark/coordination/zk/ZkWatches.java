package io.tidemark.coordination.zk;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.spi.WatchFeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The watches of a client, all on its shared connection. Owned by the loop. */
final class ZkWatches {
    private static final Logger LOG = LoggerFactory.getLogger(ZkWatches.class);
    private static final Duration ACL_CHECK_INTERVAL = Duration.ofSeconds(3);

    private final ZkContext context;
    private final List<Open> open = new ArrayList<>();
    private @Nullable RevisionClient client;

    private boolean isCheckDue;

    private record Open(ZkWatch watch, WatchFeed feed) {}

    ZkWatches(ZkContext context) {
        this.context = context;
    }

    void add(WatchFeed feed) {
        ZkWatch watch = new ZkWatch(context, feed);
        open.add(new Open(watch, feed));
        RevisionClient connected = client;
        if (connected != null) {
            watch.onUp(connected);
        }
        scheduleAclCheck();
    }

    private void scheduleAclCheck() {
        if (isCheckDue || open.isEmpty()) {
            return;
        }
        isCheckDue = true;
        context.loop().schedule(ACL_CHECK_INTERVAL, () -> {
            isCheckDue = false;
            open.forEach(each -> each.watch().checkAcl());
            scheduleAclCheck();
        });
    }

    /** Removes a watch, and the server-side watch if no other uses the same path. */
    void remove(WatchFeed feed) {
        for (Open candidate : List.copyOf(open)) {
            if (candidate.feed() == feed) {
                open.remove(candidate);
                candidate.watch().close();
                forget(candidate.watch().top());
            }
        }
    }

    private void forget(String top) {
        RevisionClient connected = client;
        if (connected == null
                || open.stream().anyMatch(other -> other.watch().top().equals(top))) {
            return;
        }
        connected.unwatch(top, code -> {
            if (code != Code.OK && code != Code.NOWATCHER) {
                LOG.debug("ZooKeeper did not confirm removing a watch: path={}, code={}", top, code);
            }
        });
    }

    void onUp(RevisionClient connected) {
        client = connected;
        for (Open each : List.copyOf(open)) {
            each.watch().onUp(connected);
        }
    }

    void onDown() {
        client = null;
        for (Open each : List.copyOf(open)) {
            each.watch().onDown();
        }
    }

    void onRejected(CoordinationException cause) {
        for (Open each : List.copyOf(open)) {
            each.feed().refuse(cause);
        }
    }

    void onEvent(WatchedEvent event) {
        for (Open each : List.copyOf(open)) {
            if (each.watch().covers(event.getPath())) {
                each.watch().onEvent(event);
            }
        }
    }
}
