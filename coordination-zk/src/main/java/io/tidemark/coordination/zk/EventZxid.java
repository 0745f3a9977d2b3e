package io.tidemark.coordination.zk;

import java.util.Arrays;
import org.apache.zookeeper.WatchedEvent;

/** Reads the zxid of a watch event. The accessor exists since ZooKeeper 3.9, and a host may supply an older client. */
final class EventZxid {
    /** The value that a 3.9 client reports for the events of an older server. */
    private static final long UNKNOWN = -1;

    private static final boolean SUPPORTED = Arrays.stream(WatchedEvent.class.getMethods())
            .anyMatch(method -> method.getName().equals("getZxid"));

    private EventZxid() {}

    /**
     * Returns the transaction that caused an event.
     *
     * @param event the event
     * @return its zxid, or a negative number if the client or the server is older than 3.9
     */
    static long of(WatchedEvent event) {
        return SUPPORTED ? event.getZxid() : UNKNOWN;
    }
}
