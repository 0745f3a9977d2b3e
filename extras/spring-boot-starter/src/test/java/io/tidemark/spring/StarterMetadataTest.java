package io.tidemark.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.client.internal.ClientSetting;
import io.tidemark.log.setting.Setting;
import io.tidemark.metadata.image.TopicKey;
import io.tidemark.security.internal.SecuritySetting;
import io.tidemark.text.SettingText;
import io.tidemark.text.Unit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the starter's table in the manual and its metadata for IDEs with the code, or writes them again. */
final class StarterMetadataTest {
    @Test
    void shouldListTheStartersPropertiesInTheManual() throws IOException {
        Path file = Path.of("../../docs/reference/config.md");
        String page = Files.readString(file);
        String marker = "<!--generated:spring-boot-->";
        int start = page.indexOf(marker);
        String table = PropertyNames.settings().stream()
                .map(setting -> new SettingText(setting).row())
                .collect(Collectors.joining("", "\n\n| Key | Default | Meaning |\n|---|---|---|\n", "\n"));

        compare(file, page.substring(0, start) + marker + table + page.substring(page.indexOf("<!--end-->", start)));
    }

    @Test
    void shouldDescribeEveryPropertyInTheMetadata() throws IOException {
        Map<String, Setting<?>> properties = new TreeMap<>();
        PropertyNames.settings().forEach(setting -> properties.put(setting.key(), setting));
        PropertyNames.all().forEach(key -> properties.computeIfAbsent(key.property(), property -> find(key)));
        String json = properties.entrySet().stream()
                .map(property -> json(property.getKey(), new SettingText(property.getValue())))
                .collect(Collectors.joining(",\n", "{\"properties\" : [\n", "\n]}\n"));

        compare(Path.of("src/main/resources/META-INF/spring-configuration-metadata.json"), json);
    }

    private static void compare(Path file, String expected) throws IOException {
        if (Boolean.getBoolean("tidemark.regenerate")) {
            Files.writeString(file, expected);
        }
        assertEquals(expected, Files.readString(file), "run ./verify --test StarterMetadataTest -Dtidemark.regenerate");
    }

    /** Some names are in several tables, so the order matters. */
    private static Setting<?> find(PropertyNames.ConfigKey key) {
        List<Setting<?>> ofClient = key.target() == PropertyNames.Target.CLIENT ? ClientSetting.all() : List.of();
        return Stream.of(ofClient, BrokerSetting.keys(), SecuritySetting.keys(), TopicKey.settings())
                .flatMap(List::stream)
                .filter(setting -> setting.key().equals(key.name()))
                .findFirst()
                .orElseThrow(() -> new AssertionError("a key has no description: key=" + key.name()));
    }

    private static String json(String property, SettingText text) {
        boolean isLiteral =
                text.setting().defaultRule().isEmpty() && !text.plainDefault().isEmpty();
        return "  {\"name\" : " + quote(property) + ", \"type\" : "
                + quote(type(text).getName()) + ", \"description\" : " + quote(text.help())
                + (isLiteral ? ", \"defaultValue\" : " + quote(text.plainDefault()) : "") + "}";
    }

    private static Class<?> type(SettingText text) {
        String name = text.setting().key();
        if (text.shownDefault().matches("`(true|false)`.*") || name.endsWith("enabled")) {
            return Boolean.class;
        }
        // An IDE would mark 7d as an invalid Long. recovery.threads was released as a String.
        boolean isText = Unit.ofKey(name).isPresent() || name.equals("recovery.threads");
        return !isText && text.plainDefault().matches("-?\\d+") ? Long.class : String.class;
    }

    private static String quote(String text) {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
    }
}
