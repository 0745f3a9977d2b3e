package io.tidemark.log;

/** Receives progress from {@link LogStore#recoverAll}. Called on the executor's threads, one call at a time. */
public interface RecoveryListener {
    /**
     * Called after a log is recovered.
     *
     * @param partition the partition
     * @param report the recovery work done
     * @param logEndOffset end of the log
     * @param done number of logs done, this one included
     * @param total the number of logs to recover
     */
    void recovered(TopicPartition partition, RecoveryReport report, long logEndOffset, int done, int total);

    /**
     * Called when a log cannot be recovered. The log is left unchanged.
     *
     * @param partition the partition
     * @param failure the cause
     * @param done number of logs done, this one included
     * @param total the number of logs to recover
     */
    void failed(TopicPartition partition, StorageException failure, int done, int total);
}
