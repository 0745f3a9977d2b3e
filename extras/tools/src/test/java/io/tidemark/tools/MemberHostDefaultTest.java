package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerStartException;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.testing.TestDeadline;
import io.tidemark.tools.system.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The address of a broker that runs a member of an embedded ZooKeeper. */
@ResourceLock("embedded ensemble")
@Tag("slow")
class MemberHostDefaultTest {
    private static final Duration TIMEOUT = TestDeadline.DEADLINE;

    @TempDir
    Path root = Path.of("");

    /** These brokers are rejected or not started, so nothing connects to the addresses. */
    private BrokerConfig.Builder besideOtherMachines() {
        return BrokerConfig.builder()
                .brokerId(2)
                .dataDirectory(root)
                .coordination("zk+embedded://203.0.113.1,203.0.113.2,203.0.113.3/t?plaintext=true");
    }

    @Test
    void shouldAdvertiseTheMembersHostForAWildcard() {
        assertEquals(
                "203.0.113.2", besideOtherMachines().host("0.0.0.0").build().advertisedHost());
    }

    @Test
    void shouldRejectLoopbackBesideOtherMachines() {
        for (var config : List.of(
                besideOtherMachines().host("127.0.0.1"), besideOtherMachines().advertisedHost("::1"))) {
            String message = assertThrows(BrokerStartException.class, () -> Broker.start(config.build()))
                    .getMessage();
            assertTrue(message.contains("set host=203.0.113.2 and advertised.host=203.0.113.2"), message);
        }
    }

    // Broker 1 has the defaults. Clients may know broker 2 as 127.0.0.1 and its fixed port. Broker 3 takes its own name
    // for another address, as behind NAT, and is the first leader.
    @Test
    void shouldUseTheMembersHostUnlessClientsMayDependOnLoopback() throws IOException {
        String uri = "zk+embedded://h1:%d,h2:%d,h3:%d/t?plaintext=true"
                .formatted(FreePorts.range(3), FreePorts.range(3), FreePorts.range(3));
        List<ChildProcess> hosts = new ArrayList<>();
        try {
            hosts.add(start(1, "127.0.0.1 h1 h2 h3", "--coordination=" + uri));
            hosts.add(start(2, "127.0.0.1 h1 h2 h3", "--coordination=" + uri, "--port=" + FreePorts.next()));
            hosts.add(start(3, "127.0.0.1 h1 h2\n127.0.0.9 h3", "--coordination=" + uri + "&bind=127.0.0.1"));

            assertEquals(
                    List.of("h1", "127.0.0.1", "h3"),
                    hosts.stream()
                            .map(host -> host.awaitLine("ready ", TIMEOUT).replaceAll(".* address=([^:]*):.*", "$1"))
                            .toList());
        } finally {
            hosts.forEach(ChildProcess::kill);
        }
        assertTrue(Files.readString(root.resolve("2.log")).contains("set host=h2 and advertised.host=h2"));
    }

    private ChildProcess start(int id, String names, String... options) throws IOException {
        List<String> command = Processes.java(
                        List.of(
                                "-Xmx128m",
                                "-XX:TieredStopAtLevel=1",
                                "-Djdk.net.hosts.file="
                                        + Files.writeString(
                                                root.resolve(id + ".hosts"), "127.0.0.1 localhost\n" + names)),
                        Tidemark.class.getName(),
                        "broker",
                        "--id=" + id,
                        "--data=" + root.resolve("data-" + id))
                .command();
        command.addAll(List.of(options));
        return ChildProcess.start(new ChildProcess.Program("broker " + id, command, root.resolve(id + ".log")));
    }
}
