package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.broker.GroupsPartitions;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.ImageWait;
import io.tidemark.kafka.call.ItemSteps;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.Endpoint;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;

/** Serves FindCoordinator. */
public final class FindCoordinatorHandler implements ApiHandler<FindCoordinatorRequestData> {
    private static final int FIRST_WITH_SEVERAL_KEYS = 4;
    private static final byte GROUP_KEY = 0;
    private static final byte TRANSACTION_KEY = 1;
    private static final long CREATE_TIMEOUT_MS = 5_000;
    private static final int RESULT_BYTES = 256;

    /** Further errors have only a code, because a message is many times larger than the key that causes it. */
    private static final int MESSAGES_MAX = 1024;

    private final BrokerView broker;
    private final GroupRouter router;

    public FindCoordinatorHandler(BrokerView broker, GroupRouter router) {
        this.broker = broker;
        this.router = router;
    }

    @Override
    public void handle(FindCoordinatorRequestData request, KafkaCall call) {
        Lookup lookup = new Lookup(
                call.version() < FIRST_WITH_SEVERAL_KEYS ? List.of(request.key()) : request.coordinatorKeys(),
                request.keyType() == TRANSACTION_KEY,
                call);
        if (request.keyType() == GROUP_KEY || request.keyType() == TRANSACTION_KEY) {
            lookup.start();
        } else {
            lookup.reject(
                    Errors.INVALID_REQUEST,
                    "only consumer groups and transactions have a coordinator: keyType=" + request.keyType());
        }
    }

    /** The distinct keys of one request, and their results. */
    private final class Lookup {
        private final Map<String, Coordinator> results = new LinkedHashMap<>();
        private final KafkaCall call;
        private final boolean isTransactional;
        private int messages;

        Lookup(List<String> keys, boolean isTransactional, KafkaCall call) {
            this.isTransactional = isTransactional;
            this.call = call;
            keys.forEach(key -> results.computeIfAbsent(key, missing -> new Coordinator().setKey(key)));
            call.retain((long) RESULT_BYTES * results.size());
        }

        void reject(Errors error, String message) {
            results.values().forEach(result -> fail(result, error, message));
            reply();
        }

        /** Waits once for all groups whose coordinator is not known, and then asks again for those. */
        void start() {
            find(List.copyOf(results.values()), unknown -> {
                if (unknown.isEmpty()) {
                    reply();
                    return;
                }
                Set<Integer> partitions = unknown.stream()
                        .map(result -> GroupsTopic.partitionOf(result.key()))
                        .collect(Collectors.toSet());
                ensureGroupsTopic(
                        unknown.get(0).key(),
                        () -> ImageWait.until(
                                broker,
                                call,
                                image ->
                                        partitions.stream().allMatch(each -> GroupsPartitions.leader(image, each) >= 0),
                                () -> find(unknown, stillUnknown -> reply())));
            });
        }

        private void find(List<Coordinator> wanted, Consumer<List<Coordinator>> onDone) {
            List<Coordinator> unknown = new ArrayList<>();
            ItemSteps.<Coordinator, Coordinator>run(
                    wanted,
                    (result, done) -> router.send(
                            call,
                            isTransactional
                                    ? new TransactionRequest.FindTransaction(result.key())
                                    : new GroupRequest.Find(result.key()),
                            reply -> {
                                if (reply.code() == ErrorCode.NOT_COORDINATOR) {
                                    unknown.add(result);
                                }
                                complete(result, reply);
                                done.accept(result);
                            }),
                    all -> onDone.accept(unknown));
        }

        /** The controller creates the topic on its first group request. A lane has already authorized this one. */
        private void ensureGroupsTopic(String group, Runnable next) {
            ClusterImage image = broker.image();
            BrokerRegistration controller = image.brokers().get(image.controllerBroker());
            if (GroupsPartitions.topic(image).isPresent()
                    || controller == null
                    || controller.broker() == broker.config().brokerId()) {
                next.run();
            } else {
                GroupCodec.encode(broker.writer(), 0, new GroupRequest.Find(group));
                call.session()
                        .sendAsBroker(controller, 0, broker.writer(), CREATE_TIMEOUT_MS, reply -> next.run(), next);
            }
        }

        private void complete(Coordinator result, GroupReply reply) {
            if (reply.code() != ErrorCode.NONE) {
                Errors denial = isTransactional
                        ? Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
                        : Errors.GROUP_AUTHORIZATION_FAILED;
                Errors error =
                        reply.code() == ErrorCode.AUTHORIZATION_FAILED ? denial : Errors.COORDINATOR_NOT_AVAILABLE;
                fail(result, error, reply.message());
                return;
            }
            int id = reply.coordinator().brokerId();
            Endpoint endpoint = broker.endpointOf(broker.image(), id);
            if (endpoint == null) {
                fail(
                        result,
                        Errors.COORDINATOR_NOT_AVAILABLE,
                        "the coordinator has no Kafka port: brokerId=" + id + "; set kafka.port on every broker");
            } else {
                result.setErrorCode(Errors.NONE.code())
                        .setErrorMessage("")
                        .setNodeId(id)
                        .setHost(endpoint.host())
                        .setPort(endpoint.port());
            }
        }

        private void fail(Coordinator result, Errors error, String message) {
            result.setErrorCode(error.code())
                    .setErrorMessage(messages++ < MESSAGES_MAX ? message : null)
                    .setNodeId(-1)
                    .setPort(-1);
        }

        private void reply() {
            List<Coordinator> all = List.copyOf(results.values());
            if (call.version() >= FIRST_WITH_SEVERAL_KEYS) {
                call.reply(new FindCoordinatorResponseData().setCoordinators(all));
                return;
            }
            Coordinator only = all.get(0);
            call.reply(new FindCoordinatorResponseData()
                    .setErrorCode(only.errorCode())
                    .setErrorMessage(only.errorMessage())
                    .setNodeId(only.nodeId())
                    .setHost(only.host())
                    .setPort(only.port()));
        }
    }
}
