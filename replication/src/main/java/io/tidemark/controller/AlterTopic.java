package io.tidemark.controller;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * A wish to change the configuration of a topic.
 *
 * @param topic the topic's name
 * @param changes texts by the names of settings; an empty text stands for the default; what is not named stays
 */
public record AlterTopic(String topic, Map<String, String> changes) implements ControllerRequest {
    /** Name of the wanted minimum of in-sync replicas. */
    public static final String MIN_ISR = "min.isr";

    /** Name of the durability: REPLICATED or FSYNCED. */
    public static final String DURABILITY = "durability";

    /**
     * Copies the map.
     *
     * @param topic the topic's name
     * @param changes texts by name
     */
    public AlterTopic {
        changes = Collections.unmodifiableMap(new TreeMap<>(changes));
    }
}
