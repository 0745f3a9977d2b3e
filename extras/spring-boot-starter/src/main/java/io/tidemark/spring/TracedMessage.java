package io.tidemark.spring;

import io.micrometer.observation.Observation;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Message;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A message whose sends continue the trace of its attempt, on any thread. */
record TracedMessage<T>(Message<T> message, Traces traces, Observation parent) implements Message<T> {
    @Override
    public @Nullable T value() {
        return message.value();
    }

    @Override
    public ConsumedRecord record() {
        return message.record();
    }

    @Override
    public int attempt() {
        return message.attempt();
    }

    @Override
    public boolean isTransactional() {
        return message.isTransactional();
    }

    @Override
    public String group() {
        return message.group();
    }

    @Override
    public String toString() {
        return message.toString();
    }

    @Override
    public void send(ProducerRecord record) {
        List<RecordHeader> headers = new ArrayList<>();
        traces.ofSend(record.topic(), headers)
                .parentObservation(parent)
                .observe(() -> message.send(Traces.withTrace(record, headers)));
    }
}
