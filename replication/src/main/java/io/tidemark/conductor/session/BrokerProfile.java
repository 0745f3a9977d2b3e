package io.tidemark.conductor.session;

import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.metadata.Release;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.Endpoint;
import io.tidemark.wire.Schema;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The settings with which a broker registers.
 *
 * @param host the advertised host
 * @param rack may be empty
 * @param storageId identifies the data directory
 * @param sessionTtl the requested session timeout
 * @param outlivesSessions whether an incarnation keeps serving between session expiry and the next registration
 * @param retention the defaults for topics that set none
 */
public record BrokerProfile(
        int brokerId,
        String host,
        int port,
        int lanes,
        String rack,
        String storageId,
        Path dataDirectory,
        Duration sessionTtl,
        boolean outlivesSessions,
        @Nullable Endpoint kafka,
        long partitionMemoryBytes,
        FileNames fileNames,
        RetentionRules retention) {
    BrokerRegistration at(long incarnation, BrokerDirectory.Kept kept) {
        return new BrokerRegistration(
                brokerId,
                incarnation,
                kept.intactSince(),
                kept.storedSince(),
                host,
                port,
                lanes,
                rack,
                storageId,
                BrokerRegistration.Status.RUNNING,
                Schema.VERSION,
                kafka,
                kept.copiedAt(),
                partitionMemoryBytes,
                fileNames,
                true,
                Release.CURRENT,
                retention);
    }
}
