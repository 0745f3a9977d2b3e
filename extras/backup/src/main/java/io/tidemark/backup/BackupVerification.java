package io.tidemark.backup;

import java.util.List;

/**
 * The result of downloading and checking the whole backup of one cluster.
 *
 * @param clusterId the cluster that was backed up
 * @param verifiedBytes how much was found intact
 * @param problems the objects that are missing or corrupt, at most 100; empty if every restore point is intact
 * @param isLastPointIntact whether the last restore point can be restored without a loss
 * @param lost the records that the last readable point lacks because of the problems; at most 1,000 ranges
 */
public record BackupVerification(
        String clusterId, long verifiedBytes, List<String> problems, boolean isLastPointIntact, List<Gap> lost) {}
