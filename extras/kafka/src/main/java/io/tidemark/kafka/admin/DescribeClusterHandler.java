package io.tidemark.kafka.admin;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.KafkaOperations;
import io.tidemark.metadata.image.ClusterImage;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;

/** Serves DescribeCluster, which reveals no more than Metadata and so needs no right. */
public final class DescribeClusterHandler implements ApiHandler<DescribeClusterRequestData> {
    private static final byte BROKER_ENDPOINTS = 1;

    private final BrokerView broker;

    public DescribeClusterHandler(BrokerView broker) {
        this.broker = broker;
    }

    @Override
    public void handle(DescribeClusterRequestData request, KafkaCall call) {
        DescribeClusterResponseData reply = new DescribeClusterResponseData();
        if (request.endpointType() != BROKER_ENDPOINTS) {
            call.reply(reply.setErrorCode(Errors.MISMATCHED_ENDPOINT_TYPE.code())
                    .setErrorMessage("Tidemark has no controller endpoints; use bootstrap.servers"));
            return;
        }
        if (request.includeClusterAuthorizedOperations()) {
            reply.setClusterAuthorizedOperations(KafkaOperations.authorizedOnCluster(call.session()));
        }
        ClusterImage image = broker.image();
        for (BrokerView.Node node : broker.nodes(image)) {
            reply.brokers()
                    .add(new DescribeClusterBroker()
                            .setBrokerId(node.id())
                            .setHost(node.endpoint().host())
                            .setPort(node.endpoint().port())
                            .setRack(node.rack()));
        }
        call.reply(reply.setClusterId(image.clusterId()).setControllerId(broker.controllerId(image)));
    }
}
