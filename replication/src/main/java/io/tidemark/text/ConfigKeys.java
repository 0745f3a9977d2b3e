package io.tidemark.text;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Rules that the properties of brokers and clients share. */
public final class ConfigKeys {
    private static final Pattern SECURITY = Pattern.compile(
            "(?i)(^|[._-])(ssl|tls|sasl|security|authorizer|acls?|principal|delegation|password|reauth)($|[._-])");
    private static final Pattern PADDING = Pattern.compile("^[\\s\\h]+|[\\s\\h]+$");

    private ConfigKeys() {}

    /** Returns all entries, including defaults, as stripped text. As in Kafka, values need not be strings. */
    public static Map<String, String> read(Properties properties) {
        Map<String, String> values = new TreeMap<>();
        properties.stringPropertyNames().forEach(key -> values.put(key(key), text(properties.getProperty(key))));
        properties.forEach((key, value) -> values.put(key(key), text(value)));
        values.keySet().removeIf(key -> key.isEmpty() || key.startsWith("#"));
        return values;
    }

    /**
     * An application that calls {@link Properties#load} itself leaves a byte order mark in the first key, even if that
     * line is a comment. A client would ignore that key, although it may be {@code security.protocol}.
     */
    private static String key(Object key) {
        return text(key.toString().replaceFirst("^(\uFEFF|\u00EF\u00BB\u00BF)", ""));
    }

    private static String text(Object value) {
        if (value instanceof Collection<?> items) {
            return items.stream().map(ConfigKeys::text).collect(Collectors.joining(","));
        }
        return value instanceof Class<?> type
                ? type.getName()
                : PADDING.matcher(value.toString()).replaceAll("");
    }

    /** Splits a comma-separated value, dropping padding and empty items. */
    public static List<String> items(String text) {
        return Stream.of(text.split(",", -1))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toList();
    }

    /** Compiles names that are separated by white space, in which {@code *} stands for any text. */
    public static Pattern anyOf(String names) {
        return Pattern.compile(
                names.strip().replace(".", "\\.").replace("*", ".*").replaceAll("\\s+", "|"));
    }

    public static boolean isSecurity(String key) {
        return SECURITY.matcher(key).find();
    }

    /** Returns false for a password or Base64 text on a line of its own, which the properties format takes as a key. */
    public static boolean isSafeToShow(String key, String value) {
        boolean hasValue = !value.isEmpty() && !value.startsWith("=");
        return key.matches(hasValue ? "[\\w.-]{1,100}" : "[a-z]+(\\.[a-z]+){2,9}");
    }

    /** Describes a key that nothing reads. Never shows the value, nor a line that could be a stray password. */
    public static String unknown(String key, String value, Collection<String> known) {
        String suggestion = Spelling.suggestion(key, known);
        if (suggestion.isEmpty() && !isSafeToShow(key, value)) {
            return "a line is not key=value (not shown, as it may be a secret): length=" + key.length();
        }
        if (!isSecurity(key)) {
            return "unknown key: key=" + LogText.escape(key) + suggestion;
        }
        return "unsupported security key: key=" + LogText.escape(key)
                + (key.startsWith("zookeeper.")
                        ? " (use coordination.tls or coordination.credentials.file)"
                        : suggestion);
    }

    /** Converts Kafka's {@code zookeeper.connect} to a coordination URI. */
    public static String zooKeeperUri(String connect) {
        String servers =
                String.join(",", items(connect)).replaceFirst("^zk://", "").replaceFirst("/$", "");
        if (!servers.matches("[\\w.:,\\[\\]-]+(/[^,:@\\s]+)?")) {
            throw new IllegalArgumentException(
                    "zookeeper.connect must be HOST:PORT,HOST:PORT/CHROOT, with the chroot only at the end");
        }
        return "zk://" + servers;
    }
}
