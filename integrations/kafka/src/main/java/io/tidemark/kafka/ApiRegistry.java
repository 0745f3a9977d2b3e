package io.tidemark.kafka;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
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

    private final Map<Short, Served<?>> byKey = new TreeMap<>();

    ApiRegistry(BrokerView broker) {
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
        add(Api.PRODUCE, 0, 9, ProduceRequestData::new, new ProduceHandler(broker));
        add(Api.FETCH, 4, 12, FetchRequestData::new, new FetchHandler(broker));
        add(Api.LIST_OFFSETS, 1, 6, ListOffsetsRequestData::new, new ListOffsetsHandler(broker));
        add(
                Api.OFFSET_FOR_LEADER_EPOCH,
                2,
                4,
                OffsetForLeaderEpochRequestData::new,
                new OffsetForLeaderEpochHandler(broker));
        add(Api.INIT_PRODUCER_ID, 0, 4, InitProducerIdRequestData::new, new InitProducerIdHandler(broker));
        add(Api.DELETE_RECORDS, 0, 2, DeleteRecordsRequestData::new, new DeleteRecordsHandler(broker));

        // Groups.

        // Administration.
    }

    private <R extends ApiMessage> void add(Api api, int min, int max, Supplier<R> requests, ApiHandler<R> handler) {
        byKey.put(api.key(), new Served<>(api, (short) min, (short) max, requests, handler));
    }

    @Nullable
    Served<?> find(short key) {
        return byKey.get(key);
    }

    ApiVersionsResponseData versions() {
        ApiVersionsResponseData reply = new ApiVersionsResponseData();
        for (Served<?> served : byKey.values()) {
            reply.apiKeys()
                    .add(new ApiVersion()
                            .setApiKey(served.api().key())
                            .setMinVersion(served.min())
                            .setMaxVersion(served.max()));
        }
        return reply;
    }
}
