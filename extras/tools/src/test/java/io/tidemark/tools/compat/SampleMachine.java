package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.coordination.Await;
import io.tidemark.statemachine.Codec;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.RequestId;
import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A state machine that lists its commands with their offsets and times. The host's thread writes the fields. */
final class SampleMachine implements StateMachine<String, String> {
    static final String NAME = "machine";

    /** Makes a snapshot span several chunks. */
    private static final int PADDING_BYTES = 1_100_000;

    private static final int COMMANDS_PER_ROUND = 5;

    private final List<String> commands = new ArrayList<>();
    private int restored;

    private SampleMachine() {}

    /** Submits three rounds of commands with a snapshot between them. Each round has one command with a request id. */
    static void write(Client client, Path directory) throws IOException {
        SampleMachine machine = new SampleMachine();
        List<String> requests = new ArrayList<>();
        try (Replicated<String, String> host = machine.start(client)) {
            for (int round = 0; round < 3; round++) {
                if (round > 0) {
                    Await.value(host.snapshot());
                }
                RequestId id = host.newRequestId();
                String command = "request-" + round;
                requests.add(id + "\t" + command + "\t" + Await.value(host.submit(id, command)));
                for (int i = 1; i < COMMANDS_PER_ROUND; i++) {
                    Await.value(host.submit("command-" + round + "-" + i));
                }
            }
            Files.write(directory.resolve("machine.txt"), machine.read(host));
        }
        Files.write(directory.resolve("requests.txt"), requests);
    }

    /** Checks that a new host restores the second snapshot, replays the rest, knows each request id and continues. */
    static void check(Client client, Path directory) throws IOException {
        List<String> expected = new ArrayList<>(Files.readAllLines(directory.resolve("machine.txt")));
        List<String> requests = Files.readAllLines(directory.resolve("requests.txt"));
        assertEquals(3, requests.size());
        SampleMachine machine = new SampleMachine();
        try (Replicated<String, String> host = machine.start(client)) {
            assertEquals(expected, machine.read(host));
            assertEquals(2 * COMMANDS_PER_ROUND, Await.value(host.read(() -> machine.restored)));
            for (String request : requests) {
                String[] parts = request.split("\t", -1);
                assertEquals(parts[2], Await.value(host.submit(RequestId.parse(parts[0]), parts[1])));
            }
            String result = Await.value(host.submit("new"));
            assertTrue(result.endsWith(" new"), result);
            expected.add(result);
            assertEquals(expected, machine.read(host));
        }
    }

    private Replicated<String, String> start(Client client) {
        return Replicated.builder(NAME, client).start(this, Codec.utf8(), Codec.utf8());
    }

    private List<String> read(Replicated<String, String> host) {
        return Await.value(host.read(() -> List.copyOf(commands)));
    }

    @Override
    public String apply(long offset, long timeMs, String command) {
        String line = offset + " " + timeMs + " " + command;
        commands.add(line);
        return line;
    }

    @Override
    public Snapshot snapshot() {
        String text = String.join("\n", commands);
        return out -> {
            out.write(new byte[PADDING_BYTES]);
            new DataOutputStream(out).writeUTF(text);
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        assertArrayEquals(new byte[PADDING_BYTES], in.readNBytes(PADDING_BYTES));
        commands.clear();
        commands.addAll(new DataInputStream(in).readUTF().lines().toList());
        restored = commands.size();
    }
}
