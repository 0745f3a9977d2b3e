package io.tidemark.kafka;

import io.tidemark.kafka.admin.AclHandler;
import io.tidemark.kafka.admin.AlterConfigsHandler;
import io.tidemark.kafka.admin.AlterReplicaLogDirsHandler;
import io.tidemark.kafka.admin.ConfigCatalog;
import io.tidemark.kafka.admin.CreatePartitionsHandler;
import io.tidemark.kafka.admin.CreateTopicsHandler;
import io.tidemark.kafka.admin.DeleteTopicsHandler;
import io.tidemark.kafka.admin.DescribeClusterHandler;
import io.tidemark.kafka.admin.DescribeConfigsHandler;
import io.tidemark.kafka.admin.DescribeLogDirsHandler;
import io.tidemark.kafka.admin.ElectLeadersHandler;
import io.tidemark.kafka.admin.MetadataHandler;
import io.tidemark.kafka.admin.ReassignmentHandler;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.coordinator.ConsumerDescribeHandler;
import io.tidemark.kafka.coordinator.ConsumerHeartbeat;
import io.tidemark.kafka.coordinator.FindCoordinatorHandler;
import io.tidemark.kafka.coordinator.GroupAdminHandler;
import io.tidemark.kafka.coordinator.GroupRouter;
import io.tidemark.kafka.coordinator.InitProducerIdHandler;
import io.tidemark.kafka.coordinator.MembershipHandler;
import io.tidemark.kafka.coordinator.OffsetChangeHandler;
import io.tidemark.kafka.coordinator.OffsetFetchHandler;
import io.tidemark.kafka.coordinator.ProducersHandler;
import io.tidemark.kafka.coordinator.TransactionAdminHandler;
import io.tidemark.kafka.coordinator.TransactionHandler;
import io.tidemark.kafka.coordinator.TransactionRouter;
import io.tidemark.kafka.message.Api;
import io.tidemark.kafka.records.DeleteRecordsHandler;
import io.tidemark.kafka.records.FetchHandler;
import io.tidemark.kafka.records.ListOffsetsHandler;
import io.tidemark.kafka.records.OffsetForLeaderEpochHandler;
import io.tidemark.kafka.records.ProduceHandler;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** The APIs that are served, and therefore advertised. */
final class ApiRegistry {
    /** An API with its range of versions. */
    record Served<R extends ApiMessage>(Api api, short min, short max, Supplier<R> requests, ApiHandler<R> handler) {
        boolean supports(short version) {
            return version >= min && version <= max;
        }
    }

    /** The feature by which Kafka's tools recognize the consumer protocol, and its level. */
    private static final String GROUP_FEATURE = "group.version";

    private static final short GROUP_LEVEL = 1;

    /**
     * Version 12 has the same fields, so it is served. But in a transaction it may stand for AddPartitionsToTxn, which
     * franz-go 1.19.1 omits whenever a broker advertises 12.
     */
    private static final short PRODUCE_ADVERTISED_MAX = 11;

    private final BrokerView broker;
    private final Map<Short, Served<?>> byKey = new TreeMap<>();

    private final ProduceHandler produce;

