package io.tidemark.examples;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.broker.Broker;
import io.tidemark.statemachine.Codec;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;

/**
 * An inventory that never sells more than it has, on whichever host an order arrives. {@link InventoryHost} runs it in
 * a process, and {@link InventoryRun} drives three of those through faults.
 */
final class Inventory implements StateMachine<Inventory.Change, Inventory.Receipt> {
    private static final ObjectMapper JSON = new ObjectMapper();

    private Map<String, Integer> stock = new HashMap<>();

    /** A delivery if the quantity is positive, and a sale if it is negative. */
    record Change(String item, int quantity) {}

    /** Whether a change was made, and the stock after it. */
    record Receipt(boolean accepted, int left) {}

    @Override
    public Receipt apply(long offset, long timeMs, Change change) {
        int left = left(change.item()) + change.quantity();
        if (left < 0) {
            return new Receipt(false, left(change.item()));
        }
        stock.put(change.item(), left);
        return new Receipt(true, left);
    }

    /** Call it inside {@link Replicated#read}. */
    int left(String item) {
        return stock.getOrDefault(item, 0);
    }

    @Override
    public Snapshot snapshot() {
        Map<String, Integer> copy = Map.copyOf(stock);
        return out -> JSON.writeValue(out, copy);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        stock = JSON.readValue(in, new TypeReference<HashMap<String, Integer>>() {});
    }

    /** Snapshots are frequent, so that a restarted host restores one even in this short run. */
    static Replicated<Change, Receipt> replicate(StateMachine<Change, Receipt> inventory, Broker broker) {
        return Replicated.builder("inventory", broker)
                .snapshotEvery(50)
                .start(inventory, json(Change.class), json(Receipt.class));
    }

    private static <T> Codec<T> json(Class<T> type) {
        return Codec.of(JSON::writeValueAsBytes, bytes -> JSON.readValue(bytes, type));
    }
}
