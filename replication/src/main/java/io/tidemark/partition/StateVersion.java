package io.tidemark.partition;

/** The coordination store's version of a {@link PartitionState}. Opaque; passed to the next conditional write. */
public record StateVersion(long createRevision, long modRevision, long casToken) {}
