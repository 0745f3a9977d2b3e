package io.tidemark.tools.compat;

import java.util.List;

/**
 * A row in a table of keys.
 *
 * @param names the keys that share the description
 * @param method the builder's method for a client key, and otherwise empty
 * @param value the default in this JVM, as a properties file would have it; empty if there is none
 * @param rule the default in words if it depends on the machine or on other keys, and otherwise empty
 */
record DescribedKey(String table, List<String> names, String method, String meaning, String value, String rule) {
    static final String TOPIC = "Topic";
    static final String SPRING = "Spring Boot";

    boolean isForBroker() {
        return method.isEmpty() && !table.equals(TOPIC) && !table.equals(SPRING);
    }

    String shownDefault() {
        return rule.isEmpty() ? KeyValues.show(names.get(0), value) : rule;
    }
}
