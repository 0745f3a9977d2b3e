package io.tidemark.spring;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.stereotype.Service;

/** The guide's example of a method for several types. */
@Service
class OrderEvents {
    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    @JsonSubTypes({
        @JsonSubTypes.Type(value = Placed.class, name = "placed"),
        @JsonSubTypes.Type(value = Cancelled.class, name = "cancelled")
    })
    sealed interface Event {}

    record Placed(String id, int cents) implements Event {}

    record Cancelled(String id) implements Event {}

    final Map<String, Integer> open = new ConcurrentHashMap<>();

    @TidemarkListener(topic = "orders", group = "billing")
    void on(Event event) {
        if (event instanceof Placed placed) {
            open.put(placed.id(), placed.cents());
        } else if (event instanceof Cancelled cancelled) {
            open.remove(cancelled.id());
        }
    }
}