    ApiRegistry(BrokerView broker) {
        this.broker = broker;
        GroupRouter router = new GroupRouter(broker);
        TransactionRouter transactions = new TransactionRouter(broker, router);
        produce = new ProduceHandler(broker, transactions);
        // Connections and the cluster.
        add(Api.API_VERSIONS, 0, 4, ApiVersionsRequestData::new, (request, call) -> call.reply(versions()));
        add(
                Api.SASL_HANDSHAKE,
                0,
                1,
                SaslHandshakeRequestData::new,
                (request, call) -> call.login().handshake(request, call));
        add(
                Api.SASL_AUTHENTICATE,
                0,
                2,
                SaslAuthenticateRequestData::new,
                (request, call) -> call.login().authenticate(request, call));
        add(Api.METADATA, 0, 12, MetadataRequestData::new, new MetadataHandler(broker));
        add(Api.DESCRIBE_CLUSTER, 0, 1, DescribeClusterRequestData::new, new DescribeClusterHandler(broker));

        // Records. librdkafka stops compressing unless Produce is advertised from version 0.
        add(Api.PRODUCE, 0, ProduceHandler.VERSION_MAX, ProduceRequestData::new, produce);
        add(Api.FETCH, 4, 17, FetchRequestData::new, new FetchHandler(broker));
        add(Api.LIST_OFFSETS, 1, 11, ListOffsetsRequestData::new, new ListOffsetsHandler(broker));
        add(
                Api.OFFSET_FOR_LEADER_EPOCH,
                2,
                4,
                OffsetForLeaderEpochRequestData::new,
                new OffsetForLeaderEpochHandler(broker));
        add(
                Api.INIT_PRODUCER_ID,
                0,
                4,
                InitProducerIdRequestData::new,
                new InitProducerIdHandler(broker, transactions));
        add(Api.DELETE_RECORDS, 0, 2, DeleteRecordsRequestData::new, new DeleteRecordsHandler(broker));

        addGroups(router, transactions);
        addTransactions(router, transactions);

        addAdministration();
    }

    /** Later versions belong to a protocol with one epoch per transaction, or are for Kafka's brokers. */
    private void addTransactions(GroupRouter router, TransactionRouter transactions) {
        TransactionHandler handler = new TransactionHandler(broker, transactions);
        TransactionAdminHandler admin = new TransactionAdminHandler(broker, router);
        ProducersHandler producers = new ProducersHandler(broker, transactions);
        add(Api.ADD_PARTITIONS_TO_TXN, 0, 3, AddPartitionsToTxnRequestData::new, handler::addPartitions);
        add(Api.ADD_OFFSETS_TO_TXN, 0, 3, AddOffsetsToTxnRequestData::new, handler::addOffsets);
        add(Api.END_TXN, 0, 4, EndTxnRequestData::new, handler::end);
        add(Api.LIST_TRANSACTIONS, 0, 1, ListTransactionsRequestData::new, admin::list);
        add(Api.DESCRIBE_TRANSACTIONS, 0, 0, DescribeTransactionsRequestData::new, admin::describe);
        add(Api.DESCRIBE_PRODUCERS, 0, 0, DescribeProducersRequestData::new, producers::describe);
        add(Api.WRITE_TXN_MARKERS, 1, 1, WriteTxnMarkersRequestData::new, producers::abort);
    }

    private void addGroups(GroupRouter router, TransactionRouter transactions) {
        MembershipHandler members = new MembershipHandler(router);
        OffsetChangeHandler offsets = new OffsetChangeHandler(broker, router, transactions);
        GroupAdminHandler groups = new GroupAdminHandler(router);
        add(Api.FIND_COORDINATOR, 0, 6, FindCoordinatorRequestData::new, new FindCoordinatorHandler(broker, router));
        add(Api.JOIN_GROUP, 0, 9, JoinGroupRequestData::new, members::join);
        add(Api.SYNC_GROUP, 0, 5, SyncGroupRequestData::new, members::sync);
        add(Api.HEARTBEAT, 0, 4, HeartbeatRequestData::new, members::heartbeat);
        add(Api.LEAVE_GROUP, 0, 5, LeaveGroupRequestData::new, members::leave);
        add(Api.OFFSET_COMMIT, 2, 9, OffsetCommitRequestData::new, offsets::commit);
        add(Api.TXN_OFFSET_COMMIT, 0, 4, TxnOffsetCommitRequestData::new, offsets::commitInTransaction);
        add(Api.OFFSET_DELETE, 0, 0, OffsetDeleteRequestData::new, offsets::delete);
        add(Api.OFFSET_FETCH, 1, 9, OffsetFetchRequestData::new, new OffsetFetchHandler(broker, router));
        add(Api.LIST_GROUPS, 0, 5, ListGroupsRequestData::new, groups::list);
        add(Api.DESCRIBE_GROUPS, 0, 5, DescribeGroupsRequestData::new, groups::describe);
        add(Api.DELETE_GROUPS, 0, 2, DeleteGroupsRequestData::new, groups::delete);
        add(
                Api.CONSUMER_GROUP_HEARTBEAT,
                0,
                1,
                ConsumerGroupHeartbeatRequestData::new,
                ConsumerHeartbeat.handler(broker, router));
        add(
                Api.CONSUMER_GROUP_DESCRIBE,
                0,
                1,
                ConsumerGroupDescribeRequestData::new,
                new ConsumerDescribeHandler(broker, router));
    }

