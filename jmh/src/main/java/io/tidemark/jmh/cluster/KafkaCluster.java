package io.tidemark.jmh.cluster;

import java.io.IOException;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.Uuid;

/** Three Kafka broker JVMs. The first is also the only KRaft controller, as Tidemark gets one ZooKeeper server. */
final class KafkaCluster {
    private KafkaCluster() {}

    /** Returns the address of the first broker, which may not listen yet. */
    static String start(Site site, ClusterType type) throws IOException {
        Path directory = site.directory();
        String clusterId = Uuid.randomUuid().toString();
        for (int id = 0; id < Startup.NODES; id++) {
            Path file = directory.resolve(id + ".properties");
            try (Writer writer = Files.newBufferedWriter(file)) {
                brokerProperties(site, type, id).store(writer, null);
            }
            site.start(
                    id,
                    KafkaCluster.class,
                    file.toString(),
                    clusterId,
                    site.dataDirectory(id).toString());
        }
        return Startup.HOST + ":" + site.port(0);
    }

    /** Formats and runs one broker. Reflection keeps the server and Scala out of the build. */
    public static void main(String[] arguments) throws ReflectiveOperationException {
        Jvm.haltWithParent();
        // A restart is timed, and must not include the tool.
        if (!Files.exists(Path.of(arguments[2]))) {
            String[] format = {"format", "--config", arguments[0], "--cluster-id", arguments[1]};
            Class.forName("kafka.tools.StorageTool")
                    .getMethod("execute", String[].class, PrintStream.class)
                    .invoke(null, format, System.out);
        }
        Class.forName("kafka.Kafka").getMethod("main", String[].class).invoke(null, (Object)
                new String[] {arguments[0]});
    }

    private static Properties brokerProperties(Site site, ClusterType type, int id) {
        String protocol = type == ClusterType.KAFKA_TLS ? "SSL" : "PLAINTEXT";
        String controller = Startup.HOST + ":" + site.port(Startup.NODES);
        String listener = protocol + "://" + Startup.HOST + ":" + site.port(id);
        Properties properties = new Properties();
        properties.setProperty("node.id", Integer.toString(id));
        properties.setProperty("process.roles", id == 0 ? "broker,controller" : "broker");
        properties.setProperty("listeners", id == 0 ? listener + ",CONTROLLER://" + controller : listener);
        properties.setProperty("advertised.listeners", listener);
        properties.setProperty("controller.listener.names", "CONTROLLER");
        properties.setProperty("controller.quorum.voters", "0@" + controller);
        properties.setProperty("log.dirs", site.dataDirectory(id).toString());
        properties.setProperty("min.insync.replicas", "2");
        properties.setProperty("auto.create.topics.enable", "false");
        // The OS sizes the socket buffers; Kafka's defaults are smaller than one batch.
        properties.setProperty("socket.send.buffer.bytes", "-1");
        properties.setProperty("socket.receive.buffer.bytes", "-1");
        properties.setProperty("replica.socket.receive.buffer.bytes", "-1");
        // Each sample has its own topic: replicate it at once, and delete it before the OS writes it back.
        properties.setProperty("replica.fetch.backoff.ms", "50");
        properties.setProperty("log.initial.task.delay.ms", "100");
        properties.setProperty("log.segment.delete.delay.ms", "100");
        if (type != ClusterType.KAFKA_QUIET) {
            properties.setProperty("log.retention.check.interval.ms", "500");
        }
        if (type == ClusterType.KAFKA_TLS) {
            properties.putAll(security(site));
            properties.setProperty("ssl.client.auth", "required");
            properties.setProperty("security.inter.broker.protocol", protocol);
            // Tidemark's ZooKeeper has no TLS either.
            properties.setProperty("listener.security.protocol.map", "SSL:SSL,CONTROLLER:PLAINTEXT");
        }
        return properties;
    }

    /** Every process uses TLS if there are certificates, with the cipher that Tidemark prefers. */
    static Map<String, String> security(Site site) {
        Path tls = site.directory().resolve("tls");
        return Files.exists(tls)
                ? Map.of(
                        "security.protocol", "SSL",
                        "ssl.cipher.suites", "TLS_AES_128_GCM_SHA256",
                        "ssl.keystore.type", "PEM",
                        "ssl.keystore.location", tls.resolve("node.pem").toString(),
                        "ssl.truststore.type", "PEM",
                        "ssl.truststore.location", tls.resolve("ca.crt").toString())
                : Map.of();
    }
}
