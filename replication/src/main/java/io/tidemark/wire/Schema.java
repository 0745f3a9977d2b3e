package io.tidemark.wire;

import io.tidemark.wire.sbe.MessageHeaderDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jetbrains.annotations.ApiStatus;

/** The message layouts of every schema version. A test compares them with {@code tidemark-wire.xml}. */
@ApiStatus.Internal
public final class Schema {
    /** The version that this process writes. A broker of version 2 knows {@code cleanup.policy=none}. */
    public static final int VERSION = MessageHeaderDecoder.SCHEMA_VERSION;

    /** As an offsets request's {@code findTimestamp}, asks for the slowest follower's lag in {@code foundOffset}. */
    public static final long FIND_REPLICA_LAG = -2;

    /** As {@code findTimestamp}, asks for the first committed record with the largest timestamp. Since version 2. */
    public static final long FIND_MAX_TIMESTAMP = -3;

    /** As an in-process {@code findTimestamp}, says that the end of {@code findEpoch} can move a consumer back. */
    public static final long CHECK_POSITION = -4;

    /** As an in-process consume request's {@code maxBytes}, asks for the usual reply without its batches. */
    public static final int NO_RECORDS = -1;

    /** As an in-process consume request's {@code maxWaitMs}, omits the batches if they are not in memory. */
    public static final int SKIP_IF_COLD = -1;

    /** As an in-process consume request's {@code maxWaitMs}, waits until the batches are in memory, and omits them. */
    public static final int LOAD_ONLY = -2;

    /** As an in-process consume request's {@code maxWaitMs}, waits only for the disk. Used for Kafka clients. */
    public static final int LOAD_IF_COLD = -3;

    public static final int RECORD_TIMES_SINCE_VERSION = 7;

    /** The offsets that one RecordTimes request may have. */
    public static final int RECORD_TIMES_MAX = 256;

    private static final List<Schema> VERSIONS =
            IntStream.rangeClosed(0, VERSION).mapToObj(Schema::new).toList();

    private final int version;
    private final List<MessageShape> messages = new ArrayList<>();

    private Schema(int version) {
        this.version = version;
        message(0, shape("Hello", 25).data("clusterId"));
        message(0, shape("HelloReply", 14).data("clusterId", "message").since(1).fields(4));
        message(0, shape("ProduceRequest", 37).since(3).fields(4));
        message(0, shape("ProduceReply", 26).data("message"));
        fetchMessages();
        message(0, shape("ConsumeRequest", 52).since(2).fields(1).since(3).fields(1));
        message(0, shape("ConsumeReply", 42).data("message").since(3).fields(24).data("aborted"));
        message(0, shape("MetadataRequest", 8).group(shape("topics", 0).data("name")));
        message(
                0,
                shape("MetadataReply", 22)
                        .group(shape("brokers", 19).data("host", "rack"))
                        .group(shape("topics", 18)
                                .group(shape("partitions", 27)
                                        .group(shape("isr", 12))
                                        .group(shape("elr", 12))
                                        .group(shape("assignment", 4))
                                        .group(shape("adding", 4))
                                        .group(shape("removing", 4)))
                                .group(shape("settings", 0).data("setting", "value"))
                                .data("name"))
                        .data("clusterId"));
        message(
                0,
                shape("AdminRequest", 13)
                        .group(shape("settings", 0).data("key", "value"))
                        .group(shape("targets", 4).group(shape("brokers", 4)).data("topic"))
                        .data("topic"));
        message(
                0,
                shape("AdminReply", 26)
                        .group(shape("results", 6).data("topic", "message"))
                        .data("message"));
        message(0, shape("InitProducerIdRequest", 18));
        message(0, shape("InitProducerIdReply", 20).data("message"));
        message(0, shape("OffsetsRequest", 32).since(1).fields(12));
        message(0, shape("OffsetsReply", 30).since(1).fields(20).since(3).fields(8));
        controlMessages();
        addMessagesOfVersion1();
        message(2, shape("BarrierRequest", 28));
        message(2, shape("BarrierReply", 18).data("message"));
        message(3, shape("MarkerRequest", 51));
        message(3, shape("ProducersRequest", 28));
        message(3, shape("ProducersReply", 10).group(shape("producers", 34)));
        message(7, shape("StorageRequest", 12));
        message(7, shape("StorageReply", 58).group(shape("replicas", 28)).data("kafkaAddress"));
        message(7, shape("RecordTimesRequest", 36).group(shape("offsets", 8)));
        message(7, shape("RecordTimesReply", 26).group(shape("times", 8)));
    }

