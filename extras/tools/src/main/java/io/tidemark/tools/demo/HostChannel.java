package io.tidemark.tools.demo;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tidemark.tools.system.SharedFiles;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A memory-mapped file between the demo and one host: a few control fields, then a ring of the host's sends and their
 * outcomes. Nothing is buffered inside the host, so the demo sees every acknowledgement reported before a SIGKILL.
 * Any thread of the host may report; one thread of the demo drains.
 */
final class HostChannel {
    private static final VarHandle LONGS = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

    // Offsets of the control fields. The last two count all bytes that were written to the ring and read from it.
    private static final int FIRST_NUMBER = 0;
    private static final int LIMIT = 8;
    private static final int LOCAL_RECORDS = 16;
    private static final int LATENCY_P50 = 24;
    private static final int LATENCY_P99 = 32;
    private static final int LATENCY_STATE = 40;
    private static final int WRITTEN = 48;
    private static final int READ = 56;
    private static final int CONTROL_BYTES = 128;

    private static final int LATENCY_REQUESTED = 1;
    private static final int LATENCY_MEASURED = 2;

    // Event types. An event holds its type and the record's number, then its partition, offset or error message.
    private static final int SENT = 1;
    private static final int ACKNOWLEDGED = 2;
    private static final int FAILED = 3;
    private static final int MESSAGE_CHARS_MAX = 400;

    /** Holds the backlog and a failure event for each of {@link Sender#WINDOW} records in flight. */
    private static final int RING_BYTES = 4 << 20;

    private static final int BACKLOG_BYTES_MAX = 256 << 10;

    private final ByteBuffer memory;
    private final ByteBuffer event = ByteBuffer.allocate(3 * Integer.BYTES + MESSAGE_CHARS_MAX);

    /** Receives a host's events in the order of reporting. */
    interface Listener {
        void onSent(int number, int partition);

        void onAcknowledged(int number, long offset);

        void onFailed(int number, String message);
    }

    private HostChannel(Path file) {
        memory = SharedFiles.map(file);
    }

    static HostChannel create(Path runDirectory, int broker) {
        SharedFiles.create(file(runDirectory, broker), new byte[CONTROL_BYTES + RING_BYTES]);
        return open(runDirectory, broker);
    }

    static HostChannel open(Path runDirectory, int broker) {
        return new HostChannel(file(runDirectory, broker));
    }

    private static Path file(Path runDirectory, int broker) {
        return runDirectory.resolve("hosts").resolve("channel-" + broker);
    }

    /** Clears the channel, including a partly written event. The host must not be running. */
    void reset(int firstNumber) {
        memory.put(0, new byte[CONTROL_BYTES]);
        set(FIRST_NUMBER, firstNumber);
    }

    int firstNumber() {
        return (int) get(FIRST_NUMBER);
    }

    /** Lets the host send its records with numbers below {@code limit}. */
    void allow(int limit) {
        set(LIMIT, limit);
    }

    /** Returns whether a record is allowed and the ring has room for its events, so that callbacks never wait. */
    boolean maySend(int number) {
        return number < get(LIMIT) && get(WRITTEN) - get(READ) < BACKLOG_BYTES_MAX;
    }

    synchronized void reportSent(int number, int partition) {
        begin(SENT, number).putInt(partition);
        publish(number);
    }

    synchronized void reportAcknowledged(int number, long offset) {
        begin(ACKNOWLEDGED, number).putLong(offset);
        publish(number);
    }

    synchronized void reportFailed(int number, String message) {
        byte[] text = message.getBytes(US_ASCII);
        int length = Math.min(text.length, MESSAGE_CHARS_MAX);
        begin(FAILED, number).putInt(length).put(text, 0, length);
        publish(number);
    }

    private ByteBuffer begin(int type, int number) {
        return event.clear().putInt(type).putInt(number);
    }

    private void publish(int number) {
        long written = get(WRITTEN);
        if (written + event.position() - get(READ) > RING_BYTES) {
            throw new IllegalStateException("the channel to the demo is full: record=" + number);
        }
        for (int i = 0; i < event.position(); i++) {
            memory.put(indexOf(written + i), event.get(i));
        }
        set(WRITTEN, written + event.position());
    }

    /** Delivers every event that was reported before this call. */
    void drain(Listener listener) {
        long read = get(READ);
        ByteBuffer events = ByteBuffer.allocate((int) (get(WRITTEN) - read));
        for (int i = 0; i < events.capacity(); i++) {
            events.put(i, memory.get(indexOf(read + i)));
        }
        set(READ, read + events.capacity());
        while (events.hasRemaining()) {
            int type = events.getInt();
            int number = events.getInt();
            switch (type) {
                case SENT -> listener.onSent(number, events.getInt());
                case ACKNOWLEDGED -> listener.onAcknowledged(number, events.getLong());
                case FAILED -> {
                    byte[] text = new byte[events.getInt()];
                    events.get(text);
                    listener.onFailed(number, new String(text, US_ASCII));
                }
                default -> throw new IllegalStateException("unknown event from a host: type=" + type);
            }
        }
    }

    private static int indexOf(long position) {
        return CONTROL_BYTES + (int) (position % RING_BYTES);
    }

    private long get(int field) {
        return (long) LONGS.getVolatile(memory, field);
    }

    private void set(int field, long value) {
        LONGS.setVolatile(memory, field, value);
    }

    void reportLocalRecords(long count) {
        set(LOCAL_RECORDS, count);
    }

    long localRecords() {
        return get(LOCAL_RECORDS);
    }

    void requestLatency() {
        set(LATENCY_STATE, LATENCY_REQUESTED);
    }

    boolean isLatencyRequested() {
        return get(LATENCY_STATE) == LATENCY_REQUESTED;
    }

    void reportLatency(CommitLatency latency) {
        set(LATENCY_P50, latency.p50Micros());
        set(LATENCY_P99, latency.p99Micros());
        set(LATENCY_STATE, LATENCY_MEASURED);
    }

    Optional<CommitLatency> latency() {
        return get(LATENCY_STATE) == LATENCY_MEASURED
                ? Optional.of(new CommitLatency(get(LATENCY_P50), get(LATENCY_P99)))
                : Optional.empty();
    }
}
