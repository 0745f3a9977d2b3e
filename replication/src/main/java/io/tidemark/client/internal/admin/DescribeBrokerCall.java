package io.tidemark.client.internal.admin;

import io.tidemark.client.internal.agent.BrokerConnection;
import io.tidemark.client.internal.agent.BrokerConnections;
import io.tidemark.client.internal.agent.Call;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.internal.EnsembleText;
import io.tidemark.metadata.Release;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.DescribeBrokerReplyDecoder;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Asks one broker for its counters, its release and its view of the embedded ensemble. */
public final class DescribeBrokerCall extends Call<DescribeBrokerCall.Reply> {
    /** The content of a reply. The counters include those that carry the broker's problems. */
    public record Reply(Map<String, Long> counters, String release, List<EnsembleMember> ensemble) {}

    private final int broker;
    private final Metadata metadata;

    public DescribeBrokerCall(int broker, Metadata metadata, long deadlineNs) {
        super("describing broker " + broker, deadlineNs);
        this.broker = broker;
        this.metadata = metadata;
    }

    @Override
    protected @Nullable BrokerConnection target(MetadataSnapshot view, BrokerConnections connections, long nowNs) {
        final HostPort registered = view.address(broker);
        final HostPort address =
                registered != null ? registered : connections.connectedBrokers().get(broker);
        if (address == null) {
            retry(ErrorCode.REQUEST_TIMED_OUT, "no live broker has this id: broker=" + broker);
            metadata.refresh();
            return null;
        }
        final BrokerConnection connection = connections.connection(address);
        if (connection.hasFailed()) {
            metadata.poll();
        }
        return connection;
    }

    @Override
    public boolean hasMovedFrom(HostPort address) {
        return metadata.view().isElsewhere(broker, address);
    }

    @Override
    protected void encode(MessageWriter writer, long correlationId) {
        writer.describeBrokerRequest().correlationId(correlationId);
    }

    @Override
    protected void decode(MessageReader messages, Frame frame) {
        final DescribeBrokerReplyDecoder reply =
                messages.describeBrokerReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        final ErrorCode code = ErrorCode.of(reply.code());
        if (code == ErrorCode.AUTHORIZATION_FAILED) {
            fail(metadata.denial(Right.DESCRIBE, ResourceType.CLUSTER, ""));
        } else if (code != ErrorCode.NONE) {
            retry(code, code + ": " + code.text());
        } else if (reply.brokerId() != broker) {
            metadata.refresh();
            retry(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "a different broker replied at this address: broker=" + reply.brokerId());
        } else {
            final Map<String, Long> counters = new TreeMap<>();
            String release = Release.UNKNOWN;
            for (DescribeBrokerReplyDecoder.CountersDecoder counter : reply.counters()) {
                final long value = counter.value();
                final String name = counter.name();
                if (name.startsWith(Release.COUNTER_PREFIX)) {
                    release = Release.shown(name.substring(Release.COUNTER_PREFIX.length()));
                } else {
                    counters.put(name, value);
                }
            }
            complete(new Reply(
                    Collections.unmodifiableMap(counters), release, EnsembleText.decode(reply.ensembleMembers())));
        }
    }
}
