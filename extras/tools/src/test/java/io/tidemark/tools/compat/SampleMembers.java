package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * {@code members.zip}: Three members of an embedded ZooKeeper, without brokers. Member 1 was continued as a new
 * ensemble, and then members 4 and 9 were added. So the ensemble's id and its server ids follow from neither the URI
 * nor ZooKeeper's data.
 */
final class SampleMembers implements AutoCloseable {
    static final List<Integer> IDS = List.of(1, 4, 9);
    static final Key KEY = Key.of("/sample");
    static final String VALUE = "written before the members changed";

    private final Path directory;
    private final List<String> addresses;
    private final List<CoordinationServer> running = new ArrayList<>();

    /** Gives every member a new address, because a member at its stored address would look for the others at theirs. */
    SampleMembers(Path directory) {
        this.directory = directory;
        String stored = String.join("\n", identityFile(member(1)));
        addresses = Stream.generate(() -> "127.0.0.1:" + FreePorts.range(3))
                .filter(address -> !stored.contains(address))
                .limit(IDS.size())
                .toList();
    }

    static void write(Path directory) {
        try (SampleMembers members = new SampleMembers(directory)) {
            Await.done(members.start(1, members.member(1), 1).joined());
            members.create(KEY, 1);
            Await.until(
                    () -> "an ensemble id",
                    () -> identity(members.member(1)).stream().anyMatch(line -> line.matches("ensemble=.+")));
            members.running.remove(0).close();
            Coordinations.forceNewEnsemble(members.uri(1), config(1, members.member(1)));
            Await.done(members.start(1, members.member(1), 1).joined());
            for (int i = 1; i < IDS.size(); i++) {
                CoordinationServer added = members.start(IDS.get(i), members.member(IDS.get(i)), IDS.size());
                assertTrue(Coordinations.members(members.uri(1), CoordinationConfig.defaults())
                        .add(IDS.get(i), members.addresses.get(i)));
                Await.done(added.joined());
            }
        }
    }

    /** Starts all members, and waits for their quorum. */
    void start() {
        IDS.forEach(id -> start(id, member(id), IDS.size()));
        running.forEach(member -> Await.done(member.joined()));
    }

    /** Starts one member with a URI that lists the first members. */
    CoordinationServer start(int id, Path files, int listed) {
        CoordinationServer member =
                Coordinations.serve(uri(listed), config(id, files)).orElseThrow();
        running.add(member);
        return member;
    }

    private static CoordinationServer.Config config(int id, Path directory) {
        return new CoordinationServer.Config(
                id,
                directory,
                CoordinationSecurity.none(),
                Duration.ofSeconds(20),
                "sample-member-" + id,
                failure -> {},
                () -> Optional.of("sample-cluster"));
    }

    /** Returns a URI that lists the first members. */
    String uri(int listed) {
        return "zk+embedded://" + String.join(",", addresses.subList(0, listed)) + "/tidemark?ids="
                + IDS.stream().limit(listed).map(String::valueOf).collect(Collectors.joining(","));
    }

    List<String> addresses() {
        return addresses;
    }

    Path member(int id) {
        return directory.resolve("member-" + id);
    }

    void create(Key key, int listed) {
        try (Coordination client = Coordinations.open(uri(listed), CoordinationConfig.defaults())) {
            Txn create = Txn.builder()
                    .create(key, VALUE.getBytes(StandardCharsets.UTF_8))
                    .build();
            assertInstanceOf(TxnResult.Committed.class, Await.value(client.commit(create)));
        }
    }

    /** Returns the lines of a member's identity that a restart must keep, without the addresses. */
    static List<String> identity(Path member) {
        return identityFile(member).stream()
                .filter(line -> line.matches("(member|members|ensemble|replaced|cluster)=.*"))
                .map(line -> line.replaceAll("=127\\.0\\.0\\.1:\\d+", ""))
                .sorted()
                .toList();
    }

    static List<String> identityFile(Path member) {
        Path file = member.resolve("zookeeper/version-2/member.properties");
        try {
            return Files.exists(file) ? Files.readAllLines(file) : List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        SampleEnsemble.inParallel(running.stream().map(member -> member::close));
    }
}
