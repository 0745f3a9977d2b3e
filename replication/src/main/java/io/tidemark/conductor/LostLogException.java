package io.tidemark.conductor;

import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;

/** A log was not opened, because it may have lost records on which the cluster still relies. */
final class LostLogException extends StorageException {
    private static final long serialVersionUID = 1L;

    LostLogException(TopicPartition log) {
        super("the log may have lost records: log=" + log + "; it is opened once the partition state says so");
    }
}
