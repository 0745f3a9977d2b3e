package io.tidemark.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.ResendOptions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keys, values and header keys that are not UTF-8 are never altered. */
@Tag("slow")
class BinaryTextTest extends ListenerCase {
    private static final byte[] BINARY = {0, (byte) 0x80};

    private void sendBinary(byte[] value) {
        producer.send(new ProducerRecord("in", 0, BINARY, value).withHeaders(List.of(new RecordHeader(BINARY, BINARY))))
                .join();
    }

    private static void assertIntact(ConsumedRecord record) {
        assertArrayEquals(BINARY, record.key());
        assertArrayEquals(BINARY, record.headers().get(0).keyBytes());
        assertArrayEquals(BINARY, record.headers().get(0).value());
    }

    @Test
    void shouldFailOnlyWhatIsReadAsTextAndKeepItsBytes() {
        sendBinary("asks".getBytes(UTF_8));
        sendBinary(BINARY);
        sendBinary("forwards".getBytes(UTF_8));
        listen().deadLetters("dead").start(message -> {
            if ("asks".equals(message.value())) {
                message.send(OUT, message.key(), message.value());
            }
            message.forward(OUT, message + " " + message.record().headers());
        });
        awaitCommitted(0, 3);

        List<ConsumedRecord> out = read("out");
        assertEquals(1, out.size());
        assertArrayEquals(BINARY, out.get(0).key());
        assertTrue(values(out).get(0).endsWith("[RecordHeader[0x0080]]"), values(out)::toString);
        List<ConsumedRecord> dead = read("dead");
        dead.forEach(BinaryTextTest::assertIntact);
        assertTrue(DeadLetter.of(dead.get(0)).orElseThrow().error().contains("the key is not UTF-8 text"));
        assertTrue(DeadLetter.of(dead.get(1)).orElseThrow().error().contains("the value is not UTF-8 text"));
        assertArrayEquals(BINARY, dead.get(1).value());
        assertThrows(IllegalStateException.class, dead.get(0).headers().get(0)::key);
    }

    @Test
    void shouldKeepTheBytesThroughOrderingDelaysAndAResend() {
        sendBinary("bad".getBytes(UTF_8));
        var listener = listen().orderedByKey()
                .attempts(1, Duration.ZERO)
                .retryAfter(Duration.ofMillis(1))
                .deadLetters("dead")
                .start(this::handle);
        Cluster.await("a dead letter", () -> listener.status().deadLetters() == 1);
        listener.close();

        assertEquals(1, client.resendDeadLetters("dead", ResendOptions.ALL));

        assertIntact(read("in").get(1));
    }
}
