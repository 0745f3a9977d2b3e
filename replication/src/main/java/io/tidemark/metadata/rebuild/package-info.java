/**
 * Derives a cluster's metadata from its brokers' logs, after the coordination store was lost or has gone back in time.
 * Not API. Numbers such as R38 name the rules in docs/internals/protocol.md.
 *
 * <p>An <i>inventory</i> describes the logs in one data directory. A <i>rebuild</i> computes the whole content of the
 * store from the inventories. A <i>repair</i> is a rebuild by running brokers, and an <i>amendment</i> continues a
 * repair while the cluster serves. A <i>risk</i> is a reason why acknowledged records may be lost.
 *
 * <h2>An example</h2>
 *
 * <p>An operator restores the store from a backup that is an hour old. Brokers 1 and 2 are running, and broker 3 has
 * just failed. The backup has both of these partitions in leader epoch 4, but they have since reached epoch 6:
 *
 * <table>
 * <caption>Log end offsets at the time of the restore</caption>
 * <tr><th>Partition</th><th>Min ISR</th><th>Broker 1</th><th>Broker 2</th><th>Broker 3 (the leader)</th></tr>
 * <tr><td>orders-0</td><td>2</td><td>1,000</td><td>990</td><td>1,010</td></tr>
 * <tr><td>audit-0</td><td>1</td><td>500</td><td>No replica</td><td>520</td></tr>
 * </table>
 *
 * <p>The restored ISRs cannot be trusted. A controller could elect a replica that left the ISR half an hour ago, and
 * would use epochs 5 and 6 again for other records.
 *
 * <ol>
 * <li><b>The brokers report (R38).</b> Broker 1 has the checkpoint number 57 on its disk and finds 41 in the store
 * (R17). It fences the store and deletes all registrations, so that broker 2 finds the fence too. Both publish their
 * inventories. They wait 8 s for broker 3, and then broker 1, which has the lowest id, writes the plan.
 * {@link io.tidemark.metadata.rebuild.RepairSteps} has these requests, and
 * {@link io.tidemark.metadata.rebuild.RebuildPlanner} makes the plan.
 * <li><b>The planner chooses a log (R39).</b> For orders-0, {@code LogChoice} finds that broker 2's log is a prefix of
 * broker 1's. The partition continues with broker 1's log, and only that broker enters the ISR. The leader epoch
 * becomes 100,006, which is above any that broker 3 may have seen.
 * <li><b>Each partition resumes or is held (R40).</b> {@code PartitionRebuild} decides that. Two replicas have each
 * committed record of orders-0, and only one is absent, so the partition resumes without a loss. Broker 2 catches up
 * and joins the ISR. In audit-0, broker 3 may have committed records alone. That partition is <i>held</i>: it has no
 * leader until broker 3 returns or an operator accepts the loss. The plan sets broker 3's checkpoint to 0, and its last
 * write removes the fence. The inventories stay in the store.
 * <li><b>Broker 3 returns, and amends the repair (R41).</b> It finds the checkpoint 0 and publishes its inventory
 * before it registers. {@code Amendment} decides audit-0 again, which resumes at offset 520 without a loss. The history
 * of orders-0 stays as it is. Only broker 3 had the records from 1,000 to 1,009, so they were never committed, and it
 * truncates them as any follower would (R2). If they might have been committed, it would declare a loss and
 * <i>quarantine</i> its log, which keeps it in a directory whose name ends with -stray. Its last write removes the
 * checkpoint 0.
 * </ol>
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.metadata.rebuild;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