    private void addAdministration() {
        ConfigCatalog configs = new ConfigCatalog(broker.config());
        AlterConfigsHandler alter = new AlterConfigsHandler(broker, configs);
        ReassignmentHandler moves = new ReassignmentHandler(broker);
        add(Api.CREATE_TOPICS, 2, 7, CreateTopicsRequestData::new, new CreateTopicsHandler(broker, configs));
        add(Api.DELETE_TOPICS, 1, 6, DeleteTopicsRequestData::new, new DeleteTopicsHandler(broker));
        add(Api.CREATE_PARTITIONS, 0, 3, CreatePartitionsRequestData::new, new CreatePartitionsHandler(broker));
        add(Api.DESCRIBE_CONFIGS, 1, 4, DescribeConfigsRequestData::new, new DescribeConfigsHandler(broker, configs));
        add(Api.ALTER_CONFIGS, 0, 2, AlterConfigsRequestData::new, alter::replace);
        add(Api.INCREMENTAL_ALTER_CONFIGS, 0, 1, IncrementalAlterConfigsRequestData::new, alter::edit);
        add(Api.DESCRIBE_LOG_DIRS, 1, 5, DescribeLogDirsRequestData::new, new DescribeLogDirsHandler(broker));
        add(
                Api.ALTER_REPLICA_LOG_DIRS,
                1,
                2,
                AlterReplicaLogDirsRequestData::new,
                new AlterReplicaLogDirsHandler(broker));
        add(Api.ELECT_LEADERS, 0, 2, ElectLeadersRequestData::new, new ElectLeadersHandler(broker));
        add(Api.ALTER_PARTITION_REASSIGNMENTS, 0, 1, AlterPartitionReassignmentsRequestData::new, moves::alter);
        add(Api.LIST_PARTITION_REASSIGNMENTS, 0, 0, ListPartitionReassignmentsRequestData::new, moves::list);
        AclHandler acls = new AclHandler(broker);
        add(Api.DESCRIBE_ACLS, 1, 3, DescribeAclsRequestData::new, acls::describe);
        add(Api.CREATE_ACLS, 1, 3, CreateAclsRequestData::new, acls::create);
        add(Api.DELETE_ACLS, 1, 3, DeleteAclsRequestData::new, acls::delete);
    }

    private <R extends ApiMessage> void add(Api api, int min, int max, Supplier<R> requests, ApiHandler<R> handler) {
        byKey.put(api.key(), new Served<>(api, (short) min, (short) max, requests, handler));
    }

    @Nullable
    Served<?> find(short key) {
        return byKey.get(key);
    }

    ProduceHandler produce() {
        return produce;
    }

    ApiVersionsResponseData versions() {
        ApiVersionsResponseData reply = new ApiVersionsResponseData();
        reply.supportedFeatures()
                .add(new SupportedFeatureKey()
                        .setName(GROUP_FEATURE)
                        .setMinVersion(GROUP_LEVEL)
                        .setMaxVersion(GROUP_LEVEL));
        reply.setFinalizedFeaturesEpoch(0)
                .finalizedFeatures()
                .add(new FinalizedFeatureKey()
                        .setName(GROUP_FEATURE)
                        .setMinVersionLevel(GROUP_LEVEL)
                        .setMaxVersionLevel(GROUP_LEVEL));
        for (Served<?> served : byKey.values()) {
            reply.apiKeys()
                    .add(new ApiVersion()
                            .setApiKey(served.api().key())
                            .setMinVersion(served.min())
                            .setMaxVersion(served.api() == Api.PRODUCE ? PRODUCE_ADVERTISED_MAX : served.max()));
        }
        return reply;
    }
}
