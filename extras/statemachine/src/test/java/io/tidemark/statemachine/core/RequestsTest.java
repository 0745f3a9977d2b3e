package io.tidemark.statemachine.core;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.tidemark.statemachine.RequestId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the packed request ids with the rules of the stored format, which hosts of all releases must share. */
class RequestsTest {
    private static final long SEED = Long.getLong("tidemark.seed", 1);

    @ParameterizedTest
    @ValueSource(ints = {1, 13, 700})
    void shouldEvictTheOldestIdsAndResults(int capacity) throws IOException {
        System.out.println("RequestsTest: -Dtidemark.seed=" + SEED);
        final Random random = new Random(SEED);
        final Limits limits = new Limits(1, capacity, 30_000);
        final List<byte[]> results = new ArrayList<>();
        Requests requests = new Requests(limits);
        int firstResult = 0;
        long bytes = 0;
        for (int offset = 0; offset < 5000; offset++) {
            final int kind = random.nextInt(200);
            final byte[] result = kind < 20 ? null : new byte[random.nextInt(kind == 20 ? 40_000 : 40)];
            if (result != null) {
                random.nextBytes(result);
            }
            assertNull(requests.find(id(offset), offset));
            requests.add(id(offset), offset, offset, Outcome.applied(result));
            results.add(result);
            bytes += Outcome.applied(result).retainedBytes();
            while (firstResult <= offset - capacity || bytes > limits.resultBytes()) {
                bytes -= Outcome.applied(results.get(firstResult++)).retainedBytes();
            }
            if (kind == 21) {
                final ByteArrayOutputStream stored = new ByteArrayOutputStream();
                requests.write(new DataOutputStream(stored));
                requests = Requests.read(new DataInputStream(new ByteArrayInputStream(stored.toByteArray())), limits);
            }

            final int asked = Math.max(0, offset - random.nextInt(capacity + 2));
            final Outcome found = requests.find(id(asked), asked);
            assertEquals(asked < firstResult ? Outcome.Status.EXPIRED : Outcome.Status.APPLIED, found.status());
            assertArrayEquals(asked < firstResult ? null : results.get(asked), found.result());
            assertSame(
                    asked <= offset - capacity ? Outcome.EXPIRED : Outcome.OTHER_BYTES, requests.find(id(asked), -1));
        }
    }

    private static RequestId id(int offset) {
        return new RequestId(offset, new UUID(0, offset % 3));
    }
}
