package io.tidemark.tools.transaction;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.client.TransactionDescription;
import io.tidemark.log.TopicPartition;
import io.tidemark.text.LogText;
import java.io.IOException;
import java.util.Objects;

/** The printed forms of a transaction. */
final class TransactionReport {
    private TransactionReport() {}

    static String line(TransactionDescription transaction) {
        return "id=" + LogText.escape(transaction.transactionalId()) + " state=" + transaction.state()
                + " started=" + Objects.toString(transaction.startedAt(), "-")
                + " timeoutMs=" + transaction.timeout().toMillis() + " producerId=" + transaction.producerId()
                + " producerEpoch=" + transaction.producerEpoch() + " coordinator=" + transaction.coordinator();
    }

    static void writeFields(TransactionDescription transaction, JsonGenerator out) throws IOException {
        out.writeStringField("id", transaction.transactionalId());
        out.writeStringField("state", transaction.state());
        out.writeStringField("started", Objects.toString(transaction.startedAt(), null));
        out.writeNumberField("timeoutMs", transaction.timeout().toMillis());
        // As a number, it would be rounded by many parsers.
        out.writeStringField("producerId", Long.toString(transaction.producerId()));
        out.writeNumberField("producerEpoch", transaction.producerEpoch());
        out.writeNumberField("coordinator", transaction.coordinator());
    }

    static void writeWithPartitions(TransactionDescription transaction, JsonGenerator out) throws IOException {
        out.writeStartObject();
        writeFields(transaction, out);
        out.writeArrayFieldStart("partitions");
        for (TopicPartition partition : transaction.partitions()) {
            out.writeStartObject();
            out.writeStringField("topic", partition.topic());
            out.writeNumberField("partition", partition.partition());
            out.writeEndObject();
        }
        out.writeEndArray();
        out.writeEndObject();
    }
}
