package io.tidemark.pipeline;

import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Transport;
import io.tidemark.wire.PartitionLanes;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Where the lanes of one broker take connections from each other: lane 0 accepts all of them, and hands each to the
 * lane that its Hello names. Each lane opens and closes its own door; any thread looks.
 */
public final class ConnectionHandoff {
    private final AtomicReferenceArray<@Nullable Door> doors;

    /**
     * The way into a running lane.
     *
     * @param transport of the lane
     * @param acceptor gives the handler of a connection, on the lane's thread
     */
    record Door(Transport transport, Function<Connection, ConnectionHandler> acceptor) {}

    /**
     * All doors are closed.
     *
     * @param lanes of the broker, 1 to {@link PartitionLanes#LANES_MAX}
     */
    public ConnectionHandoff(int lanes) {
        if (lanes < 1 || lanes > PartitionLanes.LANES_MAX) {
            throw new IllegalArgumentException(
                    "a broker has 1 to " + PartitionLanes.LANES_MAX + " lanes: lanes=" + lanes);
        }
        doors = new AtomicReferenceArray<>(lanes);
    }

    /**
     * How many lanes the broker has.
     *
     * @return 1 or more
     */
    int lanes() {
        return doors.length();
    }

    /**
     * Lets connections in.
     *
     * @param lane that runs
     * @param door its own
     */
    void open(int lane, Door door) {
        doors.set(lane, door);
    }

    /**
     * Lets no connections in any more.
     *
     * @param lane that ends
     */
    void close(int lane) {
        doors.set(lane, null);
    }

    /**
     * The way into a lane.
     *
     * @param lane any number
     * @return null if there is no such lane, or it does not run
     */
    @Nullable
    Door door(int lane) {
        return lane >= 0 && lane < doors.length() ? doors.get(lane) : null;
    }
}
