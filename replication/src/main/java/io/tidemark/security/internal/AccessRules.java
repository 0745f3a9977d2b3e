package io.tidemark.security.internal;

import io.tidemark.coordination.internal.support.TypedText;
import io.tidemark.log.TopicPartition;
import io.tidemark.security.Authorizer;
import io.tidemark.security.Principal;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.text.LogText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The contents of a rules file. Everything that no rule allows is denied. Thread-safe. */
final class AccessRules implements Authorizer {
    private static final String WILDCARD = "*";
    private static final int KEYS_MAX = 1024;
    private static final String SYNTAX =
            "write PRINCIPAL RIGHTS topic NAME, the same with group or transaction, or PRINCIPAL"
                    + " RIGHTS cluster, with double quotes around a name that has spaces";

    /** Quoted text, in which a quote is doubled, or a word, which may have spaces after its commas. */
    private static final Pattern FIELD =
            Pattern.compile("(?:\"((?:[^\"]++|\"\")*+)\"|((?:,\\s*+|[^\\s\",]++)++))(?:\\s++|$)");

    /** As a name, this would be valid but match nothing. A certificate subject has an equals sign before any comma. */
    private static final Pattern LIST_OR_QUOTED = Pattern.compile("[^=]*,.*|.*(?<!\\\\);.*|['\u2018\u201C\u201E].*");

    /** The rules of one principal. */
    private record Grants(Map<String, List<AccessRule>> byName, List<AccessRule> prefixes) {
        Grants() {
            this(new HashMap<>(), new ArrayList<>());
        }

        void add(AccessRule rule) {
            (rule.isPrefix() ? prefixes : byName.computeIfAbsent(rule.name(), name -> new ArrayList<>())).add(rule);
        }
    }

    private final Map<String, Grants> byKey = new HashMap<>();
    private final Map<String, Grants> byExactName = new HashMap<>();
    private final List<AccessRule> inOrder = new ArrayList<>();
    private final Map<String, String> keys = new ConcurrentHashMap<>();

    /** Throws {@link IllegalArgumentException} with the number of the first invalid line. */
    AccessRules(String text) {
        List<String> lines = text.lines().toList();
        // A principal with many rules causes at most one warning.
        Map<String, PrincipalEntry> principals = new HashMap<>();
        for (int i = 0; i < lines.size(); i++) {
            try {
                List<String> fields = split(lines.get(i).strip());
                if (!fields.isEmpty()) {
                    add(fields, principals);
                }
            } catch (IllegalArgumentException invalid) {
                throw new IllegalArgumentException(
                        "line=" + (i + 1) + ", " + LogText.escape(invalid.getMessage()), invalid);
            }
        }
    }

    private static List<String> split(String line) {
        List<String> fields = new ArrayList<>();
        Matcher field = FIELD.matcher(line);
        for (int at = 0; at < line.length() && line.charAt(at) != '#'; at = field.end()) {
            boolean isField = field.region(at, line.length()).lookingAt();
            TypedText.check(isField ? field.group() : line, "the line");
            require(isField, "quotes must enclose a whole field; " + SYNTAX);
            String word = field.group(2);
            require(
                    word == null || !LIST_OR_QUOTED.matcher(word).matches() || fields.size() == 1,
                    "write one name per field, and put a name with a comma, semicolon or quote in straight double"
                            + " quotes: found=" + word);
            fields.add(word == null ? field.group(1).replace("\"\"", "\"") : word);
        }
        return fields;
    }

    private void add(List<String> fields, Map<String, PrincipalEntry> principals) {
        require(fields.size() == 3 || fields.size() == 4, "wrong number of fields; " + SYNTAX);
        PrincipalEntry entry = principals.computeIfAbsent(fields.get(0), PrincipalNames::parse);
        String principal = entry.name();
        require(!principal.isEmpty(), "the principal is empty");
        require(
                principal.equals(WILDCARD) || !principal.endsWith(WILDCARD),
                "a principal cannot be a prefix; list each one");
        Set<Right> rights = rights(fields.get(1));
        ResourceType type = constant(ResourceType.class, fields.get(2), "topic, group, transaction or cluster");
        boolean isCluster = type == ResourceType.CLUSTER;
        require(fields.size() == (isCluster ? 3 : 4), "wrong number of fields; " + SYNTAX);
        String pattern = isCluster ? WILDCARD : fields.get(3);
        require(!pattern.isEmpty(), "the name is empty");
        boolean isPrefix = pattern.endsWith(WILDCARD);
        String name = isPrefix ? pattern.substring(0, pattern.length() - 1) : pattern;
        require(!name.contains(WILDCARD), "* is allowed only at the end of a name: name=" + pattern);
        require(
                type != ResourceType.TOPIC || TopicPartition.isValidTopic(isPrefix ? name + "x" : name),
                "invalid topic name: name=" + pattern + "; use one name per line");
        if (entry.key() != null) {
            add(byKey, entry.key(), new AccessRule(principal, rights, type, name, isPrefix));
        }
        if (entry.exactName() != null) {
            add(byExactName, entry.exactName(), new AccessRule(entry.exactName(), rights, type, name, isPrefix));
        }
    }

    private void add(Map<String, Grants> index, String principal, AccessRule rule) {
        index.computeIfAbsent(principal, absent -> new Grants()).add(rule);
        inOrder.add(rule);
    }

    List<AccessRule> list() {
        return Collections.unmodifiableList(inOrder);
    }

    private static Set<Right> rights(String list) {
        Set<Right> rights = EnumSet.noneOf(Right.class);
        for (String word : list.split(",\\s*", -1)) {
            if (word.equalsIgnoreCase("all")) {
                rights.addAll(EnumSet.allOf(Right.class));
            } else {
                rights.add(constant(Right.class, word, "read, write, admin, describe or all"));
            }
        }
        return rights;
    }

    private static <E extends Enum<E>> E constant(Class<E> type, String word, String expected) {
        try {
            return Enum.valueOf(type, word.toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException unknown) {
            throw new IllegalArgumentException("expected " + expected + ": found=" + word, unknown);
        }
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }

    @Override
    public boolean allows(Principal principal, Right right, ResourceType type, String name) {
        return grants(byKey.get(key(principal.name())), right, type, name)
                || grants(byExactName.get(principal.name()), right, type, name)
                || (!principal.isAnonymous() && grants(byKey.get(WILDCARD), right, type, name));
    }

    private String key(String name) {
        if (PrincipalNames.isOwnKey(name)) {
            return name;
        }
        if (keys.size() > KEYS_MAX) {
            keys.clear();
        }
        return keys.computeIfAbsent(name, PrincipalNames::key);
    }

    private static boolean grants(@Nullable Grants grants, Right right, ResourceType type, String name) {
        return grants != null
                && (anyMatch(grants.byName().getOrDefault(name, List.of()), right, type, name)
                        || anyMatch(grants.prefixes(), right, type, name));
    }

    private static boolean anyMatch(List<AccessRule> rules, Right right, ResourceType type, String name) {
        for (int i = 0; i < rules.size(); i++) {
            AccessRule rule = rules.get(i);
            if (rule.type() == type
                    && (right == Right.DESCRIBE || rule.rights().contains(right))
                    && name.startsWith(rule.name())) {
                return true;
            }
        }
        return false;
    }
}
