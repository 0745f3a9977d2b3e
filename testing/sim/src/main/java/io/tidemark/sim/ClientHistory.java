package io.tidemark.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Applies the simulator's history checks to real clients: idempotent producers with acks ALL, one consumer per
 * partition during the run, and a second read of everything at the end. Thread-safe.
 */
public final class ClientHistory {
    private static final int VALUE_BYTES = 64;
    private static final int EXAMPLES_PER_ANOMALY = 3;

    private final History history = new History(SimClient.TOPIC);
    private final Map<Integer, NavigableMap<Long, Long>> firstReads = new TreeMap<>();
    private final Map<Anomaly, Integer> counts = new EnumMap<>(Anomaly.class);
    private final List<String> examples = new ArrayList<>();

    /** The number of each anomaly that occurred, and descriptions of the first few. */
    public record Findings(Map<Anomaly, Integer> counts, List<String> examples) {}

    /** Returns the value to send for a record id. */
    public static byte[] value(long id) {
        return History.value(id, VALUE_BYTES);
    }

    /** Registers a record before it is sent, and returns its id. */
    public synchronized long onSend(int producer, int partition) {
        return history.send(producer, partition, true, true).id;
    }

    /** Records an acknowledgement. The offset is negative if it is unknown. */
    public synchronized void onAcknowledged(long id, long offset) {
        checked(() -> history.end(history.record(id), History.Outcome.OK, offset));
    }

    public synchronized void onFailed(long id, boolean isOutcomeUnknown) {
        History.Outcome outcome = isOutcomeUnknown ? History.Outcome.UNKNOWN : History.Outcome.REJECTED;
        checked(() -> history.end(history.record(id), outcome, -1));
    }

    public synchronized void onRead(int partition, long offset, byte @Nullable [] value) {
        if (value == null || value.length != VALUE_BYTES || !Arrays.equals(value, value(History.idOf(value)))) {
            reportRead("corrupt value", partition, offset);
            return;
        }
        NavigableMap<Long, Long> earlier = history.reads().get(partition);
        if (earlier != null && offset <= earlier.lastKey()) {
            reportRead("the consumer went backwards", partition, offset);
        }
        checked(() -> history.onRead(partition, offset, History.idOf(value)));
    }

    /** Starts the second read. Only records that it returns count as stored. */
    public synchronized void beginReadBack() {
        firstReads.putAll(history.reads());
        history.reads().clear();
    }

    /** Runs the checks. Call once, after the second read. */
    public synchronized Findings finish() {
        history.checkReads(this::report);
        history.checkAllRead(this::report);
        firstReads.forEach((partition, first) -> {
            NavigableMap<Long, Long> second = history.reads().getOrDefault(partition, new TreeMap<>());
            for (long offset = 0; offset <= first.lastKey(); offset++) {
                if (!Objects.equals(first.get(offset), second.get(offset))) {
                    reportRead("read as " + first.get(offset) + ", then as " + second.get(offset), partition, offset);
                }
            }
        });
        return new Findings(Map.copyOf(counts), List.copyOf(examples));
    }

    public synchronized int sent() {
        return history.size();
    }

    public synchronized int acknowledged() {
        return history.acks();
    }

    public synchronized int pending() {
        return history.pending();
    }

    private void checked(Runnable step) {
        try {
            step.run();
        } catch (SimViolation e) {
            report(Anomaly.INCONSISTENT, String.valueOf(e.getMessage()));
        }
    }

    private void reportRead(String problem, int partition, long offset) {
        report(Anomaly.INCONSISTENT, problem + ": partition=" + partition + ", offset=" + offset);
    }

    private void report(Anomaly anomaly, String text) {
        if (counts.merge(anomaly, 1, Integer::sum) <= EXAMPLES_PER_ANOMALY) {
            examples.add(text);
        }
    }
}
