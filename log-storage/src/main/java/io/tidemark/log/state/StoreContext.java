package io.tidemark.log.state;

import io.tidemark.log.io.internal.DirectoryOwnership;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.DiskReserve;

/** The services that a store shares among its logs. */
public record StoreContext(
        StoreCallbacks owner,
        DeferredFileCleanup cleanup,
        DiskReserve reserve,
        StoreClock clock,
        DirectoryOwnership ownership,
        long checkpointIntervalMs,
        BuilderPool builders) {}
