package io.tidemark.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.LocationProvider;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The limits that the architecture test of every library applies to its module. Where a limit would force a worse
 * design, that test lists an {@link Exemption}.
 */
public final class StructureRules {
    /** What is measured, and its limit. A nested class counts as its top-level class, except for its fields. */
    public enum Limit {
        /** Classes that all depend on each other. The subject is the first of them by name. */
        CYCLE(9),
        /** Instance fields that are not final. A {@code Builder} has one for each setting, and is not measured. */
        MUTABLE_FIELDS(16),
        /** Classes that assign a field which they neither declare nor inherit. */
        OTHER_WRITERS(1);

        private final int max;

        Limit(int max) {
            this.max = max;
        }

        /** Lets a subject, named relative to {@code io.tidemark}, exceed this limit up to {@code count}. */
        public Exemption exempt(String subject, int count, String reason) {
            return new Exemption(this, "io.tidemark." + subject, count, reason);
        }

        /** Returns what this limit counts for each subject. */
        public Map<String, Set<String>> measure(JavaClasses classes) {
            return switch (this) {
                case CYCLE -> cycles(classes);
                case MUTABLE_FIELDS ->
                    classes.stream()
                            .filter(type -> !type.getSimpleName().equals("Builder"))
                            .collect(Collectors.toMap(JavaClass::getName, StructureRules::mutableFields));
                case OTHER_WRITERS ->
                    classes.stream()
                            .flatMap(type -> type.getFields().stream())
                            .collect(Collectors.toMap(JavaField::getFullName, StructureRules::otherWriters));
            };
        }
    }

    /** A subject that may exceed a limit, but not {@code count}. */
    public record Exemption(Limit limit, String subject, int count, String reason) {}

    /** Imports the main classes of the module under test, without its {@code fixture} package. */
    public static final class MainClasses implements LocationProvider, ImportOption {
        @Override
        public Set<Location> get(Class<?> test) {
            return Set.of(Location.of(Path.of("target", "classes").toAbsolutePath()));
        }

        @Override
        public boolean includes(Location location) {
            return !location.matches(FIXTURE);
        }
    }

    private static final Pattern FIXTURE = Pattern.compile(".*/fixture/[^/]*");

    private StructureRules() {}

    /** Fails if a subject exceeds a limit or its exemption, or if an exemption is no longer needed. */
    public static void check(JavaClasses classes, Exemption... exemptions) {
        assertFalse(classes.isEmpty(), "no classes were imported");
        final List<Exemption> unused = new ArrayList<>(List.of(exemptions));
        final Set<String> violations = new TreeSet<>();
        for (final Limit limit : Limit.values()) {
            limit.measure(classes).forEach((subject, counted) -> {
                if (counted.size() > limit.max
                        && !unused.removeIf(one ->
                                one.limit == limit && one.subject.equals(subject) && counted.size() <= one.count)) {
                    violations.add(limit + " of " + subject + " is " + counted.size() + ", above " + limit.max + ": "
                            + counted);
                }
            });
        }
        unused.forEach(one -> violations.add("exceeded or no longer needed: " + one));
        assertEquals("", String.join("\n", violations));
    }

    private static Map<String, Set<String>> cycles(JavaClasses classes) {
        final Map<String, Set<String>> uses = uses(classes);
        final Map<String, Set<String>> reach = new HashMap<>();
        uses.keySet().forEach(name -> reach.put(name, reachable(name, uses)));
        final Map<String, Set<String>> cycles = new TreeMap<>();
        reach.forEach((name, reached) -> {
            final TreeSet<String> cycle = reached.stream()
                    .filter(other -> reach.get(other).contains(name))
                    .collect(Collectors.toCollection(TreeSet::new));
            if (cycle.size() > 1) {
                cycles.put(cycle.first(), cycle);
            }
        });
        return cycles;
    }

    /** Returns the dependencies among the given classes. A nested class counts as its top-level class. */
    public static Map<String, Set<String>> uses(JavaClasses classes) {
        final Map<String, Set<String>> uses = new TreeMap<>();
        classes.forEach(type -> uses.put(topLevelName(type), new TreeSet<>()));
        for (final JavaClass type : classes) {
            type.getDirectDependenciesFromSelf().stream()
                    .map(dependency -> topLevelName(dependency.getTargetClass().getBaseComponentType()))
                    .filter(uses::containsKey)
                    .forEach(uses.get(topLevelName(type))::add);
        }
        return uses;
    }

    private static Set<String> reachable(String from, Map<String, Set<String>> uses) {
        final Set<String> reached = new HashSet<>(uses.get(from));
        final Deque<String> pending = new ArrayDeque<>(reached);
        while (!pending.isEmpty()) {
            uses.get(pending.pop()).stream().filter(reached::add).forEach(pending::push);
        }
        return reached;
    }

    private static Set<String> mutableFields(JavaClass type) {
        return type.getFields().stream()
                .filter(field -> !field.getModifiers().contains(JavaModifier.STATIC))
                .filter(field -> !field.getModifiers().contains(JavaModifier.FINAL))
                .map(JavaField::getName)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Set<String> otherWriters(JavaField field) {
        return field.getAccessesToSelf().stream()
                .filter(access -> access.getAccessType() == JavaFieldAccess.AccessType.SET)
                .filter(access ->
                        !access.getOriginOwner().isAssignableTo(field.getOwner().getName()))
                .map(access -> topLevelName(access.getOriginOwner()))
                .filter(writer -> !writer.equals(topLevelName(field.getOwner())))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static String topLevelName(JavaClass type) {
        final int end = type.getName().indexOf('$');
        return end < 0 ? type.getName() : type.getName().substring(0, end);
    }
}
