package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.statemachine.Replicated;
import io.tidemark.tools.CommandRun;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.Role;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Collects the names that scripts, configuration files, dashboards and peers depend on, for {@code names.txt}: the
 * commands and flags that {@code --help} shows, configuration keys, counters, metrics and wire codes.
 */
final class PublicNames {
    private static final Pattern OPTION = Pattern.compile("(?m)^[ *]{2,6}(?:(-\\w), )?(--[\\w\\[\\]-]+=?)");
    private static final Pattern SUBCOMMAND = Pattern.compile("(?m)^  ([a-z][a-z-]*)");

    private PublicNames() {}

    static Set<String> collect(Path directory) throws IOException {
        Set<String> names = new TreeSet<>();
        addCommand(names, "");
        names.addAll(keys());
        Stream.of(MetricName.values())
                .forEach(metric -> names.add("metric " + metric.key() + " " + metric.type() + " " + metric.labels()));
        Stream.of(ErrorCode.values()).forEach(error -> names.add("error " + error.name() + "=" + error.code()));
        Stream.of(Role.values()).forEach(role -> names.add("role " + role.name() + "=" + role.code()));
        Stream.of(AdminOperation.values())
                .forEach(operation -> names.add("operation " + operation.name() + "=" + operation.code()));
        try (Broker broker = Broker.start(BrokerConfig.builder()
                        .brokerId(1)
                        .port(0)
                        .lanes(1)
                        .dataDirectory(directory.resolve("broker"))
                        .coordination("local:")
                        .build());
                Client client = Client.connect(broker.address())) {
            client.admin().createTopic("orders", 1, 1);
            broker.counters().keySet().forEach(name -> names.add("counter " + name));
            client.admin().brokerCounters(1).keySet().forEach(name -> names.add("admin-counter " + name));
            try (Replicated<String, String> host = new SampleAccount(directory.resolve("account.db")).start(broker)) {
                host.metrics().forEach(metric -> names.add("machine-metric " + metric.name() + " " + metric.type()));
            }
        }
        return names;
    }

    /** Returns only the configuration keys, each after its kind. */
    static Set<String> keys() {
        Set<String> names = new TreeSet<>();
        CoordinationSecurity.SETTINGS.forEach(key -> names.add("security-key " + key));
        BrokerConfig.keys().forEach(key -> names.add("broker-key " + key));
        clientKeys().forEach(key -> names.add("client-key " + key));
        TopicConfig.NAMES.forEach(key -> names.add("topic-key " + key));
        return names;
    }

    private static Set<?> clientKeys() {
        try {
            Field known = Class.forName("io.tidemark.client.ClientKeys").getDeclaredField("KNOWN");
            known.setAccessible(true);
            return (Set<?>) known.get(null);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot list the client keys", e);
        }
    }

    private static void addCommand(Set<String> names, String path) {
        CommandRun help = CommandRun.of((path + " --help").strip().split(" ", -1));
        assertEquals(0, help.exitCode(), help::describe);
        String[] sections = help.out().replaceAll("\\e\\[[0-9;]*m", "").split("(?m)^Commands:", -1);
        OPTION.matcher(sections[0])
                .results()
                .flatMap(option -> Stream.of(option.group(1), option.group(2)))
                .filter(Objects::nonNull)
                .forEach(flag -> names.add("command tidemark" + path + " " + flag));
        if (sections.length > 1) {
            String list = sections[1].split("\\R\\R", -1)[0];
            SUBCOMMAND.matcher(list).results().forEach(command -> addCommand(names, path + " " + command.group(1)));
        }
    }
}
