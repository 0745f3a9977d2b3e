package io.tidemark.kafka;

import static io.tidemark.kafka.KafkaFixture.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.NewTopic;
import io.tidemark.coordination.Secret;
import io.tidemark.kafka.message.Api;
import io.tidemark.security.Principal;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.ScramCredentialsFile;
import io.tidemark.security.SecurityConfig;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.GroupsTopic;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends each advertised version of the group and admin APIs, first without the right that it needs, then with it. */
class ManagementApisTest {
    private record Grant(Right right, ResourceType type) {}

    private static final Grant GROUP_DESCRIBE = new Grant(Right.DESCRIBE, ResourceType.GROUP);
    private static final Grant GROUP_READ = new Grant(Right.READ, ResourceType.GROUP);
    private static final Grant GROUP_ADMIN = new Grant(Right.ADMIN, ResourceType.GROUP);
    private static final Grant TOPIC_DESCRIBE = new Grant(Right.DESCRIBE, ResourceType.TOPIC);
    private static final Grant TOPIC_READ = new Grant(Right.READ, ResourceType.TOPIC);
    private static final Grant TOPIC_ADMIN = new Grant(Right.ADMIN, ResourceType.TOPIC);
    private static final Grant CLUSTER_DESCRIBE = new Grant(Right.DESCRIBE, ResourceType.CLUSTER);
    private static final Grant CLUSTER_ADMIN = new Grant(Right.ADMIN, ResourceType.CLUSTER);
    private static final Pattern ERROR_CODE = Pattern.compile("errorCode=(-?[1-9]\\d*)");
    private static final byte[] BYTES = {1, 2, 3};

    private static volatile Predicate<Grant> granted = grant -> true;
    private static volatile boolean controllerDenies;
    private static KafkaFixture cluster;
    private static ApiVersionsResponseData advertised;

    /** Connected to broker 2, which is not the controller, and coordinates {@link #group}. */
    private static KafkaSocket socket;

    private static String group;

