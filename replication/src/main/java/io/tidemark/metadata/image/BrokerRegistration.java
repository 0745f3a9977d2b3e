package io.tidemark.metadata.image;

import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.partition.Durability;
import io.tidemark.wire.PartitionLanes;
import io.tidemark.wire.Schema;
import org.jspecify.annotations.Nullable;

/**
 * The registration of one incarnation of a broker.
 *
 * @param incarnation increases with every registration
 * @param intactSince the oldest incarnation since which no write, fsynced or not, can have been lost
 * @param storedSince the oldest incarnation since which no fsynced write can have been lost
 * @param host the advertised host
 * @param rack empty if unknown
 * @param storageId identifies the data directory
 * @param schemaVersion the wire schema version of the broker's release
 * @param kafka the address for Kafka clients, or null if the broker has none
 * @param copiedAt the first incarnation after the directory was last restored from a copy, which may lack the latest
 *     writes, fsynced or not; 0 if it never was
 * @param partitionMemoryBytes the heap that the broker has for partitions, or 0 if it states no limit
 * @param fileNames how the disk of the data directory treats names
 * @param knowsLostEntries true from release 0.5 on; a broker of 0.9 hides a marked log from a controller without it
 * @param release unchecked text that is only for display; empty for releases up to 0.5
 * @param retention the defaults for topics that set none; null for releases up to 0.6
 */
public record BrokerRegistration(
        int broker,
        long incarnation,
        long intactSince,
        long storedSince,
        String host,
        int port,
        int lanes,
        String rack,
        String storageId,
        Status status,
        int schemaVersion,
        @Nullable Endpoint kafka,
        long copiedAt,
        long partitionMemoryBytes,
        FileNames fileNames,
        boolean knowsLostEntries,
        String release,
        @Nullable RetentionRules retention) {
    /** The lifecycle state of a registered broker. */
    public enum Status {
        /** It may lead, follow and join an ISR. */
        RUNNING,
        /** It is shutting down: it must not be elected, join an ISR or be given new partitions. */
        LEAVING
    }

    public BrokerRegistration {
        if (broker < 0 || storedSince < 0 || storedSince > intactSince || intactSince > incarnation) {
            throw new IllegalArgumentException("invalid broker registration: broker=" + broker + ", incarnation="
                    + incarnation + ", intactSince=" + intactSince + ", storedSince=" + storedSince
                    + "; expected broker >= 0 and 0 <= storedSince <= intactSince <= incarnation");
        }
        if (port < 1 || port > 65_535) {
            throw new IllegalArgumentException(
                    "invalid broker registration: broker=" + broker + ", port=" + port + "; ports are 1 to 65535");
        }
        if (lanes < 1 || lanes > PartitionLanes.LANES_MAX) {
            throw new IllegalArgumentException("invalid broker registration: broker=" + broker + ", lanes=" + lanes
                    + "; a broker has 1 to " + PartitionLanes.LANES_MAX);
        }
    }

    /** Returns the oldest incarnation whose ISR or ELR entries are still valid under the given durability. */
    public long keptSince(Durability durability) {
        return durability == Durability.FSYNCED ? Math.max(storedSince, copiedAt) : intactSince;
    }

    /** Returns whether the broker's release is too old to run beside this one (R12b). */
    public boolean isOutdated() {
        return schemaVersion < Schema.OLDEST_VERSION;
    }

    public boolean isRunning() {
        return status == Status.RUNNING;
    }

    public BrokerRegistration leaving() {
        return new BrokerRegistration(
                broker,
                incarnation,
                intactSince,
                storedSince,
                host,
                port,
                lanes,
                rack,
                storageId,
                Status.LEAVING,
                schemaVersion,
                kafka,
                copiedAt,
                partitionMemoryBytes,
                fileNames,
                knowsLostEntries,
                release,
                retention);
    }

    /** Compares broker id, incarnation and address, ignoring the status. */
    public boolean isSameProcess(@Nullable BrokerRegistration other) {
        return other != null
                && broker == other.broker
                && incarnation == other.incarnation
                && host.equals(other.host)
                && port == other.port;
    }
}
