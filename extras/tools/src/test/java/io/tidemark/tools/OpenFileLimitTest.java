package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.testing.MemoryDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A broker has more partitions than its process may have open files. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
final class OpenFileLimitTest {
    private static final int PARTITIONS = 1200;

    @Test
    void shouldStoreTheFirstRecordOfEachPartition(@TempDir(factory = MemoryDisk.class) Path directory)
            throws Exception {
        int port = FreePorts.next();
        ProcessBuilder command = Processes.java(
                List.of("-Xmx256m", "-XX:TieredStopAtLevel=1"),
                Tidemark.class.getName(),
                "broker",
                "--id=1",
                "--port=" + port,
                "--coordination=local:",
                "--data=" + directory.resolve("data"),
                "--exit-with-parent");
        command.command().addAll(0, List.of("bash", "-c", "ulimit -n 1024; exec \"$0\" \"$@\""));
        Process broker = command.redirectError(ProcessBuilder.Redirect.INHERIT).start();
        try {
            assertTrue(broker.inputReader(UTF_8).readLine().startsWith("ready"));
            try (Client client = Client.connect("127.0.0.1:" + port);
                    Producer producer = client.producer(
                            ProducerConfig.builder().batchBytes(1024).build())) {
                client.admin().createTopic("orders", PARTITIONS, 1);

                IntStream.range(0, PARTITIONS)
                        .mapToObj(
                                partition -> producer.send(new ProducerRecord("orders", partition, null, new byte[1])))
                        .toList()
                        .forEach(Await::value);
            }
        } finally {
            broker.destroyForcibly().waitFor();
        }
    }
}
