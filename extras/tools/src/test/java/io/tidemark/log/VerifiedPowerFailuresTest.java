package io.tidemark.log;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the log's tests of power failures again, in this module, where {@code ImageVerifier} checks each image. */
@Tag("long")
class VerifiedPowerFailuresTest {
    @Nested
    class ArchiveAdminCrash extends ArchiveAdminCrashTest {}

    @Nested
    class ArchiveCrash extends ArchiveCrashTest {}

    @Nested
    class BackgroundFlush extends BackgroundFlushTest {}

    @Nested
    class BackupFaults extends BackupFaultsTest {
        /** Left out, because it counts warnings, which go to another logger in this module. */
        @Override
        void shouldFsyncOnlyAnUnflushedLogAndCopyItEvenIfThatFails() {}
    }

    @Nested
    class CompactionCrash extends CompactionCrashTest {}

    @Nested
    class Compaction extends CompactionTest {}

    @Nested
    class Crash extends CrashTest {}

    @Nested
    class Durability extends DurabilityTest {}

    @Nested
    class EpochFile extends EpochFileTest {}

    @Nested
    class Fault extends FaultTest {}

    @Nested
    class FlushInFlight extends FlushInFlightTest {}

    @Nested
    class FormatLog extends FormatLogTest {}

    @Nested
    class FsyncedAppend extends FsyncedAppendTest {}

    @Nested
    class FullDisk extends FullDiskTest {}

    @Nested
    class GroupCommit extends GroupCommitTest {}

    @Nested
    class KilledReplicas extends KilledReplicasTest {}

    @Nested
    class LogAgainstModel extends LogAgainstModelTest {}

    @Nested
    class LogDeletion extends LogDeletionTest {}

    @Nested
    class LogFeature extends LogFeatureTest {
        /** Left out, because it counts warnings, which go to another logger in this module. */
        @Override
        void shouldListTheTransactionsOfAnEarlierReleaseAndOpenIfThatFails() {}
    }

    @Nested
    class LogPositions extends LogPositionsTest {}

    @Nested
    class LogRetention extends LogRetentionTest {}

    @Nested
    class OpenAndClose extends OpenAndCloseTest {}

    @Nested
    class SegmentGrowth extends SegmentGrowthTest {}

    @Nested
    class StoreGrowth extends StoreGrowthTest {}
}
