package io.tidemark.client;

/**
 * Rebalance callbacks that let each member of the group rebalance on its own, so that a slow member does not pause the
 * others. Every consumer of the group must subscribe with this interface, whose methods may stay empty. One that has a
 * plain {@link ConsumerRebalanceListener}, or none, makes all members give up their partitions before any gets new
 * ones. A {@link Listener} always allows independent rebalances.
 *
 * <p>A member still gives up all of its partitions, and then gets its whole new assignment. The previous owner of a
 * partition has returned from {@link #onPartitionsRevoked} by then, unless the group has removed it. The callbacks must
 * accept these differences:
 *
 * <ul>
 *   <li>Other members keep reading their partitions while a callback runs.
 *   <li>A member whose partitions stay the same may get no call.
 *   <li>A member may get its partitions in several rebalances, as their previous owners give them up. Each one returns
 *       to the committed offsets, and new partitions are not paused. So seek and pause in {@link
 *       #onPartitionsAssigned}, and not once after the first assignment.
 * </ul>
 */
public interface IncrementalRebalanceListener extends ConsumerRebalanceListener {}
