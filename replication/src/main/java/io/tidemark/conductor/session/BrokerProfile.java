package io.tidemark.conductor.session;

import io.tidemark.controller.BrokerRegistration;
import java.nio.file.Path;
import java.time.Duration;

/**
 * What this broker says of itself when it registers. Immutable.
 *
 * @param brokerId its id
 * @param host the address that it advertises
 * @param port the port that its first lane is bound to
 * @param lanes among how many lanes its partitions are spread
 * @param rack its failure zone, may be empty
 * @param storageId names its data folder
 * @param dataDirectory the folder, for messages
 * @param sessionTtl the wished time to live of its sessions
 * @param outlivesSessions whether a life goes on when its session ran out, until the next one can begin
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
        boolean outlivesSessions) {
    /**
     * The registration of one life.
     *
     * @param incarnation number of the life
     * @param kept since when the folder has kept what was written
     * @return what is written
     */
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
                BrokerRegistration.Status.RUNNING);
    }
}
