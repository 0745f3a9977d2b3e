package io.tidemark.tools.compat;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.ClientConfig;
import io.tidemark.text.Unit;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Generates the file from which IDEs complete the properties of the Spring Boot starter. */
final class StarterMetadata {
    private StarterMetadata() {}

    static String generate(List<DescribedKey> keys) {
        Map<String, DescribedKey> properties = new TreeMap<>();
        for (String name : BrokerConfig.keys()) {
            properties.put("tidemark." + name.replace('.', '-'), find(keys, name, DescribedKey::isForBroker));
        }
        for (String name : ClientConfig.keys()) {
            properties.put("tidemark.client." + name.replace('.', '-'), find(keys, name, key -> !key.isForBroker()));
        }
        keys.stream()
                .filter(key -> key.table().equals(DescribedKey.SPRING))
                .forEach(key -> properties.put(key.names().get(0), key));
        return properties.entrySet().stream()
                .map(property -> json(property.getKey(), property.getValue()))
                .collect(Collectors.joining(",\n", "{\"properties\" : [\n", "\n]}\n"));
    }

    /** Some names are in several tables. */
    private static DescribedKey find(List<DescribedKey> keys, String name, Predicate<DescribedKey> isPreferred) {
        return keys.stream()
                .filter(key -> key.names().contains(name))
                .max(Comparator.comparing(isPreferred::test))
                .orElseThrow(() -> new AssertionError("a key has no description: key=" + name));
    }

    private static String json(String property, DescribedKey key) {
        String description = (key.meaning() + ". Default: " + key.shownDefault() + ".").replace("`", "");
        String value = key.rule().isEmpty() ? key.value() : key.rule();
        boolean isLiteral = key.rule().isEmpty() ? !value.isEmpty() : value.matches("true|false");
        return "  {\"name\" : " + quote(property) + ", \"type\" : "
                + quote(type(key).getName()) + ", \"description\" : " + quote(description)
                + (isLiteral ? ", \"defaultValue\" : " + quote(value) : "") + "}";
    }

    private static Class<?> type(DescribedKey key) {
        String name = key.names().get(0);
        if (key.shownDefault().matches("`?(true|false)\\b.*") || name.endsWith("enabled")) {
            return Boolean.class;
        }
        // An IDE would mark 7d as an invalid Long. recovery.threads was released as a String.
        boolean isText = Unit.ofKey(name).isPresent() || name.equals("recovery.threads");
        return !isText && KeyValues.isNumber(key.value()) ? Long.class : String.class;
    }

    private static String quote(String text) {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
    }
}
