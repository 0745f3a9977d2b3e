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
 * I-16: a request that was made for another epoch than the one in which a broker has the partition, or by an earlier
 * process than the one that its leader knows, changes nothing of it. Reads the messages by itself, as PROTOCOL.md
 * describes them, and tells the oracle of each fetch.
 */
final class StaleRequests {
    /** Seeds hardly ever draw it: a story of SimIsrScenarioTest reaches it. */
    static final String EARLIER_PROCESS = "fetch of an earlier process";

    private static final int PRODUCE = 3;
    private static final int FETCH = 5;
    private static final int MESSAGE_HEADER = 8;
    private static final int GROUP_HEADER = 4;
    /** Producers go by whoever leads. */
    private static final int ANY_EPOCH = -1;

    /** Where a produce request names its partition; a fetch request does at the beginning of each entry. */
    private static final int PRODUCED_AT = 8;

    /** Where a fetch request names its sender, and an entry of it the next offset that is wanted. */
    private static final int FETCHED_BY = 8;

    private static final int FETCHED_AT = 24;

    /** A partition that a request was wrong about, what was wrong, and what a lane knew of the partition before. */
    private record Standing(LaneAgent lane, long high, long low, int partition, String state, String why, long before) {
        private long now() {
            return StateHash.of(LaneView.state(lane, high, low, partition));
        }
    }

    private final SimBroker.BrokerProcess life;
    private final DirectBuffer buffer;
    private final List<Standing> standings = new ArrayList<>();

    private StaleRequests(SimBroker.BrokerProcess life, DirectBuffer buffer) {
        this.life = life;
        this.buffer = buffer;
    }

    /** Has a process take a message, and compares what must not change by it. */
    static void judge(SimProcess process, Frame frame, Runnable taking) {
        int template = frame.templateId();
        if (!(process instanceof SimBroker.BrokerProcess life) || (template != PRODUCE && template != FETCH)) {
            taking.run();
            return;
        }
        StaleRequests stale = new StaleRequests(life, frame.buffer());
        stale.look(template, frame.headerIndex());
        taking.run();
        stale.compare(template);
    }

    private void look(int template, int index) {
        int block = index + MESSAGE_HEADER;
        if (template == PRODUCE) {
            note(block + PRODUCED_AT, null);
            return;
        }
        int group = block + unsignedShort(index);
        int entryLength = unsignedShort(group);
        int entries = unsignedShort(group + Short.BYTES);
        SeenRecord.Member follower =
                new SeenRecord.Member(number(block + FETCHED_BY), longNumber(block + FETCHED_BY + Integer.BYTES));
        for (int i = 0; i < entries; i++) {
            int at = group + GROUP_HEADER + i * entryLength;
            note(at, follower);
            UUID topicId = new UUID(longNumber(at), longNumber(at + 8));
            life.oracle().onFetch(follower, topicId, number(at + 16), number(at + 20), longNumber(at + FETCHED_AT));
        }
    }

    /** Topic id, number and leader epoch stand side by side. */
    private void note(int at, SeenRecord.@Nullable Member follower) {
        long high = longNumber(at);
        long low = longNumber(at + 8);
        int partition = number(at + 16);
        int asked = number(at + 20);
        for (LaneAgent lane : life.broker.lanes()) {
            int epoch = LaneView.epochOf(lane, high, low, partition);
            String state = "";
            String why = "";
            if (epoch != -1 && asked != ANY_EPOCH && epoch != asked) {
                state = "request of another epoch";
                why = "asked in epoch " + asked + ", which is " + epoch;
            } else if (epoch != -1
                    && follower != null
                    && LaneView.knownIncarnationOf(follower.broker(), lane, high, low, partition)
                            > follower.incarnation()) {
                state = EARLIER_PROCESS;
                why = "came from " + follower + ", which has a later process";
            }
            if (!state.isEmpty()) {
                long before = StateHash.of(LaneView.state(lane, high, low, partition));
                standings.add(new Standing(lane, high, low, partition, state, why, before));
            }
        }
    }

    private void compare(int template) {
        for (Standing standing : standings) {
            life.oracle().sometimes().reached(standing.state);
            if (!life.isDead() && standing.now() != standing.before) {
                // Thrown here it would pass for a failure of the broker.
                life.oracle()
                        .failLater(new SimViolation(
                                "I-16",
                                (template == PRODUCE ? "a produce" : "a fetch") + " request changed a partition, but "
                                        + standing.why + ": " + life.name + ", partition=" + standing.partition));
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
