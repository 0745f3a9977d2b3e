package io.tidemark.jmh.cluster;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import java.io.IOException;
import java.nio.file.Path;

/** Three Tidemark broker JVMs with Kafka ports. ZooKeeper runs in this JVM. */
final class ListenerCluster {
    private ListenerCluster() {}

    /** Returns the Kafka address of the first broker, which may not listen yet. */
    static String start(Path directory) throws IOException {
        String coordination = "zk://" + Startup.HOST + ":"
                + LoopbackZooKeeper.start(directory).getClientPort() + "/bench";
        int[] ports = Startup.freePorts(Startup.NODES);
        for (int id = 0; id < Startup.NODES; id++) {
            Jvm.startNode(
                    directory,
                    ListenerCluster.class,
                    directory.resolve("broker-" + id).toString(),
                    coordination,
                    Integer.toString(id),
                    Integer.toString(ports[id]));
        }
        return Startup.HOST + ":" + ports[0];
    }

    /** Runs one broker. */
    public static void main(String[] arguments) {
        Jvm.haltWithParent();
        Broker.start(BrokerConfig.builder()
                .dataDirectory(Path.of(arguments[0]))
                .coordination(arguments[1])
                .brokerId(Integer.parseInt(arguments[2]))
                .kafkaPort(Integer.parseInt(arguments[3]))
                .autoCreateTopics(false)
                .build());
    }
}