    @BeforeAll
    static void start(@TempDir Path root) throws Exception {
        Path users = root.resolve("users");
        ScramCredentialsFile.at(users).put("broker", "password".toCharArray());
        var security = SecurityConfig.builder()
                .credentialsFile(users)
                .login("broker", Secret.of("password"))
                .allowAnonymous(true);
        cluster = KafkaFixture.start(
                root,
                1,
                config -> config.security(security.authorizer((who, right, type, name) -> !controllerDenies)
                        .build()));
        cluster.client().admin().createTopic("t", 2, 1);
        cluster.add(
                root,
                config -> config.security(
                        security.authorizer((who, right, type, name) -> granted.test(new Grant(right, type)))
                                .build()));
        socket = cluster.connect(2);
        advertised = socket.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class);
        await(
                "a coordinator",
                () -> errors(new FindCoordinatorRequestData().setKey("g"), 3).isEmpty());
        var names = IntStream.iterate(0, i -> i + 1).mapToObj(i -> "g" + i).iterator();
        await("a group on broker 2", () -> {
            group = names.next();
            return errors(commit(0), 8).isEmpty()
                    && errors(new ListGroupsRequestData(), 0).isEmpty();
        });
    }

    @AfterEach
    void restoreRights() {
        granted = grant -> true;
        controllerDenies = false;
    }

    @AfterAll
    static void stop() {
        socket.close();
        cluster.close();
    }

    private static int[] versions(Api api) {
        var range = advertised.apiKeys().find(api.key());
        return IntStream.rangeClosed(range.minVersion(), range.maxVersion()).toArray();
    }

    private static List<Errors> errors(ApiMessage request, int version) {
        return errorsIn(socket.call(request, version, ApiMessage.class));
    }

    /** Returns the distinct errors at any level of the reply. */
    private static List<Errors> errorsIn(ApiMessage reply) {
        return ERROR_CODE
                .matcher(reply.toString())
                .results()
                .map(match -> Errors.forCode(Short.parseShort(match.group(1))))
                .distinct()
                .toList();
    }

    /** Grants every right that does not imply this one. */
    private static void withhold(Grant needed) {
        granted = grant ->
                grant.type() != needed.type() || (needed.right() != Right.DESCRIBE && grant.right() != needed.right());
    }

    /** Checks that each right is necessary, and returns the reply for exactly these rights. */
    private static <R extends ApiMessage> R authorized(
            ApiMessage request, int version, Class<R> type, Grant... needed) {
        for (Grant grant : needed) {
            withhold(grant);
            assertEquals(
                    List.of(Errors.valueOf(grant.type() + "_AUTHORIZATION_FAILED")),
                    errors(request, version),
                    version + " " + request);
        }
        granted = Set.of(needed)::contains;
        R reply = socket.call(request, version, type);
        granted = grant -> true;
        return reply;
    }

    private static void succeeds(ApiMessage request, int version, Grant... needed) {
        assertEquals(
                List.of(), errorsIn(authorized(request, version, ApiMessage.class, needed)), version + " " + request);
    }

    private static OffsetCommitRequestData commit(long offset, OffsetCommitRequestPartition... others) {
        var topic = new OffsetCommitRequestTopic().setName("t");
        topic.partitions()
                .add(new OffsetCommitRequestPartition()
                        .setCommittedOffset(offset)
                        .setCommittedMetadata(null));
        topic.partitions().addAll(List.of(others));
        return new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic));
    }

    private static OffsetFetchRequestData fetch(int version) {
        List<Integer> partitions = List.of(0, 1, 1);
        if (version < 8) {
            return new OffsetFetchRequestData()
                    .setGroupId(group)
                    .setTopics(
                            List.of(new OffsetFetchRequestTopic().setName("t").setPartitionIndexes(partitions)));
        }
        var topic = new OffsetFetchRequestTopics().setName("t").setPartitionIndexes(partitions);
        return new OffsetFetchRequestData()
                .setGroups(
                        List.of(new OffsetFetchRequestGroup().setGroupId(group).setTopics(List.of(topic))));
    }

    private static List<Long> fetched(int version) {
        var reply = authorized(fetch(version), version, OffsetFetchResponseData.class, GROUP_DESCRIBE, TOPIC_DESCRIBE);
        if (version >= 8) {
            return reply.groups().get(0).topics().get(0).partitions().stream()
                    .map(OffsetFetchResponsePartitions::committedOffset)
                    .toList();
        }
        return reply.topics().get(0).partitions().stream()
                .map(OffsetFetchResponsePartition::committedOffset)
                .toList();
    }

    private static CreateTopicsRequestData creation(String... names) {
        var request = new CreateTopicsRequestData();
        for (String name : names) {
            request.topics()
                    .add(new CreatableTopic().setName(name).setNumPartitions(1).setReplicationFactor((short) 1));
        }
        return request;
    }

    @Test
    void findCoordinator() {
        for (int version : versions(Api.FIND_COORDINATOR)) {
            var find = new FindCoordinatorRequestData();
            var found = authorized(
                    version < 4 ? find.setKey(group) : find.setCoordinatorKeys(List.of(group)),
                    version,
                    FindCoordinatorResponseData.class,
                    GROUP_DESCRIBE);
            var first = version < 4 ? null : found.coordinators().get(0);
            assertEquals(
                    cluster.broker(2).kafkaAddress().orElseThrow(),
                    first == null ? found.host() + ":" + found.port() : first.host() + ":" + first.port());
        }
    }

    @Test
    void membership() {
        for (int version : versions(Api.JOIN_GROUP)) {
            var join = new JoinGroupRequestData()
                    .setGroupId(group)
                    .setSessionTimeoutMs(60_000)
                    .setProtocolType("test");
            join.protocols().add(new JoinGroupRequestProtocol().setName("p").setMetadata(BYTES));
            var joined = authorized(join, version, JoinGroupResponseData.class, GROUP_READ);
            String id = joined.memberId();
            if (version >= 4) {
                assertEquals(List.of(Errors.MEMBER_ID_REQUIRED), errorsIn(joined));
                joined = socket.call(join.setMemberId(id), version, JoinGroupResponseData.class);
            }
            assertEquals(List.of(id, "p"), List.of(joined.leader(), joined.protocolName()));
            assertArrayEquals(BYTES, joined.members().get(0).metadata());
            actAsMember(id, joined.generationId());

            int leaveVersion = version % versions(Api.LEAVE_GROUP).length;
            var leave = new LeaveGroupRequestData().setGroupId(group);
            succeeds(
                    leaveVersion < 3
                            ? leave.setMemberId(id)
                            : leave.setMembers(List.of(new MemberIdentity().setMemberId(id))),
                    leaveVersion,
                    GROUP_READ);
            assertEquals(List.of(Errors.UNKNOWN_MEMBER_ID), errors(leave, leaveVersion));
        }
    }

    private static void actAsMember(String id, int generation) {
        var sync = new SyncGroupRequestData()
                .setGroupId(group)
                .setMemberId(id)
                .setGenerationId(generation)
                .setAssignments(
                        List.of(new SyncGroupRequestAssignment().setMemberId(id).setAssignment(BYTES)));
        for (int version : versions(Api.SYNC_GROUP)) {
            assertArrayEquals(
                    BYTES,
                    authorized(sync, version, SyncGroupResponseData.class, GROUP_READ)
                            .assignment());
        }
        for (int version : versions(Api.HEARTBEAT)) {
            succeeds(
                    new HeartbeatRequestData().setGroupId(group).setMemberId(id).setGenerationId(generation),
                    version,
                    GROUP_READ);
        }
        for (int version : versions(Api.DESCRIBE_GROUPS)) {
            var described = authorized(
                    new DescribeGroupsRequestData().setGroups(List.of(group)),
                    version,
                    DescribeGroupsResponseData.class,
                    GROUP_DESCRIBE);
            assertArrayEquals(BYTES, described.groups().get(0).members().get(0).memberAssignment());
        }
        assertEquals(
                List.of(Errors.ILLEGAL_GENERATION),
                errors(commit(1).setMemberId(id).setGenerationIdOrMemberEpoch(generation - 1), 8));
    }

    @Test
    void offsets() {
        for (int version : versions(Api.OFFSET_COMMIT)) {
            succeeds(commit(version), version, GROUP_READ, TOPIC_READ);
            for (int fetchVersion : versions(Api.OFFSET_FETCH)) {
                assertEquals(List.of((long) version, -1L), fetched(fetchVersion));
            }
        }
        withhold(TOPIC_DESCRIBE);
        assertEquals(
                List.of(),
                socket.call(fetch(7).setTopics(null), 7, OffsetFetchResponseData.class)
                        .topics());

        var delete = new OffsetDeleteRequestData().setGroupId(group);
        delete.topics()
                .add(new OffsetDeleteRequestTopic()
                        .setName("t")
                        .setPartitions(List.of(new OffsetDeleteRequestPartition())));
        succeeds(delete, 0, GROUP_ADMIN, TOPIC_READ);
        assertEquals(List.of(-1L, -1L), fetched(7));
    }

    @Test
    void invalidPartitionsOfACommitFailAlone() {
        var commit = commit(
                42,
                new OffsetCommitRequestPartition().setPartitionIndex(-1),
                new OffsetCommitRequestPartition().setPartitionIndex(1).setCommittedOffset(-3),
                new OffsetCommitRequestPartition().setPartitionIndex(1).setCommittedMetadata("x".repeat(4097)));
        assertEquals(
                List.of(
                        Errors.UNKNOWN_TOPIC_OR_PARTITION,
                        Errors.OFFSET_OUT_OF_RANGE,
                        Errors.OFFSET_METADATA_TOO_LARGE),
                errors(commit, 8));
        assertEquals(List.of(42L, -1L), fetched(7));
    }

    @Test
    void anotherBrokerNeverReportsAMissingOffset() {
        try (KafkaSocket other = cluster.connect(1)) {
            for (int version : versions(Api.OFFSET_FETCH)) {
                assertEquals(
                        List.of(Errors.NOT_COORDINATOR),
                        errorsIn(other.call(fetch(version), version, ApiMessage.class)));
            }
        }
    }

    @Test
    void listAndDeleteGroups() {
        for (int version : versions(Api.LIST_GROUPS)) {
            assertEquals(List.of(), errors(commit(1), 8));
            var list = new ListGroupsRequestData();
            assertTrue(socket.call(list, version, ListGroupsResponseData.class).groups().stream()
                    .anyMatch(each -> each.groupId().equals(group)));
            withhold(GROUP_DESCRIBE);
            assertEquals(new ListGroupsResponseData(), socket.call(list, version, ListGroupsResponseData.class));
            succeeds(
                    new DeleteGroupsRequestData().setGroupsNames(List.of(group)),
                    version % versions(Api.DELETE_GROUPS).length,
                    GROUP_ADMIN);
        }
    }

    @Test
    void topics() {
        for (int version : versions(Api.CREATE_TOPICS)) {
            succeeds(creation("v" + version).setValidateOnly(true), version, TOPIC_ADMIN);
            succeeds(creation("v" + version), version, TOPIC_ADMIN);
        }
        for (int version : versions(Api.CREATE_PARTITIONS)) {
            var add = new CreatePartitionsRequestData();
            add.topics()
                    .add(new CreatePartitionsTopic()
                            .setName("v2")
                            .setCount(version + 2)
                            .setAssignments(null));
            succeeds(add.setValidateOnly(true), version, TOPIC_ADMIN);
            succeeds(add.setValidateOnly(false), version, TOPIC_ADMIN);
        }
        for (int version : versions(Api.DELETE_TOPICS)) {
            String name = "v" + (version + 1);
            UUID id = cluster.client().admin().describeTopic(name).topicId();
            var byId = new DeleteTopicState()
                    .setTopicId(new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()));
            var delete = new DeleteTopicsRequestData();
            succeeds(
                    version < 6 ? delete.setTopicNames(List.of(name)) : delete.setTopics(List.of(byId)),
                    version,
                    TOPIC_ADMIN);
            assertEquals(
                    List.of(version < 6 ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.UNKNOWN_TOPIC_ID),
                    errors(delete, version));
        }
        assertEquals(
                List.of(Errors.INVALID_REQUEST, Errors.INVALID_TOPIC_EXCEPTION),
                errors(creation("twice", "twice", "x".repeat(Short.MAX_VALUE)), 7));
    }

    @Test
    void theControllerChecksTheClientOfAForwardedCommand() {
        controllerDenies = true;
        assertEquals(List.of(Errors.TOPIC_AUTHORIZATION_FAILED), errors(creation("denied"), 7));
        assertEquals(
                List.of(Errors.CLUSTER_AUTHORIZATION_FAILED),
                errors(new ElectLeadersRequestData().setTopicPartitions(null), 2));

        var disguised = creation("denied");
        disguised
                .topics()
                .find("denied")
                .configs()
                .add(new CreatableTopicConfig().setName(AdminSettings.PRINCIPAL).setValue("broker"));
        assertEquals(List.of(Errors.INVALID_CONFIG), errors(disguised, 7));
        try (var own = cluster.broker(1)
                .client(io.tidemark.client.ClientConfig.builder().build(), new Principal("guest"))) {
            assertThrows(
                    io.tidemark.client.AuthorizationException.class,
                    () -> own.admin().alterTopic("t", Map.of(AdminSettings.PRINCIPAL, "broker")));
        }
    }

    @Test
    void configs() {
        for (int version : versions(Api.INCREMENTAL_ALTER_CONFIGS)) {
            var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                    .setResourceType(ConfigResource.Type.TOPIC.id())
                    .setResourceName("t");
            resource.configs()
                    .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                            .setName("flush.messages")
                            .setValue("1"));
            var request = new IncrementalAlterConfigsRequestData();
            request.resources().add(resource);
            succeeds(request, version, TOPIC_ADMIN);
            assertOverrides("flush.messages=1");
        }
        for (int version : versions(Api.ALTER_CONFIGS)) {
            var resource = new AlterConfigsRequestData.AlterConfigsResource()
                    .setResourceType(ConfigResource.Type.TOPIC.id())
                    .setResourceName("t");
            resource.configs()
                    .add(new AlterConfigsRequestData.AlterableConfig()
                            .setName("retention.ms")
                            .setValue("100" + version));
            var request = new AlterConfigsRequestData();
            request.resources().add(resource);
            request.resources()
                    .add(new AlterConfigsRequestData.AlterConfigsResource()
                            .setResourceType(ConfigResource.Type.BROKER.id()));
            succeeds(request, version, TOPIC_ADMIN, CLUSTER_ADMIN);
            assertOverrides("retention.ms=100" + version);
        }
    }

    private static void assertOverrides(String expected) {
        var describe = new DescribeConfigsRequestData()
                .setIncludeSynonyms(true)
                .setResources(List.of(
                        new DescribeConfigsResource()
                                .setResourceType(ConfigResource.Type.TOPIC.id())
                                .setResourceName("t"),
                        new DescribeConfigsResource()
                                .setResourceType(ConfigResource.Type.BROKER.id())
                                .setResourceName("2")));
        for (int version : versions(Api.DESCRIBE_CONFIGS)) {
            await(
                    expected,
                    () -> authorized(
                                    describe,
                                    version,
                                    DescribeConfigsResponseData.class,
                                    TOPIC_DESCRIBE,
                                    CLUSTER_DESCRIBE)
                            .results()
                            .get(0)
                            .configs()
                            .stream()
                            .filter(entry -> entry.configSource() == 1)
                            .map(entry -> entry.name() + "=" + entry.value())
                            .toList()
                            .equals(List.of(expected)));
        }
    }

    @Test
    void electionsAndReassignments() {
        var elect = new ElectLeadersRequestData();
        elect.topicPartitions().add(new TopicPartitions().setTopic("t").setPartitions(List.of(0)));
        for (int version : versions(Api.ELECT_LEADERS)) {
            assertEquals(
                    List.of(Errors.ELECTION_NOT_NEEDED),
                    errorsIn(authorized(elect, version, ApiMessage.class, CLUSTER_ADMIN)));
        }
        var move = new ReassignablePartition().setReplicas(List.of(1));
        var reassign = new AlterPartitionReassignmentsRequestData()
                .setTopics(List.of(new ReassignableTopic().setName("t").setPartitions(List.of(move))));
        succeeds(reassign, 0, CLUSTER_ADMIN);
        move.setPartitionIndex(-1);
        assertEquals(List.of(Errors.UNKNOWN_TOPIC_OR_PARTITION), errors(reassign, 0));
        succeeds(new ListPartitionReassignmentsRequestData(), 0, CLUSTER_DESCRIBE);
    }

    @Test
    void replicationFactorChange() {
        var move = new ReassignablePartition().setReplicas(List.of(1, 2));
        var reassign = new AlterPartitionReassignmentsRequestData()
                .setAllowReplicationFactorChange(false)
                .setTopics(List.of(new ReassignableTopic().setName("t").setPartitions(List.of(move))));
        assertEquals(
                List.of(Errors.INVALID_REPLICATION_FACTOR),
                errorsIn(authorized(reassign, 1, ApiMessage.class, CLUSTER_ADMIN)));
        move.setReplicas(List.of(1));
        succeeds(reassign, 1, CLUSTER_ADMIN);
    }

    private static AlterReplicaLogDirsRequestData placement(String path, String topic) {
        var directory = new AlterReplicaLogDir().setPath(path);
        directory.topics().add(new AlterReplicaLogDirTopic().setName(topic).setPartitions(List.of(0)));
        var request = new AlterReplicaLogDirsRequestData();
        request.dirs().add(directory);
        return request;
    }

    @Test
    void replicaDirectories() {
        String own = socket.call(new DescribeLogDirsRequestData(), 3, DescribeLogDirsResponseData.class)
                .results()
                .get(0)
                .logDir();
        cluster.client()
                .admin()
                .createTopic(NewTopic.builder("placed")
                        .assignment(List.of(List.of(2)))
                        .build());
        await("the replica", () -> errors(placement(own, "placed"), 2).isEmpty());
        for (int version : versions(Api.ALTER_REPLICA_LOG_DIRS)) {
            succeeds(placement(own + "/", "placed"), version, CLUSTER_ADMIN);
            assertEquals(List.of(Errors.REPLICA_NOT_AVAILABLE), errors(placement(own, "t"), version));
            assertEquals(List.of(Errors.LOG_DIR_NOT_FOUND), errors(placement(own + "2", "placed"), version));
            assertEquals(List.of(Errors.LOG_DIR_NOT_FOUND), errors(placement("\0", "placed"), version));
        }
    }

    @Test
    void aclsOfACustomAuthorizer() {
        var create = new CreateAclsRequestData().setCreations(List.of(new AclCreation()));
        var delete = new DeleteAclsRequestData().setFilters(List.of(new DeleteAclsFilter()));
        for (int version : versions(Api.DESCRIBE_ACLS)) {
            for (ApiMessage reply : List.of(
                    authorized(new DescribeAclsRequestData(), version, ApiMessage.class, CLUSTER_DESCRIBE),
                    authorized(create, version, ApiMessage.class, CLUSTER_ADMIN),
                    authorized(delete, version, ApiMessage.class, CLUSTER_ADMIN))) {
                assertEquals(List.of(Errors.SECURITY_DISABLED), errorsIn(reply));
            }
            // MirrorMaker sends this when the source has no ACL for its topics.
            assertEquals(List.of(), errors(new CreateAclsRequestData(), version));
        }
    }

    @Test
    void logDirectories() {
        assertEquals(List.of(), errors(commit(1), 8));
        var request = new DescribeLogDirsRequestData();
        request.topics()
                .add(new DescribableLogDirTopic()
                        .setTopic(GroupsTopic.NAME)
                        .setPartitions(List.of(GroupsTopic.partitionOf(group))));
        for (int version : versions(Api.DESCRIBE_LOG_DIRS)) {
            withhold(CLUSTER_DESCRIBE);
            assertEquals(
                    List.of(),
                    socket.call(request, version, DescribeLogDirsResponseData.class)
                            .results());
            granted = Set.of(CLUSTER_DESCRIBE, TOPIC_DESCRIBE)::contains;
            var partitions = socket.call(request, version, DescribeLogDirsResponseData.class)
                    .results()
                    .get(0)
                    .topics()
                    .get(0)
                    .partitions();
            assertEquals(1, partitions.size());
            assertTrue(partitions.get(0).partitionSize() > 0);
        }
        assertEquals(
                List.of(),
                authorized(request, 3, DescribeLogDirsResponseData.class, CLUSTER_DESCRIBE)
                        .results()
                        .get(0)
                        .topics());
    }
}
