package io.tidemark.pipeline.context;

import io.tidemark.log.TransactionMarker;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.TransactionTable;
import io.tidemark.pipeline.connection.ServiceClient;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A feature that keeps its state in replicated partitions and runs on the lane that leads them. The lane calls it on
 * its own thread. The batch and timer methods are on the hot path, so they must not allocate while the service is idle.
 */
public interface LaneService {
    /** Creates one lane's service. The clock returns the time of the lane's current duty cycle. */
    @FunctionalInterface
    public interface Factory {
        LaneService create(LaneContext context, Transport transport, LongSupplier nowNs, LedReplicas replicas);
    }

    /** Spares a service from holding the replicas that it may never need. */
    @FunctionalInterface
    public interface LedReplicas {
        /** Returns null unless the lane leads the partition. */
        @Nullable
        LedReplica find(PartitionId id);
    }

    /** Returns the type of its requests. If an authorizer is set, {@code RequestAuthorization} needs a rule for it. */
    int templateId();

    /**
     * Authorizes a request, and queues it or replies. The frame is valid only during the call.
     *
     * @return false if the lane must forward the request to the conductor
     */
    boolean onRequest(ServiceClient source, Frame frame);

    /** Called for every partition that the lane starts to lead, once per leader epoch. */
    void onLeading(LedReplica replica);

    /** Called after the lane has appended a marker as the leader. */
    void onMarker(PartitionId partition, TransactionMarker marker);

    /** Called repeatedly for a transaction that stays open in a partition that the lane leads. */
    void onLongTransaction(PartitionId partition, TransactionTable.Producer open);

    /**
     * Has the coordinator abort a transaction that pins space, unless it has decided it already. Called repeatedly, at
     * followers too.
     *
     * @param onDecided runs in the lane once the decision is committed
     */
    void abortPinning(PartitionId partition, TransactionTable.Producer open, Runnable onDecided);

    /** Called in every duty cycle, before the timers. Returns the work count. */
    int poll();

    /** Called at the end of a batch, before high watermarks advance. The service may append. */
    void beforeProgress();

    /** Called after {@link #beforeProgress}, once high watermarks have advanced. */
    void afterProgress();

    /** Returns when {@link #onTime} is due, or {@code Long.MAX_VALUE}. */
    long deadlineNs();

    /** Runs the timers that are due and returns the work count. The service may append. */
    int onTime(long nowNs);

    /** Fails all pending requests, because the lane has failed or is closing. May be called twice. */
    void close();
}
