package io.tidemark.log.replica;

/**
 * Two counters of a broker that the coordination store has confirmed. A store with lower ones has been rolled back.
 *
 * @param incarnation under which the broker was registered
 * @param sequence incremented after each registration, and after changes to the metadata of the broker's replicas
 */
public record MetadataCheckpoint(long incarnation, long sequence) {
    /** The checkpoint of a data directory that has none. */
    public static final MetadataCheckpoint NONE = new MetadataCheckpoint(0, 0);
}
