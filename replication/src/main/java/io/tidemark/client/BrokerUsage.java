package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/**
 * What a broker stores. A figure is null if it is {@linkplain Admin#topicUsage unknown}.
 *
 * @param id the broker id
 * @param isLive false for a broker that is down and still has replicas
 * @param replicas the number of its replicas in the topics that the caller may see
 * @param logBytes the size of all its logs, without their indexes
 * @param usedBytes the used space on the file system of its data directory, which other programs may share
 * @param freeBytes the space that the broker can still use there
 * @param capacityBytes the size of that file system, including any space that is reserved for root
 * @param kafkaAddress the address for Kafka's clients, or empty if it has no Kafka port
 */
public record BrokerUsage(
        int id,
        boolean isLive,
        int replicas,
        @Nullable Long logBytes,
        @Nullable Long usedBytes,
        @Nullable Long freeBytes,
        @Nullable Long capacityBytes,
        @Nullable String kafkaAddress) {}
