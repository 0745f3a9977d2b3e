package io.tidemark.tools;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.NewTopic;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Finding the topics that are not fsynced, and changing all of them. */
@Tag("slow")
final class AlterAllTopicsTest {
    private Broker broker;

    @BeforeEach
    void start(@TempDir Path directory) {
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory)
                .coordination("local:")
                .port(0)
                .build());
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    @Test
    void shouldNameTheReplicatedTopicsUntilOneCommandHasChangedThem() {
        succeed("topic create safe");
        succeed("topic create safe.g.tidemark-retry");
        for (int number = 10; number <= 30; number++) {
            NewTopic.Builder topic = NewTopic.builder("t" + number).partitions(1);
            broker.client()
                    .admin()
                    .createTopic(
                            topic.durability(NewTopic.Durability.REPLICATED).build());
        }

        String report = succeed("cluster describe --check");
        assertTrue(report.contains("not fsynced: topics=t10,t11,"), report);
        assertTrue(report.contains(",t29 and 1 more;"), report);
        assertTrue(succeed("cluster describe --json").contains("\"t30\""));

        assertAltersAll("fsynced", "changed=21 unchanged=2 failed=0");
        await("all topics are fsynced", () -> !succeed("cluster describe").contains("not fsynced"));
        assertAltersAll("fsynced", "changed=0 unchanged=23 failed=0");
        assertAltersAll("replicated", "changed=22 unchanged=1 failed=0");
    }

    @Test
    void shouldRejectOtherChangesOfAllTopicsAndReportEachFailure() {
        succeed("topic create a --replication-factor 1");
        succeed("topic create b --replication-factor 1");
        for (String arguments : List.of(
                "--all",
                "--all --config retention.ms=1",
                "--all --durability fsynced --replication-factor 1",
                "a --all --durability fsynced",
                "--durability fsynced",
                "a --durability fsynced --config durability=replicated")) {
            assertEquals(2, run("topic alter " + arguments).exitCode(), arguments);
        }
        assertFalse(broker.client().admin().describeTopic("a").settings().containsKey("retention.ms"));

        CommandRun rejected = run("topic alter --all --config min.isr=2");
        assertEquals(1, rejected.exitCode());
        assertTrue(rejected.err().contains("cannot change topic=b: "), rejected::describe);
        assertTrue(rejected.out().contains("failed=2"), rejected::describe);
    }

    private void assertAltersAll(String durability, String summary) {
        String out = succeed("topic alter --all --durability " + durability);
        assertTrue(out.contains(summary), out);
    }

    private String succeed(String command) {
        CommandRun run = run(command);
        assertEquals(0, run.exitCode(), run::describe);
        return run.out();
    }

    private CommandRun run(String command) {
        return CommandRun.of((command + " --brokers " + broker.address()).split(" ", -1));
    }
}
