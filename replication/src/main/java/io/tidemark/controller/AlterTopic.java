package io.tidemark.controller;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A request to change topic settings. An empty value restores the default; settings not listed are kept.
 *
 * @param inherited the changes whose values are the broker's defaults
 */
public record AlterTopic(String topic, Map<String, String> changes, List<String> inherited)
        implements ControllerRequest {
    public static final String MIN_ISR = "min.isr";

    public static final String DURABILITY = "durability";

    public AlterTopic {
        changes = Collections.unmodifiableMap(new TreeMap<>(changes));
        inherited = List.copyOf(inherited);
    }
}
