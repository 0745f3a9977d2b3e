package io.tidemark.kafka.call;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Runs an asynchronous step for each item of a request, a few at a time, and collects the results in order. */
public final class ItemSteps<T, R> {
    /** Keeps one request from filling the queues of a lane or the controller. */
    private static final int IN_FLIGHT_MAX = 8;

    private final List<T> items;
    private final BiConsumer<T, Consumer<R>> step;
    private final Consumer<List<R>> onDone;
    private final Map<Integer, R> results = new TreeMap<>();
    private int started;
    private boolean isAdvancing;

    private ItemSteps(List<T> items, BiConsumer<T, Consumer<R>> step, Consumer<List<R>> onDone) {
        this.items = items;
        this.step = step;
        this.onDone = onDone;
    }

    public static <T, R> void run(Collection<T> items, BiConsumer<T, Consumer<R>> step, Consumer<List<R>> onDone) {
        new ItemSteps<>(List.copyOf(items), step, onDone).advance();
    }

    private void advance() {
        // A step that completes at once must not recurse.
        if (isAdvancing) {
            return;
        }
        isAdvancing = true;
        while (started < items.size() && started - results.size() < IN_FLIGHT_MAX) {
            int index = started++;
            step.accept(items.get(index), result -> {
                results.put(index, result);
                advance();
            });
        }
        isAdvancing = false;
        if (results.size() == items.size()) {
            onDone.accept(List.copyOf(results.values()));
        }
    }
}
