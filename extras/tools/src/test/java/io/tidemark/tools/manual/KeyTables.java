package io.tidemark.tools.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.broker.internal.KafkaNames;
import io.tidemark.client.internal.ClientSetting;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.setting.LogSetting;
import io.tidemark.log.setting.Setting;
import io.tidemark.log.setting.StoreSetting;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicKey;
import io.tidemark.security.internal.SecuritySetting;
import io.tidemark.text.SettingText;
import io.tidemark.wire.AdminSettings;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates the manual's tables of settings. Fails unless every key and builder method has exactly one row. */
final class KeyTables {
    private static final String HEADER = "| Key | Default | Meaning |\n|---|---|---|\n";
    private static final String LOG_HEADER = "| Builder method | Default | Range | Meaning |\n|---|---|---|---|\n";
    /** A builder takes these constants where a properties file has -1. */
    private static final Map<Object, String> NO_LIMIT =
            Map.of(LogConfig.FOREVER, "`FOREVER`", LogConfig.UNLIMITED, "`UNLIMITED`");

    private KeyTables() {}

    static Map<String, String> ofKeys() {
        List<Setting<?>> keys = new ArrayList<>(BrokerSetting.keys());
        keys.addAll(SecuritySetting.keys());
        List<String> ofBroker = names(keys);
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
        assertDescribed(topicKeys, names(TopicKey.settings()), withoutEffect);

        keys.addAll(TopicKey.settings());
        keys.addAll(ClientSetting.all());
        Map<String, String> tables = tables(keys, HEADER, SettingText::row);
        tables.put("topic defaults", code(topicDefaults) + "\n");
        tables.put("keys without effect", code(withoutEffect) + "\n");
        tables.put("kafka aliases", aliases());
        return tables;
    }

    static Map<String, String> ofLog() {
        assertDescribed(setters(LogConfig.Builder.class), names(LogSetting.all()), List.of());
        assertDescribed(setters(LogStoreConfig.Builder.class), names(StoreSetting.all()), List.of());
        List<Setting<?>> settings = new ArrayList<>(LogSetting.all());
        settings.addAll(StoreSetting.all());
        return tables(settings, LOG_HEADER, KeyTables::logRow);
    }

    private static Map<String, String> tables(
            List<Setting<?>> settings, String header, Function<SettingText, String> row) {
        Map<String, String> tables = new HashMap<>();
        for (Setting<?> setting : settings) {
            assertFalse(setting.description().isEmpty(), "describe the setting: key=" + setting.key());
            String title = setting.section().title();
            tables.put(title, tables.getOrDefault(title, header) + row.apply(new SettingText(setting)));
        }
        return tables;
    }

    private static List<String> setters(Class<?> builder) {
        return Stream.of(builder.getMethods())
                .filter(method -> method.getReturnType() == builder)
                .map(Method::getName)
                .distinct()
                .toList();
    }

    private static void assertDescribed(Collection<String> accepted, List<String> inRows, List<String> inList) {
        List<String> unmatched = new ArrayList<>(accepted);
        for (String name : Stream.concat(inRows.stream(), inList.stream()).toList()) {
            if (!unmatched.remove(name)) {
                unmatched.add(name + " (unknown or repeated)");
            }
        }
        assertEquals(List.of(), unmatched, "define one Setting for each of these");
    }

    private static List<String> names(List<Setting<?>> settings) {
        return settings.stream().map(Setting::key).toList();
    }

    private static String logRow(SettingText text) {
        Setting<?> setting = text.setting();
        String byDefault = NO_LIMIT.getOrDefault(setting.defaultValue(), text.shownDefault());
        return "| `%s` | %s | %s | %s |\n".formatted(setting.key(), byDefault, text.range(), setting.description());
    }

    private static String aliases() {
        StringBuilder table = new StringBuilder("| Kafka | Tidemark |\n|---|---|\n");
        for (List<String> names : KafkaNames.ROWS) {
            table.append("| %s | `%s` |\n".formatted(code(names.subList(1, names.size())), names.get(0)));
        }
        return table.toString();
    }

    private static String code(List<?> names) {
        return names.stream().map(name -> "`" + name + "`").collect(Collectors.joining(", "));
    }
}
