package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ClientConfig;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ProducerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the description of each key from the source file that defines the key. */
final class KeyComments {
    private static final String REPLICATION = "replication/src/main/java/io/tidemark/";
    private static final List<String> SOURCES = List.of(
            REPLICATION + "broker/BrokerSetting.java",
            REPLICATION + "broker/BrokerProperties.java",
            REPLICATION + "security/SecuritySetting.java",
            REPLICATION + "image/TopicKey.java",
            "extras/spring-boot-starter/src/main/java/io/tidemark/spring/PropertyNames.java");

    private static final Pattern COMMENT = Pattern.compile(
            "(?m)// Key (?<names>.+?) \\((?<table>.+?)\\): (?<meaning>.+?)\\.(?: Default: (?<rule>.+)\\.)?$");
    /** A statement that passes a client key to the builder. */
    private static final Pattern CLIENT_KEY =
            Pattern.compile("source\\.\\w+\\(\\s*\"(?<name>[a-z.]+)\",[^;]*?builder(?:::|\\.)(?<method>\\w+)");
    /** In Javadoc, a colon introduces a default in words. Any other default is taken from the code. */
    private static final Pattern DEFAULT_CLAUSE = Pattern.compile("[;,] default(?:: (?<rule>.+?)| .+?)(?=\\. |$)");

    private KeyComments() {}

    static List<DescribedKey> read(Path root) throws IOException, ReflectiveOperationException {
        List<DescribedKey> keys = new ArrayList<>();
        Map<String, String> defaults = KeyValues.defaults();
        for (String file : SOURCES) {
            String source = Files.readString(root.resolve(file)).replaceAll("\n *// (?!Key )", " ");
            Matcher comment = COMMENT.matcher(source);
            while (comment.find()) {
                keys.add(fromComment(comment, defaults));
            }
        }
        addClientKeys(root, ClientConfig.builder().build(), keys);
        addClientKeys(root, ProducerConfig.builder().build(), keys);
        addClientKeys(root, ConsumerConfig.builder().build(), keys);
        return keys;
    }

    private static DescribedKey fromComment(Matcher comment, Map<String, String> defaults) {
        List<String> names = List.of(comment.group("names").split(", ", -1));
        String name = names.get(0);
        String table = comment.group("table");
        String rule = comment.group("rule") == null ? "" : comment.group("rule");
        assertTrue(defaults.containsKey(name) || !rule.isEmpty(), "add the default to KeyValues: key=" + name);
        String value = defaults.getOrDefault(name, "");
        boolean hasRange = !table.equals(DescribedKey.TOPIC) && KeyValues.isNumber(value);
        String meaning = comment.group("meaning") + (hasRange ? KeyValues.range(name) : "");
        return new DescribedKey(table, names, "", meaning, value, rule);
    }

    /** A client key has the Javadoc of the record component that it sets. */
    private static void addClientKeys(Path root, Record defaults, List<DescribedKey> keys)
            throws IOException, ReflectiveOperationException {
        String type = defaults.getClass().getSimpleName();
        String source = Files.readString(root.resolve(REPLICATION + "client/" + type + ".java"))
                .replaceAll("\n \\* {2,}", " ")
                .replaceAll("\\{@\\w+ (?:\\w*#)?([^}]+)}", "`$1`");
        Matcher key = CLIENT_KEY.matcher(source);
        while (key.find()) {
            String name = key.group("name");
            String method = key.group("method");
            Matcher javadoc = Pattern.compile("@param " + method + " (.+)").matcher(source);
            assertTrue(javadoc.find(), "add @param " + method + " to " + type);
            Matcher clause = DEFAULT_CLAUSE.matcher(javadoc.group(1));
            String rule = clause.find() && clause.group("rule") != null ? capitalize(clause.group("rule")) : "";
            Object value = KeyValues.field(defaults, method);
            String meaning = capitalize(clause.replaceFirst("")) + choices(value);
            String plain = KeyValues.plain(name, value).toLowerCase(Locale.ROOT);
            keys.add(new DescribedKey(type, List.of(name), method, meaning, plain, rule));
        }
    }

    private static String choices(Object value) {
        if (!(value instanceof Enum<?> constant)) {
            return "";
        }
        return Stream.of(constant.getDeclaringClass().getEnumConstants())
                .map(choice -> choice.name().toLowerCase(Locale.ROOT))
                .collect(Collectors.joining("`, `", ". Values: `", "`"));
    }

    private static String capitalize(String text) {
        return Character.toUpperCase(text.charAt(0)) + text.substring(1);
    }
}
