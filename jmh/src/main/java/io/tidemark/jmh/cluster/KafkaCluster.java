package io.tidemark.jmh.cluster;

import java.io.IOException;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Three Kafka broker JVMs. The first is also the only KRaft controller, as Tidemark gets one ZooKeeper server. */
final class KafkaCluster implements RunningCluster {
    private final String bootstrap;
    private final Admin admin;
    private int topics;

    KafkaCluster(Path directory) throws IOException {
        int[] ports = Startup.freePorts(Startup.NODES + 1);
        String clusterId = Uuid.randomUuid().toString();
        for (int id = 0; id < Startup.NODES; id++) {
            Path file = directory.resolve(id + ".properties");
            try (Writer writer = Files.newBufferedWriter(file)) {
                brokerProperties(directory, id, ports).store(writer, null);
            }
            Jvm.startNode(directory, KafkaCluster.class, file.toString(), clusterId);
        }
        bootstrap = Startup.HOST + ":" + ports[0];
        admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap, "default.api.timeout.ms", 120_000));
        Startup.await(
                "all Kafka brokers",
                () -> admin.describeCluster()
                                .nodes()
                                .toCompletionStage()
                                .toCompletableFuture()
                                .join()
                                .size()
                        == Startup.NODES);
    }

    /** Formats and runs one broker. Reflection keeps the server and Scala out of the build. */
    public static void main(String[] arguments) throws ReflectiveOperationException {
        Jvm.haltWithParent();
        String[] format = {"format", "--config", arguments[0], "--cluster-id", arguments[1]};
        Class.forName("kafka.tools.StorageTool")
                .getMethod("execute", String[].class, PrintStream.class)
                .invoke(null, format, System.out);
        Class.forName("kafka.Kafka").getMethod("main", String[].class).invoke(null, (Object)
                new String[] {arguments[0]});
    }

    private static Properties brokerProperties(Path directory, int id, int[] ports) {
        String controller = Startup.HOST + ":" + ports[Startup.NODES];
        String listener = "PLAINTEXT://" + Startup.HOST + ":" + ports[id];
        int cores = Runtime.getRuntime().availableProcessors();
        Properties properties = new Properties();
        properties.setProperty("node.id", Integer.toString(id));
        properties.setProperty("process.roles", id == 0 ? "broker,controller" : "broker");
        properties.setProperty("listeners", id == 0 ? listener + ",CONTROLLER://" + controller : listener);
        properties.setProperty("controller.listener.names", "CONTROLLER");
        properties.setProperty("controller.quorum.voters", "0@" + controller);
        properties.setProperty("log.dirs", directory.resolve("broker-" + id).toString());
        properties.setProperty("min.insync.replicas", "2");
        properties.setProperty("auto.create.topics.enable", "false");
        properties.setProperty("num.network.threads", Integer.toString(Math.min(3, cores)));
        properties.setProperty("num.io.threads", Integer.toString(Math.min(8, cores)));
        // The OS sizes the socket buffers; Kafka's defaults are smaller than one batch.
        properties.setProperty("socket.send.buffer.bytes", "-1");
        properties.setProperty("socket.receive.buffer.bytes", "-1");
        properties.setProperty("replica.socket.receive.buffer.bytes", "-1");
        // Each sample has its own topic: replicate it at once, and delete it before the OS writes it back.
        properties.setProperty("replica.fetch.backoff.ms", "50");
        properties.setProperty("log.initial.task.delay.ms", "100");
        properties.setProperty("log.segment.delete.delay.ms", "100");
        return properties;
    }

    @Override
    public Sender open(Load load, Runnable onCommit) throws Exception {
        String topic = "bench-" + topics++;
        admin.createTopics(List.of(new NewTopic(topic, load.partitions(), (short) Startup.NODES)))
                .all()
                .get();
        boolean isBatched = load.pace() == Load.Pace.THROUGHPUT;
        Map<String, Object> config = new HashMap<>();
        config.put("bootstrap.servers", bootstrap);
        config.put("acks", "all");
        config.put("batch.size", isBatched ? 256 << 10 : 16 << 10);
        config.put("linger.ms", isBatched ? 10 : 0);
        config.put("send.buffer.bytes", -1);
        var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
        byte[] value = load.newValue();
        for (int partition = 0; partition < load.partitions(); partition++) {
            producer.send(new ProducerRecord<>(topic, partition, null, value)).get();
        }
        AtomicLong committed = new AtomicLong();
        Callback callback = (metadata, failure) -> {
            if (failure == null) {
                committed.lazySet(committed.get() + 1);
            }
            onCommit.run();
        };
        return new Sender() {
            @Override
            public void send() {
                var unused = producer.send(new ProducerRecord<>(topic, value), callback);
            }

            @Override
            public void sendAndWait() throws Exception {
                producer.send(new ProducerRecord<>(topic, value), callback).get();
            }

            @Override
            public void flush() {
                producer.flush();
            }

            @Override
            public long finish() throws Exception {
                producer.close();
                admin.deleteTopics(List.of(topic)).all().get();
                return committed.get();
            }
        };
    }
}
