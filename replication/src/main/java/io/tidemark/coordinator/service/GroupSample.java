package io.tidemark.coordinator.service;

import io.tidemark.partition.PartitionId;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Describes every group of the cluster once, with the requests of the lag sampler, but without a thread or a client.
 * Any error fails the whole sample. Owned by the lane.
 */
final class GroupSample {
    private static final long SILENCE_MAX_NS = 2_000_000_000L;
    private static final int IN_FLIGHT_MAX = 8;

    private final UUID groupsTopicId;
    private final LeaderRequests requests;
    private final LongSupplier clock;
    private final Consumer<GroupReply> sink;
    private final MessageReader reader = new MessageReader();
    private final ArrayDeque<GroupRequest> unsent = new ArrayDeque<>();
    private int inFlight;
    private long repliedNs;
    private long bytes;
    private boolean hasFailed;

    /** The sink takes each group's description. */
    GroupSample(UUID groupsTopicId, LeaderRequests requests, LongSupplier clock, Consumer<GroupReply> sink) {
        this.groupsTopicId = groupsTopicId;
        this.requests = requests;
        this.clock = clock;
        this.sink = sink;
    }

    /**
     * A coordinator that was replaced still lists its groups, and would leave out a new one. It answers a read of
     * offsets only after its ISR has confirmed it, so each is first asked for those of an arbitrary group.
     */
    void start() {
        repliedNs = clock.getAsLong();
        IntStream.range(0, GroupsTopic.PARTITIONS)
                // An id of one character has that character as its hash, so these cover all partitions.
                .mapToObj(number -> new GroupRequest.FetchOffsets(Character.toString('0' + number)))
                .forEach(unsent::add);
        send();
    }

    private void send() {
        while (inFlight < IN_FLIGHT_MAX && !unsent.isEmpty()) {
            inFlight++;
            requests.add(new Call(unsent.remove()));
        }
    }

    private void handle(GroupRequest request, GroupReply reply) {
        repliedNs = clock.getAsLong();
        bytes += reply.estimatedBytes();
        if (reply.code() == ErrorCode.GROUP_ID_NOT_FOUND) {
            return;
        }
        // Only a coordinator names itself. A broker that knows no groups topic returns an empty list.
        if (reply.code() != ErrorCode.NONE || reply.coordinator().equals(GroupReply.Location.UNKNOWN)) {
            hasFailed = true;
        } else if (request instanceof GroupRequest.FetchOffsets) {
            unsent.add(new GroupRequest.ListGroups(request.groupsPartition()));
        } else if (request instanceof GroupRequest.ListGroups) {
            reply.groups().forEach(group -> unsent.add(new GroupRequest.Describe(group.group())));
        } else {
            sink.accept(reply);
        }
    }

    /** Returns whether the sink has had every group. */
    boolean isComplete() {
        return !hasFailed && inFlight == 0 && unsent.isEmpty();
    }

    /** Returns whether the sample is complete or has failed. It fails if no coordinator has replied for a while. */
    boolean pollEnd(long nowNs) {
        hasFailed |= nowNs >= deadlineNs();
        return hasFailed || isComplete();
    }

    long deadlineNs() {
        return repliedNs + SILENCE_MAX_NS;
    }

    /** Returns the size of the replies so far. */
    long bytes() {
        return bytes;
    }

    private final class Call implements LeaderRequests.Request {
        private final GroupRequest request;
        private @Nullable GroupReply reply;

        Call(GroupRequest request) {
            this.request = request;
        }

        @Override
        public PartitionId partition() {
            return new PartitionId(groupsTopicId, request.groupsPartition());
        }

        @Override
        public boolean isWanted() {
            return !hasFailed;
        }

        @Override
        public void encode(MessageWriter writer, long correlationId) {
            GroupCodec.encode(writer, correlationId, request);
        }

        @Override
        public void decode(Frame frame) {
            reply = GroupCodec.decode(reader.groupReply(frame.buffer(), frame.headerIndex(), frame.headerLength()));
        }

        @Override
        public boolean onReply(ErrorCode code) {
            try {
                handle(request, Objects.requireNonNull(reply));
                inFlight--;
                send();
            } catch (OutOfMemoryError e) {
                // The sink may have half of a group. A sample is not worth a restart of the lane.
                hasFailed = true;
            }
            return true;
        }

        @Override
        public void onDeleted() {
            hasFailed = true;
        }
    }
}
