package io.tidemark.client;

/**
 * A live broker.
 *
 * @param id the broker id
 * @param incarnation distinguishes this registration from the broker's earlier ones
 * @param host the advertised host
 * @param port the advertised port
 * @param rack the rack, or empty
 * @param leaving whether it is shutting down, and so receives no new leaderships or replicas
 * @param lanes the number of lanes; each is a thread with its own partitions and connections
 */
public record BrokerDescription(
        int id, long incarnation, String host, int port, String rack, boolean leaving, int lanes) {}
