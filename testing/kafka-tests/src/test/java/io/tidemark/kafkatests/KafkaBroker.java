package io.tidemark.kafkatests;

import io.tidemark.coordination.fixture.Ports;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.tools.system.ChildProcess;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/** An Apache Kafka broker that is its own KRaft controller, in a child JVM on loopback. */
record KafkaBroker(String address, ChildProcess.Command command) {
    static final List<String> JVM_OPTIONS =
            List.of("-Xms256m", "-Xmx512m", "-XX:MetaspaceSize=128m", "-XX:+UseSerialGC", "-XX:-UsePerfData");

    /** Writes the configuration file. The caller starts the command. */
    static KafkaBroker configure(Path directory, Properties settings) throws IOException {
        List<String> addresses = IntStream.generate(Ports::findFree)
                .limit(2)
                .mapToObj(port -> "127.0.0.1:" + port)
                .toList();
        Path file = directory.resolve("server.properties");
        try (Writer writer = Files.newBufferedWriter(file)) {
            writer.write("""
                    node.id=1
                    process.roles=broker,controller
                    listeners=PLAINTEXT://%1$s,CONTROLLER://%2$s
                    controller.listener.names=CONTROLLER
                    controller.quorum.voters=1@%2$s
                    log.dirs=%3$s
                    offsets.topic.num.partitions=1
                    offsets.topic.replication.factor=1
                    transaction.state.log.num.partitions=1
                    transaction.state.log.replication.factor=1
                    transaction.state.log.min.isr=1
                    group.initial.rebalance.delay.ms=0
                    log.cleaner.backoff.ms=100
                    log.cleaner.dedupe.buffer.size=2097152
                    """.formatted(addresses.get(0), addresses.get(1), directory.resolve("kafka")));
            settings.store(writer, null);
        }
        return new KafkaBroker(
                addresses.get(0),
                new ChildProcess.Command(
                        "Kafka",
                        KafkaBroker.class,
                        JVM_OPTIONS,
                        List.of(file.toString()),
                        directory.resolve("kafka.log")));
    }

    /** Takes the configuration file. Formats the storage and runs the broker, until the test ends. */
    public static void main(String[] arguments) {
        Processes.watchParent(System.in, () -> Runtime.getRuntime().halt(0));
        String[] format = {"format", "--config", arguments[0], "--cluster-id=" + Uuid.randomUuid()};
        kafka.tools.StorageTool.execute(format, System.out);
        kafka.Kafka.main(arguments);
    }
}
