package io.tidemark.broker;

import io.tidemark.broker.internal.ConfigProblems;
import io.tidemark.coordination.internal.support.TypedProperties;
import io.tidemark.text.ConfigKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/** The properties of a broker as they were written, and the values that they give to its own keys. */
final class GivenProperties {
    private final Map<String, String> written;
    private final Set<String> overrides;
    private final Set<String> unread;
    private final Map<String, List<Candidate>> candidates = new TreeMap<>();
    private final List<String> warnings = new ArrayList<>();
    private final ConfigProblems problems = new ConfigProblems();

    /** The value of one of the broker's own keys, and the written key that it comes from. */
    record Value(String source, String text) {}

    /** Conversion is deferred, so that an invalid value does not matter if it is overridden. */
    private record Candidate(String source, UnaryOperator<String> convert) {}

    GivenProperties(Properties properties, Properties overriding) {
        Map<String, String> later = ConfigKeys.read(overriding);
        written = ConfigKeys.read(properties);
        written.putAll(later);
        TypedProperties.checkHostsAndRacks(written);
        overrides = later.keySet();
        unread = new TreeSet<>(written.keySet());
    }

    /** Returns the written value, or an empty string, and marks the key as read. */
    String read(String key) {
        unread.remove(key);
        return written.getOrDefault(key, "");
    }

    boolean has(String key) {
        return written.containsKey(key);
    }

    List<String> unread() {
        return List.copyOf(unread);
    }

    /** Marks the keys as read and returns the first that is set. Overrides come before all others. */
    Optional<String> firstOf(List<String> keys) {
        List<String> present = keys.stream().filter(key -> !read(key).isEmpty()).toList();
        return present.stream()
                .filter(overrides::contains)
                .findFirst()
                .or(() -> present.stream().findFirst());
    }

    /** Lets a written key set an own key. The conversion may throw IllegalArgumentException. */
    void offer(String key, String source, UnaryOperator<String> convert) {
        unread.remove(source);
        candidates.computeIfAbsent(key, absent -> new ArrayList<>()).add(new Candidate(source, convert));
    }

    /** Returns one value for each offered key, and reports conflicts. */
    Map<String, Value> resolve() {
        Map<String, Value> values = new TreeMap<>();
        candidates.forEach((key, all) -> {
            List<Candidate> overriding =
                    all.stream().filter(one -> overrides.contains(one.source())).toList();
            for (Candidate one : overriding.isEmpty() ? all : overriding) {
                try {
                    Value value = new Value(one.source(), one.convert().apply(read(one.source())));
                    Value other = values.putIfAbsent(key, value);
                    if (other != null && !other.text().equals(value.text())) {
                        problems.add(one.source() + " conflicts with " + other.source() + "; remove one");
                    }
                } catch (IllegalArgumentException invalid) {
                    problems.add(String.valueOf(invalid.getMessage()));
                }
            }
        });
        return values;
    }

    void warn(String warning) {
        warnings.add(warning);
    }

    List<String> warnings() {
        return List.copyOf(warnings);
    }

    ConfigProblems problems() {
        return problems;
    }
}
