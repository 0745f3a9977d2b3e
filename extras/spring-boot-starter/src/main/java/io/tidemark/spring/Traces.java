package io.tidemark.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.log.RecordHeaders;
import java.util.List;
import java.util.function.Supplier;

/**
 * The observations of sends and handlers. Micrometer Tracing turns them into spans, and carries their context in the
 * record's headers. Thread-safe.
 */
record Traces(Supplier<ObservationRegistry> registry) {
    /** Returns the observation of a send, whose start adds its headers to the list. */
    Observation ofSend(String topic, List<RecordHeader> headers) {
        SenderContext<List<RecordHeader>> context = new SenderContext<>(
                (carrier, key, value) -> headers.add(new RecordHeader(key, value.getBytes(UTF_8))), Kind.PRODUCER);
        context.setCarrier(headers);
        return create("send", topic, context);
    }

    /** A record that already has a trace gets none of the headers, because they belong together. */
    static ProducerRecord withTrace(ProducerRecord record, List<RecordHeader> trace) {
        RecordHeaders own = record.headers();
        return trace.isEmpty() || (own != null && own.contains("traceparent")) ? record : record.withHeaders(trace);
    }

    /** Returns the observation of one attempt, which continues the trace of the record's sender. */
    Observation ofHandler(String group, ConsumedRecord record) {
        ReceiverContext<ConsumedRecord> context = new ReceiverContext<>(
                (carrier, key) -> {
                    byte[] value = record.header(key);
                    return value == null ? null : new String(value, UTF_8);
                },
                Kind.CONSUMER);
        context.setCarrier(record);
        return create("process", record.topic(), context)
                .lowCardinalityKeyValue("messaging.consumer.group.name", group)
                .highCardinalityKeyValue("messaging.destination.partition.id", Integer.toString(record.partition()))
                .highCardinalityKeyValue("messaging.tidemark.offset", Long.toString(record.offset()));
    }

    private Observation create(String operation, String topic, Observation.Context context) {
        return Observation.createNotStarted("tidemark." + operation, () -> context, registry.get())
                .contextualName(operation + " " + topic)
                .lowCardinalityKeyValue("messaging.system", "tidemark")
                .lowCardinalityKeyValue("messaging.destination.name", topic);
    }
}
