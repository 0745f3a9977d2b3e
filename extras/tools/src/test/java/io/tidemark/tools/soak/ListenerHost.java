package io.tidemark.tools.soak;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.fixture.Processes;
import java.nio.file.Path;
import java.util.List;

/**
 * A service with an embedded broker, for the jars of this and the previous release. Two listeners copy the input, each
 * to the topic that has its group's name.
 */
final class ListenerHost {
    static final String STARTED = "started";
    static final Topic<String> INPUT = Topic.of("input", ValueCodec.utf8());
    static final String AT_LEAST_ONCE = "at-least-once";
    static final String EXACTLY_ONCE = "exactly-once";

    private ListenerHost() {}

    /** Takes the broker's id, port, data directory and coordination URI. */
    public static void main(String[] args) {
        Processes.watchParent(System.in, () -> System.exit(0));
        Broker broker = Broker.start(BrokerConfig.builder()
                .brokerId(Integer.parseInt(args[0]))
                .port(Integer.parseInt(args[1]))
                .dataDirectory(Path.of(args[2]))
                .coordination(args[3])
                .build());
        Client client = broker.client();
        List<Listener> listeners = List.of(
                copy(client.listen(INPUT, AT_LEAST_ONCE), AT_LEAST_ONCE),
                copy(client.listen(INPUT, EXACTLY_ONCE).transactional(), EXACTLY_ONCE));
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            listeners.forEach(Listener::close);
            broker.close();
        }));
        System.out.println(STARTED);
    }

    private static Listener copy(Listener.Builder<String> listener, String target) {
        Topic<String> output = Topic.of(target, ValueCodec.utf8());
        return listener.start(message -> message.send(output.record("key", message.value())
                .withPartition(message.record().partition())));
    }
}
