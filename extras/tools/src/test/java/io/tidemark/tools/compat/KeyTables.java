package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.image.TopicConfig;
import io.tidemark.image.TopicKey;
import io.tidemark.wire.AdminSettings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates the manual's tables of keys. Fails unless every broker and topic key has exactly one description. */
final class KeyTables {
    private static final String HEADER = "| Key | Default | Meaning |\n|---|---|---|\n";

    private KeyTables() {}

    static Map<String, String> generate(List<DescribedKey> keys) throws ReflectiveOperationException {
        List<String> ofBroker = names(keys, DescribedKey::isForBroker);
        List<String> topicDefaults = TopicConfig.NAMES_WITH_DEFAULT.stream()
                .filter(name -> !ofBroker.contains(name))
                .toList();
        assertDescribed(BrokerConfig.keys(), ofBroker, topicDefaults);

        List<String> topicKeys = new ArrayList<>(TopicConfig.NAMES);
        topicKeys.addAll(List.of(AdminSettings.MIN_ISR, AdminSettings.DURABILITY));
        List<String> withoutEffect = TopicKey.ALL.stream()
                .filter(key -> !key.hasEffect())
                .map(TopicKey::name)
                .toList();
        assertDescribed(topicKeys, names(keys, key -> key.table().equals(DescribedKey.TOPIC)), withoutEffect);

        Map<String, String> tables = new HashMap<>();
        keys.forEach(key -> tables.put(key.table(), tables.getOrDefault(key.table(), HEADER) + row(key)));
        tables.put("topic defaults", code(topicDefaults) + "\n");
        tables.put("keys without effect", code(withoutEffect) + "\n");
        tables.put("kafka aliases", aliases());
        return tables;
    }

    private static void assertDescribed(Collection<String> accepted, List<String> inRows, List<String> inList) {
        List<String> unmatched = new ArrayList<>(accepted);
        for (String name : Stream.concat(inRows.stream(), inList.stream()).toList()) {
            if (!unmatched.remove(name)) {
                unmatched.add(name + " (unknown or repeated)");
            }
        }
        assertEquals(List.of(), unmatched, "give each key one comment of the form '// Key NAME (TABLE): Meaning.'");
    }

    private static List<String> names(List<DescribedKey> keys, Predicate<DescribedKey> filter) {
        return keys.stream().filter(filter).flatMap(key -> key.names().stream()).toList();
    }

    private static String row(DescribedKey key) {
        String method = key.method().isEmpty() ? "" : " (`" + key.method() + "`)";
        return "| %s%s | %s | %s |\n".formatted(code(key.names()), method, key.shownDefault(), key.meaning());
    }

    private static String aliases() throws ReflectiveOperationException {
        StringBuilder table = new StringBuilder("| Kafka | Tidemark |\n|---|---|\n");
        for (Object row : (List<?>) KeyValues.field(Class.forName("io.tidemark.broker.KafkaAliases"), "ROWS")) {
            List<?> names = (List<?>) row;
            table.append("| %s | `%s` |\n".formatted(code(names.subList(1, names.size())), names.get(0)));
        }
        return table.toString();
    }

    private static String code(List<?> names) {
        return names.stream().map(name -> "`" + name + "`").collect(Collectors.joining(", "));
    }
}
