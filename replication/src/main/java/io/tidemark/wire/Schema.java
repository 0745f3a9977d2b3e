package io.tidemark.wire;

import io.tidemark.wire.sbe.MessageHeaderDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jetbrains.annotations.ApiStatus;

/** The message layouts of each supported schema version. A test compares them with {@code tidemark-wire.xml}. */
@ApiStatus.Internal
public final class Schema {
    /** The version that this process writes. */
    public static final int VERSION = MessageHeaderDecoder.SCHEMA_VERSION;

    /** The oldest version that this process reads, which is that of release 0.9. */
    public static final int OLDEST_VERSION = 7;

    /** What an operator must do about a peer of an older version. */
    public static final String UPGRADE_STEP = "upgrade brokers and native clients to 0.9 first, or stop them all";

    /** As an offsets request's {@code findTimestamp}, asks for the slowest follower's lag in {@code foundOffset}. */
    public static final long FIND_REPLICA_LAG = -2;

    /** As {@code findTimestamp}, asks for the first committed record with the largest timestamp. */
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

    /** As a failed produce reply's {@code baseOffset}, says that this request has stored nothing, whatever the code. */
    public static final long NOT_APPENDED = -2;

    /** The offsets that one RecordTimes request may have. */
    public static final int RECORD_TIMES_MAX = 256;

    private static final List<Schema> VERSIONS =
            IntStream.rangeClosed(OLDEST_VERSION, VERSION).mapToObj(Schema::new).toList();

    private final int version;
    private final List<MessageShape> messages = new ArrayList<>();

    private Schema(int version) {
        this.version = version;
        message(shape("Hello", 25).data("clusterId"));
        message(shape("HelloReply", 18).data("clusterId", "message"));
        message(shape("ProduceRequest", 41));
        message(shape("ProduceReply", 26).data("message"));
        message(shape("FetchRequest", 32)
                .group(shape("partitions", 86))
                .group(shape("forgotten", 21))
                .group(shape("confirmed", 28)));
        message(shape("FetchReply", 10).group(shape("partitions", 114)).group(shape("rounds", 32)));
        message(shape("ConsumeRequest", 54));
        message(shape("ConsumeReply", 66).data("message", "aborted"));
        message(shape("MetadataRequest", 8).group(shape("topics", 0).data("name")));
        message(shape("MetadataReply", 22)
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
        message(shape("AdminRequest", 13)
                .group(shape("settings", 0).data("key", "value"))
                .group(shape("targets", 4).group(shape("brokers", 4)).data("topic"))
                .data("topic"));
        message(shape("AdminReply", 26)
                .group(shape("results", 6).data("topic", "message"))
                .data("message"));
        message(shape("InitProducerIdRequest", 18));
        message(shape("InitProducerIdReply", 20).data("message"));
        message(shape("OffsetsRequest", 44));
        message(shape("OffsetsReply", 58));
        controlMessages();
        groupMessages();
        message(shape("ConditionalProduceRequest", 48));
        message(shape("DeleteRecordsRequest", 36));
        message(shape("DeleteRecordsReply", 26).data("message"));
        message(shape("LoginRequest", 8).data("mechanism", "token"));
        message(shape("LoginReply", 10).data("token", "message"));
        message(shape("BarrierRequest", 28));
        message(shape("BarrierReply", 18).data("message"));
        message(shape("MarkerRequest", 51));
        message(shape("ProducersRequest", 28));
        message(shape("ProducersReply", 10).group(shape("producers", 34)));
        message(shape("StorageRequest", 12));
        message(shape("StorageReply", 58).group(shape("replicas", 28)).data("kafkaAddress"));
        message(shape("RecordTimesRequest", 36).group(shape("offsets", 8)));
        message(shape("RecordTimesReply", 26).group(shape("times", 8)));
    }

    private void controlMessages() {
        message(shape("UpdateStatesRequest", 21)
                .group(shape("states", 45).data("topicName", "topicJson", "stateJson"))
                .group(shape("deleted", 16)));
        message(shape("UpdateStatesReply", 18).group(shape("logEnds", 40)));
        message(shape("DescribeBrokerRequest", 8));
        message(shape("DescribeBrokerReply", 22)
                .group(shape("counters", 8).data("name"))
                .data("ensembleMembers"));
        message(shape("WitnessRequest", 20));
        message(shape("WitnessReply", 21).group(shape("unheard", 12)));
    }

    private void groupMessages() {
        message(shape("GroupRequest", 40)
                .group(shape("entries", 0).data("name", "content"))
                .group(shape("offsets", 40).data("topic", "metadata"))
                .data("groupId", "memberId", "instanceId", "clientId", "protocolType"));
        message(shape("GroupReply", 20)
                .group(shape("groups", 26).data("groupId", "state", "protocolType", "protocol", "leaderId"))
                .group(shape("members", 0).data("memberId", "instanceId", "clientId", "subscription", "assignment"))
                .group(shape("offsets", 40).data("topic", "metadata"))
                .data("host", "memberId", "message"));
    }

    /** Returns whether a peer with this schema version knows the message. */
    static boolean hasMessage(int version, int templateId) {
        return templateId >= 1 && templateId <= messages(version).size();
    }

    /** Returns the messages in order of template id, from 1. A later version is read as the current one. */
    static List<MessageShape> messages(int version) {
        return VERSIONS.get(Math.min(version, VERSION) - OLDEST_VERSION).messages;
    }

    private void message(Layout layout) {
        messages.add(layout.build());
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
