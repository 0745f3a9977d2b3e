package io.tidemark.sim;

import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.LaneView;
import io.tidemark.transport.Frame;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Checks I-16: a request with the wrong leader epoch or a superseded incarnation does not change the partition. Parses
 * messages independently, following docs/internals/protocol/messages.md, and reports each fetch to the oracle.
 */
final class StaleRequests {
    /** Seeds rarely reach this; {@link IsrScenarios} does. */
    static final String EARLIER_PROCESS = "fetch of an earlier process";

    private static final int PRODUCE = 3;
    private static final int FETCH = 5;
    private static final int MESSAGE_HEADER = 8;
    private static final int GROUP_HEADER = 4;

    /** Lower values also accept any epoch. */
    private static final int ANY_EPOCH = -1;

    /** The position of the partition in a produce request. A fetch entry starts with it. */
    private static final int PRODUCED_AT = 8;

    /** The position of the sender in a fetch request. */
    private static final int FETCHED_BY = 8;

    private static final int FETCHED_AT = 24;

    /** A partition named by a stale request, with the hash of its state before the request. */
    private record Standing(LaneAgent lane, long high, long low, int partition, String state, String why, long before) {
        private long now() {
            return StateHash.of(LaneView.state(lane, high, low, partition));
        }
    }

    private final SimBroker.BrokerProcess process;
    private final DirectBuffer buffer;
    private final List<Standing> standings = new ArrayList<>();

    private StaleRequests(SimBroker.BrokerProcess process, DirectBuffer buffer) {
        this.process = process;
        this.buffer = buffer;
    }

    /** Delivers a frame, and checks that its stale entries changed nothing. */
    static void check(SimProcess receiver, Frame frame, Runnable taking) {
        int template = frame.templateId();
        if (!(receiver instanceof SimBroker.BrokerProcess process) || (template != PRODUCE && template != FETCH)) {
            taking.run();
            return;
        }
        StaleRequests stale = new StaleRequests(process, frame.buffer());
        stale.look(template, frame.headerIndex());
        taking.run();
        stale.compare(template);
    }

    private void look(int template, int index) {
        int block = index + MESSAGE_HEADER;
        if (template == PRODUCE) {
            readEntry(block + PRODUCED_AT, null);
            return;
        }
        int group = block + unsignedShort(index);
        int entryLength = unsignedShort(group);
        int entries = unsignedShort(group + Short.BYTES);
        SeenRecord.Member follower =
                new SeenRecord.Member(number(block + FETCHED_BY), longNumber(block + FETCHED_BY + Integer.BYTES));
        for (int i = 0; i < entries; i++) {
            int at = group + GROUP_HEADER + i * entryLength;
            readEntry(at, follower);
            UUID topicId = new UUID(longNumber(at), longNumber(at + 8));
            process.oracle().onFetch(follower, topicId, number(at + 16), number(at + 20), longNumber(at + FETCHED_AT));
        }
    }

    /** The topic id, partition and leader epoch are adjacent. */
    private void readEntry(int at, SeenRecord.@Nullable Member follower) {
        long high = longNumber(at);
        long low = longNumber(at + 8);
        int partition = number(at + 16);
        int asked = number(at + 20);
        for (LaneAgent lane : process.broker.lanes()) {
            int epoch = LaneView.epochOf(lane, high, low, partition);
            String state = "";
            String why = "";
            if (epoch != -1 && asked > ANY_EPOCH && epoch != asked) {
                state = "request of another epoch";
                why = "had the wrong leader epoch: requestEpoch=" + asked + ", leaderEpoch=" + epoch;
            } else if (epoch != -1
                    && follower != null
                    && LaneView.knownIncarnationOf(follower.broker(), lane, high, low, partition)
                            > follower.incarnation()) {
                state = EARLIER_PROCESS;
                why = "came from " + follower + ", which has a newer incarnation";
            }
            if (!state.isEmpty()) {
                long before = StateHash.of(LaneView.state(lane, high, low, partition));
                standings.add(new Standing(lane, high, low, partition, state, why, before));
            }
        }
    }

    private void compare(int template) {
        for (Standing standing : standings) {
            process.oracle().sometimes().reached(standing.state);
            if (!process.isDead() && standing.now() != standing.before) {
                // If thrown here, the violation would look like a broker failure.
                process.oracle()
                        .failLater(new SimViolation(
                                "I-16",
                                (template == PRODUCE ? "a produce" : "a fetch") + " request changed a partition, but "
                                        + standing.why + ": " + process.name + ", partition=" + standing.partition));
            }
        }
    }

    private int number(int at) {
        return buffer.getInt(at, ByteOrder.LITTLE_ENDIAN);
    }

    private long longNumber(int at) {
        return buffer.getLong(at, ByteOrder.LITTLE_ENDIAN);
    }

    private int unsignedShort(int at) {
        return buffer.getShort(at, ByteOrder.LITTLE_ENDIAN) & 0xFFFF;
    }
}
