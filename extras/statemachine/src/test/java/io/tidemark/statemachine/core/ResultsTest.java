package io.tidemark.statemachine.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ResultsTest {
    private static final long SEED = Long.getLong("tidemark.seed", 1);
    private static final byte[] COMMAND = {};
    private static final byte[] REQUEST = {};

    /** Reads a shared log at its own pace. From an offset on, its results depend on its logic. */
    private static final class Host {
        final long id;
        final int logic;
        final int differsFrom;
        Results results;
        int next;

        Host(long id, int logic, int differsFrom) {
            this.id = id;
            this.logic = logic;
            this.differsFrom = differsFrom;
            results = new Results(id);
        }

        @SuppressWarnings("ArrayEquals")
        void apply(byte[] record) {
            if (record == COMMAND) {
                results.add(next, new byte[] {(byte) (next < differsFrom ? 0 : logic)}, next % 4 == id - 1);
            } else if (record == REQUEST) {
                results.onSnapshotRequest(next);
            } else {
                results.onRecord(next, Records.fields(record).position(record.length - Records.RESULTS_BYTES));
            }
            next++;
        }

        void restart() throws IOException {
            final ByteArrayOutputStream stored = new ByteArrayOutputStream();
            results.write(new DataOutputStream(stored), next);
            results = new Results(id);
            results.read(new DataInputStream(new ByteArrayInputStream(stored.toByteArray())), next);
        }
    }

    @Test
    void shouldLeaveExactlyOneLogicWhateverTheOrderOfRecords() throws IOException {
        System.out.println("ResultsTest: -Dtidemark.seed=" + SEED);
        final Random random = new Random(SEED);
        for (int run = 0; run < 200; run++) {
            final int differsFrom = random.nextInt(60);
            final List<Host> hosts = IntStream.range(0, 4)
                    .mapToObj(i -> new Host(i + 1, i % 2, differsFrom))
                    .toList();
            final List<byte[]> log = new ArrayList<>();
            final List<byte[]> inFlight = new ArrayList<>();
            for (int step = 0; step < 3000; step++) {
                final Host host = hosts.get(random.nextInt(4));
                final int choice = random.nextInt(100);
                if (choice < 10 && step < 1000) {
                    log.add(choice == 0 ? REQUEST : COMMAND);
                } else if (choice < 30 && !inFlight.isEmpty()) {
                    log.add(inFlight.remove(random.nextInt(inFlight.size())));
                } else if (choice == 30) {
                    host.restart();
                } else if (host.next < log.size()) {
                    host.apply(log.get(host.next));
                } else {
                    Optional.ofNullable(host.results.poll(step * 20_000_000L, choice < 35))
                            .ifPresent(inFlight::add);
                }
            }
            final List<Boolean> diverged = hosts.stream()
                    .map(host -> host.results.divergedBelow() >= 0)
                    .toList();
            final boolean first = diverged.get(0);
            assertEquals(List.of(first, !first, first, !first), diverged, "run " + run);
        }
    }

    @Test
    void shouldAcceptAnotherOrderOfBytesButNotOfResults() {
        assertFalse(differs(List.of("[a,b]", "x"), List.of("[b,a]", "x")));
        assertTrue(differs(List.of("a", "b"), List.of("b", "a")));
        assertTrue(differs(List.of(""), List.of("\0")));
    }

    private static boolean differs(List<String> recorded, List<String> own) {
        final Results first = new Results(1);
        final Results second = new Results(2);
        for (int i = 0; i < own.size(); i++) {
            first.add(i, recorded.get(i).getBytes(UTF_8), true);
            second.add(i, own.get(i).getBytes(UTF_8), false);
        }
        final byte[] record = first.poll(0, false);
        second.onRecord(own.size(), Records.fields(record).position(record.length - Records.RESULTS_BYTES));
        return second.divergedBelow() >= 0;
    }
}
