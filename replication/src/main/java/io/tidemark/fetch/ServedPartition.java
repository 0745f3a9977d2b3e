package io.tidemark.fetch;

import io.tidemark.log.Log;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionLeader;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/** The leader-side fetch and consume state of a partition. Owned by the progress stage. */
public final class ServedPartition {
    final PartitionId id;
    final Log log;

    private final Object owner;
    final ArrayList<FetchEntry> entries = new ArrayList<>(2);
    final ArrayList<ParkedConsume> parked = new ArrayList<>(0);

    private @Nullable PartitionLeader leader;
    private int leaderEpoch = -1;
    /** Whether {@link ConsumeService} lists the partition as having parked reads. */
    boolean listedParked;

    /** Whether {@link ConsumeService} lists the partition as changed in this batch. */
    boolean listedMoved;

    public ServedPartition(PartitionId id, Log log, Object owner) {
        this.id = id;
        this.log = log;
        this.owner = owner;
    }

    /** Returns the opaque object passed to the constructor. */
    public Object owner() {
        return owner;
    }

    /** Starts serving. The leader must already have begun the epoch. */
    public void lead(PartitionLeader newLeader, int epoch) {
        leader = newLeader;
        leaderEpoch = epoch;
    }

    /** Stops serving and records the current epoch, or -1 if it is unknown. */
    public void resign(int epoch) {
        leader = null;
        leaderEpoch = epoch;
    }

    /** Returns null unless this broker is the leader. */
    public @Nullable PartitionLeader leader() {
        return leader;
    }

    public int leaderEpoch() {
        return leaderEpoch;
    }
}