    private void controlMessages() {
        message(
                0,
                shape("UpdateStatesRequest", 21)
                        .group(shape("states", 45).data("topicName", "topicJson", "stateJson"))
                        .group(shape("deleted", 16)));
        message(
                0,
                shape("UpdateStatesReply", 18)
                        .group(shape("logEnds", 32).since(3).fields(8)));
        message(0, shape("DescribeBrokerRequest", 8));
        message(
                0,
                shape("DescribeBrokerReply", 22)
                        .group(shape("counters", 8).data("name"))
                        .since(3)
                        .data("ensembleMembers"));
        message(0, shape("WitnessRequest", 20));
        message(0, shape("WitnessReply", 21).since(2).group(shape("unheard", 12)));
    }

    private void addMessagesOfVersion1() {
        message(
                1,
                shape("GroupRequest", 25)
                        .group(shape("entries", 0).data("name", "content"))
                        .group(shape("offsets", 32)
                                .data("topic", "metadata")
                                .since(3)
                                .fields(8))
                        .data("groupId", "memberId", "instanceId", "clientId", "protocolType")
                        .since(3)
                        .fields(15));
        message(
                1,
                shape("GroupReply", 20)
                        .group(shape("groups", 4)
                                .data("groupId", "state", "protocolType", "protocol", "leaderId")
                                .since(3)
                                .fields(22))
                        .group(shape("members", 0)
                                .data("memberId", "instanceId", "clientId", "subscription", "assignment"))
                        .group(shape("offsets", 32)
                                .data("topic", "metadata")
                                .since(3)
                                .fields(8))
                        .data("host", "memberId", "message"));
        message(1, shape("ConditionalProduceRequest", 48));
        message(1, shape("DeleteRecordsRequest", 36));
        message(1, shape("DeleteRecordsReply", 26).data("message"));
        message(1, shape("LoginRequest", 8).data("mechanism", "token"));
        message(1, shape("LoginReply", 10).data("token", "message"));
    }

    /** Returns whether a peer with this schema version knows the message. */
    public static boolean hasMessage(int version, int templateId) {
        return templateId >= 1 && templateId <= messages(version).size();
    }

    /** Returns the messages in order of template id, from 1. A later version is read as the current one. */
    static List<MessageShape> messages(int version) {
        return VERSIONS.get(Math.min(version, VERSION)).messages;
    }

    private void message(int sinceVersion, Layout layout) {
        if (version >= sinceVersion) {
            messages.add(layout.build());
        }
    }

    private void fetchMessages() {
        message(
                0,
                shape("FetchRequest", 32)
                        .group(shape("partitions", 44)
                                .since(1)
                                .fields(9)
                                .since(2)
                                .fields(1)
                                .since(4)
                                .fields(24)
                                .since(6)
                                .fields(8))
                        .group(shape("forgotten", 20).since(1).fields(1))
                        .since(2)
                        .group(shape("confirmed", 28)));
        message(
                0,
                shape("FetchReply", 10)
                        .group(shape("partitions", 58)
                                .since(1)
                                .fields(8)
                                .since(3)
                                .fields(8)
                                .since(4)
                                .fields(40))
                        .since(2)
                        .group(shape("rounds", 32)));
    }

    private Layout shape(String name, int blockLength) {
        return new Layout(version, name).fields(blockLength);
    }

    /** Builds the shape that a message or group entry has in one version. */
    static final class Layout {
        private final int version;
        private final String name;
        private final List<MessageShape> groups = new ArrayList<>();
        private final List<String> data = new ArrayList<>();
        private int blockLength;
        private boolean present = true;

        Layout(int version, String name) {
            this.version = version;
            this.name = name;
        }

        /** Marks the parts that follow as added in the given version. */
        Layout since(int sinceVersion) {
            present = version >= sinceVersion;
            return this;
        }

        Layout fields(int bytes) {
            if (present) {
                blockLength += bytes;
            }
            return this;
        }

        Layout group(Layout entry) {
            if (present) {
                groups.add(entry.build());
            }
            return this;
        }

        Layout data(String... names) {
            if (present) {
                data.addAll(List.of(names));
            }
            return this;
        }

        MessageShape build() {
            return new MessageShape(name, blockLength, List.copyOf(groups), List.copyOf(data));
        }
    }
}
