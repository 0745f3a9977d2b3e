package io.tidemark.tools.compat;

import io.tidemark.coordination.Secret;
import java.io.IOException;
import java.io.StringReader;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The broker and client files in {@code configurations.txt}, and the values that a release reads from them. A sample is
 * a paragraph: a line with its kind, the properties, and once it is recorded, a comment for each value that is not the
 * default.
 */
final class SampleConfigurations {
    static final String VALUE = "#=> ";

    /** A sample that sets any of these values records all of them. */
    private static final String SECURITY = VALUE + "security.";

    /** The keys and accessors of values that depend on the machine unless they are set. */
    private static final Map<String, String> BY_MACHINE =
            Map.of("max.connections", "connectionsMax", "queued.max.request.bytes", "requestMemoryBytes");

    private static final String REQUIRED = "broker.id=1\ndata.directory=data\ncoordination=local:\n";
    private static final Map<String, String> TYPES = Map.of(
            "[broker]", "io.tidemark.broker.BrokerConfig",
            "[kafka-broker]", "io.tidemark.broker.BrokerConfig",
            "[client]", "io.tidemark.client.ClientConfig",
            "[producer]", "io.tidemark.client.ProducerConfig",
            "[consumer]", "io.tidemark.client.ConsumerConfig");

    private SampleConfigurations() {}

    static List<String> split(String text) {
        return List.of(text.strip().split("\n\n", -1));
    }

    /** Returns the samples that the release on the class path accepts, with their values. */
    static String record() throws IOException, ReflectiveOperationException {
        List<String> recorded = new ArrayList<>();
        for (String sample : split(Files.readString(ReleasedFiles.sample("configurations.txt")))) {
            try {
                Set<String> values = values(sample);
                Set<String> defaults = values(kind(sample).replace("kafka-", "") + "\n");
                if (values.stream().anyMatch(line -> line.startsWith(SECURITY) && !defaults.contains(line))) {
                    defaults.removeIf(line -> line.startsWith(SECURITY));
                }
                values.removeAll(defaults);
                BY_MACHINE.forEach((key, name) ->
                        values.removeIf(line -> line.startsWith(VALUE + name + "=") && !sample.contains(key + "=")));
                if (!values.isEmpty()) {
                    recorded.add(sample + "\n" + String.join("\n", values));
                }
            } catch (InvocationTargetException rejected) {
                System.out.println("left out: " + kind(sample) + " " + rejected.getCause());
            }
        }
        return String.join("\n\n", recorded) + "\n";
    }

    private static String kind(String sample) {
        return sample.substring(0, sample.indexOf('\n'));
    }

    /** Returns a line for each accessor of the parsed sample. */
    static Set<String> values(String sample) throws IOException, ReflectiveOperationException {
        String kind = kind(sample);
        Properties properties = new Properties();
        properties.load(new StringReader((kind.equals("[broker]") ? REQUIRED : "") + sample.substring(kind.length())));
        Object config = Class.forName(TYPES.get(kind))
                .getMethod("from", Properties.class)
                .invoke(null, properties);
        Set<String> lines = new TreeSet<>();
        describe("", config, lines);
        return lines;
    }

    private static void describe(String path, Object value, Set<String> lines) throws ReflectiveOperationException {
        if (value instanceof Optional<?> optional) {
            describe(path, optional.orElse(null), lines);
        } else if (value instanceof Secret secret) {
            describe(path, secret.reveal(), lines);
        } else if (value instanceof Map<?, ?> map) {
            for (var entry : new TreeMap<>(map).entrySet()) {
                describe(path + "[" + entry.getKey() + "]", entry.getValue(), lines);
            }
        } else if (value == null
                || value instanceof Enum
                || !value.getClass().getName().startsWith("io.tidemark.")) {
            lines.add(VALUE + path + "=" + value);
        } else {
            for (Method method : value.getClass().getDeclaredMethods()) {
                if (isAccessor(method)) {
                    describe((path.isEmpty() ? "" : path + ".") + method.getName(), method.invoke(value), lines);
                }
            }
        }
    }

    private static boolean isAccessor(Method method) {
        return Modifier.isPublic(method.getModifiers())
                && Modifier.isPublic(method.getDeclaringClass().getModifiers())
                && !Modifier.isStatic(method.getModifiers())
                && method.getParameterCount() == 0
                && method.getReturnType() != method.getDeclaringClass()
                && !Set.of("toString", "hashCode", "toBuilder", "values").contains(method.getName());
    }
}
