package io.tidemark.controller;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/** A request to change topic settings. An empty value restores the default; settings not listed are kept. */
public record AlterTopic(String topic, Map<String, String> changes) implements ControllerRequest {
    public static final String MIN_ISR = "min.isr";

    public static final String DURABILITY = "durability";

    public AlterTopic {
        changes = Collections.unmodifiableMap(new TreeMap<>(changes));
    }
}
