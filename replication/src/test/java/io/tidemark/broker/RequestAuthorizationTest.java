package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.SampleRequests.Sample;
import io.tidemark.client.BrokerUsage;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.TopicUsage;
import io.tidemark.log.memory.Buffers;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.security.Authorizer;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.testing.Sampled;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.Role;
import io.tidemark.wire.Schema;
import io.tidemark.wire.TransactionRef;
import io.tidemark.wire.TransactionRequest;
import io.tidemark.wire.sbe.ConsumeRequestEncoder;
import io.tidemark.wire.sbe.MessageHeaderEncoder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends every request type and operation as callers without rights. A new one fails here until it has a rule. */
class RequestAuthorizationTest {
    private static final ErrorCode DENIED = ErrorCode.AUTHORIZATION_FAILED;
    private static final Set<String> OPEN =
            Set.of("InitProducerIdRequest", "MetadataRequest", "ListGroups", "ListTransactions");
    private static final Set<String> NOT_FOR_CLIENTS =
            Set.of("Hello", "LoginRequest", "FetchRequest", "UpdateStatesRequest", "WitnessRequest");
    private static final Map<String, List<String>> NEEDS = Map.ofEntries(
            Map.entry("WRITE TOPIC", List.of("ProduceRequest", "ConditionalProduceRequest")),
            Map.entry("READ TOPIC", List.of("ConsumeRequest", "BarrierRequest", "ProducersRequest")),
            Map.entry("DESCRIBE TOPIC", List.of("OffsetsRequest", "RecordTimesRequest", "DESCRIBE_DELETION")),
            Map.entry(
                    "ADMIN TOPIC",
                    List.of("DeleteRecordsRequest", "CREATE_TOPIC", "ADD_PARTITIONS", "DELETE_TOPIC", "ALTER_TOPIC")),
            Map.entry(
                    "ADMIN CLUSTER",
                    List.of(
                            "REASSIGN",
                            "CANCEL_REASSIGNMENT",
                            "ELECT_PREFERRED",
                            "ELECT_UNCLEAN",
                            "MarkerRequest",
                            "Resolve")),
            Map.entry(
                    "DESCRIBE CLUSTER",
                    List.of("DescribeBrokerRequest", "StorageRequest", "REPLICATION_THROTTLE", "DRAIN_BROKER")),
            Map.entry("DESCRIBE GROUP", List.of("Find", "Describe", "FetchOffsets")),
            Map.entry("READ GROUP", List.of("Join", "Sync", "Heartbeat", "Reconcile", "Leave", "Commit")),
            Map.entry("ADMIN GROUP", List.of("Delete", "DeleteOffsets")),
            Map.entry("DESCRIBE TRANSACTION", List.of("FindTransaction", "DescribeTransaction")),
            Map.entry("WRITE TRANSACTION", List.of("Init", "Add", "Verify", "End")),
            Map.entry("ADMIN TRANSACTION", List.of("Abort")));

    @TempDir
    Path root;

    private final MessageReader reader = new MessageReader();
    private volatile Authorizer policy = (principal, right, type, name) -> false;
    private DevelopmentCa ca;
    private Broker broker;
    private Client trusted;
    private UUID topicId;
    private SampleRequests samples;

    private void start(boolean hasAuthorizer) {
        ca = DevelopmentCa.create(root.resolve("ca"));
        SecurityConfig.Builder security =
                ca.config("broker").clientAuth(ClientAuth.REQUESTED).superUsers(List.of("CN=root"));
        if (hasAuthorizer) {
            security.authorizer((principal, right, type, name) -> policy.allows(principal, right, type, name));
        }
        broker = Broker.start(SingleBroker.config(root.resolve("data"))
                .security(security.build())
                .build());
        trusted = broker.client();
        trusted.admin().createTopic("orders", 1, 1);
        trusted.producer().send("orders", null, new byte[1]).join();
        topicId = trusted.admin().describeTopic("orders").topicId();
        samples = new SampleRequests(
                trusted.admin().describeCluster().clusterId(),
                new TopicState("orders", topicId, 1, 2, 1, Durability.REPLICATED),
                PartitionState.initial(
                        List.of(1, 2), List.of(new Replica(1, 1), new Replica(2, 1)), 1, Durability.REPLICATED, 1));
    }

