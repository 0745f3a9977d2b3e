package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.assertError;
import static io.tidemark.kafka.RecordRequests.batch;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.send;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests with a timeout of 0 or less, sent to broker 2, which leads every partition and is not the controller. */
class ZeroTimeoutTest {
    private static KafkaFixture cluster;
    private static KafkaSocket socket;

    @BeforeAll
    static void start(@TempDir Path root) {
        cluster = KafkaFixture.start(root, 2);
        socket = cluster.connect(2);
    }

    @AfterAll
    static void stop() {
        socket.close();
        cluster.close();
    }

    private static CreatableTopic topic(String name, Integer... replicas) {
        var topic = new CreatableTopic().setName(name).setNumPartitions(-1).setReplicationFactor((short) -1);
        topic.assignments().add(new CreatableReplicaAssignment().setBrokerIds(List.of(replicas)));
        return topic;
    }

    private static short create(CreatableTopic topic, int timeoutMs) {
        var request = new CreateTopicsRequestData().setTimeoutMs(timeoutMs);
        request.topics().add(topic);
        return socket.call(request, 7, CreateTopicsResponseData.class)
                .topics()
                .find(topic.name())
                .errorCode();
    }

    private static DeleteRecordsPartitionResult deleteRecords(String topic, int timeoutMs) {
        var wanted = new DeleteRecordsTopic()
                .setName(topic)
                .setPartitions(List.of(new DeleteRecordsPartition().setOffset(1)));
        var request = new DeleteRecordsRequestData().setTimeoutMs(timeoutMs).setTopics(List.of(wanted));
        return socket.call(request, 2, DeleteRecordsResponseData.class)
                .topics()
                .find(topic)
                .partitions()
                .find(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, Integer.MIN_VALUE})
    void shouldDoEverythingThatNeedsNoFollower(int timeoutMs) {
        String name = "alone" + timeoutMs;
        assertError(Errors.NONE, create(topic(name, 2), timeoutMs));
        assertError(Errors.TOPIC_ALREADY_EXISTS, create(topic(name, 2), timeoutMs));
        assertError(Errors.INVALID_REPLICA_ASSIGNMENT, create(topic("absent", 3), timeoutMs));
        assertError(
                Errors.NONE,
                send(socket, produce(name, batch("a", "b")).setTimeoutMs(timeoutMs))
                        .errorCode());

        DeleteRecordsPartitionResult deleted = deleteRecords(name, timeoutMs);
        assertError(Errors.NONE, deleted.errorCode());
        assertEquals(1, deleted.lowWatermark());

        var add = new CreatePartitionsRequestData().setTimeoutMs(timeoutMs);
        add.topics().add(new CreatePartitionsTopic().setName(name).setCount(2).setAssignments(null));
        assertError(
                Errors.NONE,
                socket.call(add, 3, CreatePartitionsResponseData.class)
                        .results()
                        .get(0)
                        .errorCode());

        var elect = new ElectLeadersRequestData().setTimeoutMs(timeoutMs);
        elect.topicPartitions().add(new TopicPartitions().setTopic(name).setPartitions(List.of(0)));
        var elected = socket.call(elect, 2, ElectLeadersResponseData.class).replicaElectionResults();
        assertError(
                Errors.ELECTION_NOT_NEEDED,
                elected.get(0).partitionResult().get(0).errorCode());

        var move = new ReassignableTopic()
                .setName(name)
                .setPartitions(List.of(new ReassignablePartition().setReplicas(List.of(2, 1))));
        var reassign = new AlterPartitionReassignmentsRequestData()
                .setTimeoutMs(timeoutMs)
                .setTopics(List.of(move));
        var moved = socket.call(reassign, 0, AlterPartitionReassignmentsResponseData.class)
                .responses();
        assertError(Errors.NONE, moved.get(0).partitions().get(0).errorCode());

        var delete = new DeleteTopicsRequestData().setTimeoutMs(timeoutMs).setTopicNames(List.of(name));
        assertError(
                Errors.NONE,
                socket.call(delete, 5, DeleteTopicsResponseData.class)
                        .responses()
                        .find(name)
                        .errorCode());
        assertFalse(cluster.client().admin().listTopics().contains(name));
    }

    @Test
    void shouldDeleteAtTheLeaderEvenIfFollowersAreLate() {
        assertError(Errors.NONE, create(topic("pair", 2, 1), RecordRequests.WAIT_MS));
        assertError(Errors.NONE, send(socket, produce("pair", batch("a", "b"))).errorCode());
        DeleteRecordsPartitionResult first = deleteRecords("pair", 0);
        assertError(first.lowWatermark() == 1 ? Errors.NONE : Errors.REQUEST_TIMED_OUT, first.errorCode());
        assertEquals(1, RecordRequests.listOffset(socket, "pair", -2, 6).offset());
        KafkaFixture.await("the follower", () -> deleteRecords("pair", 0).errorCode() == Errors.NONE.code());
    }

    // With acks ALL, the request would time out.
    @Test
    void shouldNotTakeKafkasUnlimitedFlushMessagesForAcksAll() {
        CreatableTopic topic = topic("copied", 2, 1);
        topic.configs().add(new CreatableTopicConfig().setName("flush.messages").setValue("" + Long.MAX_VALUE));
        assertError(Errors.NONE, create(topic, 60_000));
        assertError(Errors.NONE, send(socket, produce("copied", batch("a"))).errorCode());
        assertError(
                Errors.NONE,
                send(socket, produce("copied", batch("b")).setAcks((short) 1).setTimeoutMs(0))
                        .errorCode());
    }

    @Test
    void shouldWaitForTheFsyncOfALeaderWithoutFollowers() {
        CreatableTopic topic = topic("durable", 2);
        topic.configs().add(new CreatableTopicConfig().setName("flush.messages").setValue("1"));
        assertError(Errors.NONE, create(topic, 0));
        assertError(
                Errors.NONE,
                send(socket, produce("durable", batch("a")).setTimeoutMs(0)).errorCode());
    }
}
