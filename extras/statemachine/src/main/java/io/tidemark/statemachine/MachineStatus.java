package io.tidemark.statemachine;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What one host of a state machine knows about itself.
 *
 * @param name the state machine's name
 * @param state whether the host serves calls
 * @param reason why the state is not {@link State#READY}, or else how the results differ, or empty
 * @param appliedOffset the offset of the last applied record, or -1
 * @param lag the committed records that the host has not applied, by an end offset that is about a second old
 * @param isLeader whether this host has an active term
 * @param term the token of the current term on any host, or -1 if there is none
 * @param version the application's version that is in effect
 * @param pendingCommands this host's commands without an outcome
 * @param pendingReads this host's reads that have not run
 * @param logBytes an upper estimate of the untrimmed commands, without those before a snapshot that the host restored
 * @param snapshots the last snapshot of any host, and the failures of this one
 * @param resultsDiffer whether this host's results are the odd ones among the hosts, or contradict earlier hosts
 */
public record MachineStatus(
        String name,
        State state,
        String reason,
        long appliedOffset,
        long lag,
        boolean isLeader,
        long term,
        int version,
        int pendingCommands,
        int pendingReads,
        long logBytes,
        Snapshots snapshots,
        boolean resultsDiffer) {

    /** The states of a host. Only {@link #READY} is healthy. */
    public enum State {
        /** It waits for the brokers and its topics. */
        STARTING,
        /** It loads a snapshot. */
        RESTORING,
        /** It applies the commands that follow its snapshot or stored state. */
        REPLAYING,
        /** It has caught up, and serves calls. */
        READY,
        /**
         * It cannot reach its log, or the application blocks it. It continues when that ends.
         *
         * <p>A host has this state in three cases:
         *
         * <ul>
         *   <li>The log has not replied for 10 s.
         *   <li>The host is behind, and has applied nothing for its timeout or for 10 s, whichever is longer.
         *   <li>Commands are waiting for a snapshot because of the broker's size limit.
         * </ul>
         */
        UNAVAILABLE,
        /** Its results differ, and it has {@code strictResults}. It still serves calls, but writes no snapshot. */
        DIVERGED,
        /** It has failed permanently. */
        STOPPED,
        /** It or its client was closed. */
        CLOSED
    }

    /**
     * The snapshots of a state machine.
     *
     * @param lastOffset the offset of the last complete snapshot, or -1
     * @param lastTime when that was completed, or null if the host does not know
     * @param failures the snapshots that this host could not write or restore since its start
     * @param lastFailure the last of those failures, or null if the host has written a snapshot since
     */
    public record Snapshots(
            long lastOffset,
            @Nullable Instant lastTime,
            long failures,
            @Nullable String lastFailure) {}
}
