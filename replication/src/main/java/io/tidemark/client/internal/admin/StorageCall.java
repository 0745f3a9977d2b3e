package io.tidemark.client.internal.admin;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.BrokerConnection;
import io.tidemark.client.internal.agent.BrokerConnections;
import io.tidemark.client.internal.agent.Call;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.partition.PartitionId;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.StorageReplyDecoder;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Asks one broker what it stores. Fails at once if the broker is not registered. */
final class StorageCall extends Call<StorageReport> {
    private final int broker;

    StorageCall(int broker, long deadlineNs) {
        super("asking for the storage of broker " + broker, deadlineNs);
        this.broker = broker;
    }

    @Override
    protected @Nullable BrokerConnection target(MetadataSnapshot view, BrokerConnections connections, long nowNs) {
        final HostPort address = view.address(broker);
        if (address == null) {
            giveUp("failed, because it is not registered");
            return null;
        }
        return connections.connection(address);
    }

    @Override
    protected void encode(MessageWriter writer, long correlationId) {
        writer.storageRequest().correlationId(correlationId).brokerId(broker);
    }

    @Override
    protected void decode(MessageReader messages, Frame frame) {
        final StorageReplyDecoder reply =
                messages.storageReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        final ErrorCode code = ErrorCode.of(reply.code());
        if (code == ErrorCode.NONE) {
            complete(report(reply));
        } else if (code.retriable()) {
            retry(code, code + ": " + code.text());
        } else {
            fail(new TidemarkException(code, code.text() + ": broker=" + broker, null));
        }
    }

    private static StorageReport report(StorageReplyDecoder reply) {
        final Map<PartitionId, Long> sizes = new HashMap<>();
        for (StorageReplyDecoder.ReplicasDecoder replica : reply.replicas()) {
            final UUID topicId = new UUID(replica.topicIdHigh(), replica.topicIdLow());
            sizes.put(new PartitionId(topicId, replica.partition()), replica.sizeBytes());
        }
        return new StorageReport(
                reply.logBytes(),
                new StorageReport.Disk(reply.usedBytes(), reply.freeBytes(), reply.capacityBytes()),
                reply.retentionMs(),
                reply.retentionBytes(),
                reply.kafkaAddress(),
                Collections.unmodifiableMap(sizes));
    }
}