    @AfterEach
    void close() {
        broker.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "guest"})
    @Tag("slow")
    @Sampled
    void shouldApplyARuleToEveryRequest(String user) throws IOException {
        start(true);
        Map<String, Sample> requests = everyRequest();
        Set<String> ruled = new TreeSet<>(OPEN);
        ruled.addAll(NOT_FOR_CLIENTS);
        NEEDS.values().forEach(ruled::addAll);
        assertEquals(
                ruled, requests.keySet(), "each request needs a rule here, and a row in docs/operations/security.md");
        for (String name : NOT_FOR_CLIENTS) {
            try (SampleConnection client = client(user)) {
                assertNull(client.ask(requests.get(name)), name);
            }
        }
        try (SampleConnection client = client(user)) {
            OPEN.forEach(name -> assertEquals(ErrorCode.NONE, code(client.ask(requests.get(name))), name));
            NEEDS.values().stream()
                    .flatMap(List::stream)
                    .forEach(name -> assertEquals(DENIED, code(client.ask(requests.get(name))), name));
            assertEquals(List.of("orders"), trusted.admin().listTopics());
            assertEquals(List.of(), trusted.admin().describeInternalTopics());
            assertEquals(
                    1,
                    trusted.producer().send("orders", null, new byte[1]).join().offset());

            new TreeMap<>(NEEDS)
                    .forEach((needed, names) -> names.forEach(name -> {
                        policy = (principal, right, type, resource) ->
                                !needed.equals(right + " " + type) && !needed.equals("DESCRIBE " + type);
                        assertEquals(DENIED, code(client.ask(requests.get(name))), name + " with all other rights");
                        policy = (principal, right, type, resource) -> needed.equals(right + " " + type);
                        assertNotEquals(DENIED, code(client.ask(requests.get(name))), name + " with " + needed);
                    }));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    @Sampled
    void shouldAcceptTheRolesOfBrokersOnlyFromBrokers(boolean hasAuthorizer) {
        start(hasAuthorizer);
        policy = (principal, right, type, name) -> true;
        for (String user : List.of("", "guest", "root", "broker")) {
            SecurityConfig identity = identity(user);
            for (Role role : Role.values()) {
                try (SampleConnection peer = new SampleConnection(broker, identity)) {
                    DirectBuffer reply = peer.ask(samples.hello(role));
                    boolean allowed = role == Role.CLIENT || user.equals("broker");
                    assertEquals(
                            allowed ? 0 : DENIED.code(),
                            reader.helloReply(reply, 0, reply.capacity()).code(),
                            user + " as " + role);
                    if (!allowed || role == Role.CLIENT) {
                        assertNull(peer.ask(samples.nextUpdate()));
                    }
                }
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldCheckTheTopicIdOfACommit() {
        start(true);
        policy = (principal, right, type, name) -> !name.equals("orders");
        List<GroupOffset> offsets = List.of(new GroupOffset("allowed", topicId, 0, 1, 0, ""));
        try (SampleConnection client = client("guest")) {
            assertEquals(
                    DENIED, code(client.ask(samples.group(new GroupRequest.Commit("g", Membership.NONE, offsets)))));
            assertEquals(DENIED, code(client.ask(samples.group(new GroupRequest.DeleteOffsets("g", offsets)))));
        }
    }

    @Test
    @Tag("slow")
    void shouldAddOnlyPermittedTopicsAndGroupsToATransaction() {
        start(true);
        policy = (principal, right, type, name) -> type == ResourceType.TRANSACTION || name.equals("allowed");
        List<GroupOffset> renamed = List.of(GroupOffset.ofPartition("allowed", topicId, 0));
        try (SampleConnection client = client("guest")) {
            assertEquals(
                    DENIED,
                    code(client.ask(samples.group(new TransactionRequest.Add("t", TransactionRef.NONE, renamed, "")))));
            assertEquals(
                    DENIED,
                    code(client.ask(
                            samples.group(new TransactionRequest.Add("t", TransactionRef.NONE, List.of(), "g")))));
        }
    }

    @Test
    @Tag("slow")
    void shouldLeaveOutTheFiguresThatACallerMayNotSee() throws IOException {
        start(true);
        trusted.admin().createTopic("secret", 1, 1);
        policy = (principal, right, type, name) -> right == Right.DESCRIBE && name.equals("orders");
        ClientConfig config = ClientConfig.builder().security(identity("guest")).build();
        try (Client guest = Client.connect(broker.address(), config);
                SampleConnection raw = client("guest")) {
            List<TopicUsage> topics = guest.admin().topicUsage(List.of());
            assertEquals(1, topics.size());
            assertEquals(1, topics.get(0).partitions().get(0).endOffset());
            assertNotNull(topics.get(0).latestRecord());
            assertNull(topics.get(0).sizeBytes());
            assertEquals(
                    List.of(new BrokerUsage(1, true, 1, null, null, null, null, null)),
                    guest.admin().brokerUsage());

            policy = (principal, right, type, name) -> right == Right.DESCRIBE && !name.equals("secret");
            assertNotNull(guest.admin().topicUsage(List.of()).get(0).sizeBytes());
            DirectBuffer reply = raw.ask(everyRequest().get("StorageRequest"));
            var replicas = reader.storageReply(reply, 0, reply.capacity()).replicas();
            assertEquals(1, replicas.count());
            assertEquals(topicId.getLeastSignificantBits(), replicas.next().topicIdLow());
        }
    }

    @Test
    @Tag("slow")
    void shouldRevokeAParkedRead() throws IOException {
        start(true);
        policy = (principal, right, type, name) -> true;
        Sample read = everyRequest().get("ConsumeRequest");
        new ConsumeRequestEncoder()
                .wrap(Buffers.wrap(read.header()), MessageHeaderEncoder.ENCODED_LENGTH)
                .fetchOffset(1)
                .maxWaitMs(60_000);
        try (SampleConnection client = client("guest")) {
            client.send(read);
            assertEquals(ErrorCode.NONE, code(client.ask(samples.describe(2))));
            policy = (principal, right, type, name) -> false;
            trusted.producer().send("orders", null, new byte[1]).join();
            assertEquals(DENIED, code(client.receive()));
        }
    }

    /** Returns a sample of each request in the schema, by the name of its message or operation. */
    private Map<String, Sample> everyRequest() throws IOException {
        Map<Integer, String> types;
        try (var schema = Schema.class.getResourceAsStream("/tidemark-wire.xml")) {
            types = Pattern.compile("<sbe:message name=\"(\\w+)(?<!Reply)\" id=\"(\\d+)\"")
                    .matcher(new String(schema.readAllBytes(), StandardCharsets.UTF_8))
                    .results()
                    .collect(Collectors.toMap(found -> Integer.valueOf(found.group(2)), found -> found.group(1)));
        }
        Map<String, Sample> requests = new TreeMap<>();
        for (Sample sample : samples.all()) {
            DirectBuffer header = Buffers.wrap(sample.header());
            String type = types.get(FrameDescriptor.templateId(header, 0));
            requests.put(type, sample);
            if (type.equals("AdminRequest")) {
                short operation =
                        reader.adminRequest(header, 0, header.capacity()).operation();
                requests.put(AdminOperation.of(operation).orElseThrow().name(), sample);
            }
        }
        assertTrue(requests.keySet().containsAll(types.values()), "SampleRequests lacks a request type");
        requests.keySet().removeAll(Set.of("AdminRequest", "GroupRequest"));
        List<GroupRequest> operations = List.of(
                new GroupRequest.Find("g"),
                new GroupRequest.Join("g", "", "", "c", 100, 100, "consumer", List.of()),
                new GroupRequest.Sync("g", Membership.NONE, List.of()),
                new GroupRequest.Heartbeat("g", Membership.NONE),
                new GroupRequest.Leave("g", "m", ""),
                new GroupRequest.Reconcile(
                        new GroupRequest.Join("g", "", "", "c", 100, 100, "consumer", List.of()), 0, null),
                new GroupRequest.Commit("g", Membership.NONE, List.of()),
                new GroupRequest.FetchOffsets("g"),
                new GroupRequest.Describe("g"),
                new GroupRequest.ListGroups(0),
                new GroupRequest.Delete("g"),
                new GroupRequest.DeleteOffsets("g", List.of()),
                new TransactionRequest.FindTransaction("t"),
                new TransactionRequest.Init("t", TransactionRef.NONE, 100),
                new TransactionRequest.Add("t", TransactionRef.NONE, List.of(), ""),
                new TransactionRequest.Verify("t", TransactionRef.NONE, List.of(), ""),
                new TransactionRequest.End("t", TransactionRef.NONE, true),
                new TransactionRequest.Abort("t"),
                new TransactionRequest.Resolve(TransactionRef.NONE, List.of(), false),
                new TransactionRequest.DescribeTransaction("t"),
                new TransactionRequest.ListTransactions(0, false, TransactionRequest.ListTransactions.FIRST_PAGE));
        assertEquals(
                GroupRequest.class.getPermittedSubclasses().length
                        - 1
                        + TransactionRequest.class.getPermittedSubclasses().length,
                operations.size(),
                "group operations");
        operations.forEach(request -> requests.put(request.getClass().getSimpleName(), samples.group(request)));
        return requests;
    }

    private SecurityConfig identity(String user) {
        return (user.isEmpty() ? SecurityConfig.builder().trustStore(ca.trustStore()) : ca.config(user)).build();
    }

    private SampleConnection client(String user) {
        SampleConnection client = new SampleConnection(broker, identity(user));
        DirectBuffer reply = client.ask(samples.hello(Role.CLIENT));
        assertEquals(0, reader.helloReply(reply, 0, reply.capacity()).code());
        return client;
    }

    private static ErrorCode code(DirectBuffer reply) {
        return ErrorCode.of(
                reply.getShort(MessageHeaderEncoder.ENCODED_LENGTH + Long.BYTES, FrameDescriptor.BYTE_ORDER));
    }
}
