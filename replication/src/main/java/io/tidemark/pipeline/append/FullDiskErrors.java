package io.tidemark.pipeline.append;

import io.tidemark.log.DiskFullException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.context.DiskShortage;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.event.AppendOrigin;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.security.ResourceType;
import io.tidemark.security.internal.Caller;
import java.util.List;

/** Tells a producer that a full disk has rejected its batch, and how to free space. Owned by the append stage. */
final class FullDiskErrors {
    private final LaneContext context;

    FullDiskErrors(LaneContext context) {
        this.context = context;
    }

    /** The log's own message is not passed on for a lack of space, because it can name another topic. */
    String ofLeader(ReplicationEvent event, LanePartition partition, DiskFullException failure) {
        if (!(failure.getCause() instanceof NoSpaceException cause) || cause.isLimit()) {
            return String.valueOf(failure.getMessage());
        }
        return "the disk of broker " + context.config().brokerId() + " is full, and nothing was appended: "
                + advice(event, partition);
    }

    /** Returns the clause for followers that have left the ISR for a lack of space, or empty if there are none. */
    String ofFollowers(ReplicationEvent event, LanePartition partition, List<Integer> full) {
        return full.isEmpty()
                ? ""
                : ", because the disks of brokers " + full + " are full; " + advice(event, partition);
    }

    private String advice(ReplicationEvent event, LanePartition partition) {
        return context.conductor()
                .diskShortage()
                .filter(shortage -> maySee(event, partition, shortage))
                .map(DiskShortage::advice)
                .orElse(DiskShortage.GENERAL_ADVICE);
    }

    private boolean maySee(ReplicationEvent event, LanePartition partition, DiskShortage shortage) {
        String topic = shortage.largestTopic();
        return (topic.equals(partition.log.partition().topic()) || maySee(event, ResourceType.TOPIC, topic))
                && maySee(event, ResourceType.GROUP, shortage.group());
    }

    private boolean maySee(ReplicationEvent event, ResourceType type, String name) {
        if (name.isEmpty() || !context.security().access().hasAuthorizer()) {
            return true;
        }
        InboundConnection source = event.source();
        Caller caller = source == null ? null : source.caller();
        // The Kafka port and the coordinators write for principals that the lane does not know.
        return caller == null ? event.produce.origin() == AppendOrigin.CLIENT : caller.maySee(type, name);
    }
}
