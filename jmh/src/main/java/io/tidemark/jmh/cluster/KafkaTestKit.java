package io.tidemark.jmh.cluster;

import java.util.Map;

/** Kafka's {@code KafkaClusterTestKit}. Reflection keeps the server and Scala out of the build. */
record KafkaTestKit(AutoCloseable cluster, String bootstrap) {
    private static final String PACKAGE = "org.apache.kafka.common.test.";

    /** The first broker is also the controller. */
    static KafkaTestKit start(int brokers, Map<String, String> settings) throws ReflectiveOperationException {
        Class<?> type = Class.forName(PACKAGE + "TestKitNodes$Builder");
        Object builder = type.getConstructor().newInstance();
        type.getMethod("setCombined", boolean.class).invoke(builder, true);
        type.getMethod("setNumBrokerNodes", int.class).invoke(builder, brokers);
        type.getMethod("setNumControllerNodes", int.class).invoke(builder, 1);
        Object nodes = call(builder, "build");
        Object kit = Class.forName(PACKAGE + "KafkaClusterTestKit$Builder")
                .getConstructor(nodes.getClass())
                .newInstance(nodes);
        for (var setting : settings.entrySet()) {
            kit.getClass()
                    .getMethod("setConfigProp", String.class, Object.class)
                    .invoke(kit, setting.getKey(), setting.getValue());
        }
        Object cluster = call(kit, "build");
        call(cluster, "format");
        call(cluster, "startup");
        call(cluster, "waitForReadyBrokers");
        return new KafkaTestKit((AutoCloseable) cluster, (String) call(cluster, "bootstrapServers"));
    }

    private static Object call(Object target, String method) throws ReflectiveOperationException {
        return target.getClass().getMethod(method).invoke(target);
    }
}
