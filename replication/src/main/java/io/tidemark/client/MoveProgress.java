package io.tidemark.client;

import java.util.List;

/**
 * The progress or result of an operation that moves replicas.
 *
 * @param moves the reassignments planned so far, including those that only change the preferred leader
 * @param copies the replicas that these reassignments add
 * @param completed the reassignments that have ended; 0 in a dry run
 * @param waitingFor the brokers that are down, full or failed, and keep a reassignment from ending, sorted
 */
public record MoveProgress(List<PartitionMove> moves, int copies, int completed, List<Integer> waitingFor) {
    /** Creates a report with copies of the lists. */
    public MoveProgress {
        moves = List.copyOf(moves);
        waitingFor = List.copyOf(waitingFor);
    }
}
