package io.tidemark.watchdog;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.domain.JavaModifier;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Measures that the architecture tests of several modules share. Each rule returns its violations, sorted. */
public final class StructureRules {
    private StructureRules() {}

    /** Returns each group of more than {@code max} top-level classes in which every class depends on every other. */
    public static List<String> cyclesAbove(JavaClasses classes, int max) {
        final Map<String, Set<String>> uses = uses(classes);
        final Map<String, Set<String>> reach = new TreeMap<>();
        uses.keySet().forEach(name -> reach.put(name, reachable(name, uses)));
        return reach.keySet().stream()
                .map(name -> reach.get(name).stream()
                        .filter(other -> reach.get(other).contains(name))
                        .toList())
                .filter(cycle -> cycle.size() > max)
                .map(cycle -> "a cycle has " + cycle.size() + " classes: " + cycle)
                .distinct()
                .sorted()
                .toList();
    }

    /** Returns each class with more than {@code max} instance fields that are not final. Nested classes count apart. */
    public static List<String> mutableFieldsAbove(JavaClasses classes, int max) {
        return classes.stream()
                .filter(type -> mutableFields(type).size() > max)
                .map(type -> type.getName() + " has " + mutableFields(type).size() + " mutable fields: "
                        + mutableFields(type))
                .sorted()
                .toList();
    }

    /** Returns each field that two or more top-level classes other than its own assign. */
    public static List<String> fieldsAssignedBySeveralOthers(JavaClasses classes) {
        return classes.stream()
                .flatMap(type -> type.getFields().stream())
                .filter(field -> otherWriters(field).size() > 1)
                .map(field -> field.getFullName() + " is assigned by " + otherWriters(field))
                .sorted()
                .toList();
    }

    /** Returns each package with more than {@code max} top-level classes, without its {@code package-info}. */
    public static List<String> packagesAbove(JavaClasses classes, int max) {
        final Map<String, Long> sizes = classes.stream()
                .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"))
                .collect(Collectors.groupingBy(JavaClass::getPackageName, Collectors.counting()));
        return sizes.entrySet().stream()
                .filter(size -> size.getValue() > max)
                .map(size -> size.getKey() + " has " + size.getValue() + " classes")
                .sorted()
                .toList();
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
        final Set<String> reached = new TreeSet<>(uses.get(from));
        final Deque<String> pending = new ArrayDeque<>(reached);
        while (!pending.isEmpty()) {
            uses.get(pending.pop()).stream().filter(reached::add).forEach(pending::push);
        }
        return reached;
    }

    private static List<String> mutableFields(JavaClass type) {
        return type.getFields().stream()
                .filter(field -> !field.getModifiers().contains(JavaModifier.STATIC))
                .filter(field -> !field.getModifiers().contains(JavaModifier.FINAL))
                .map(JavaField::getName)
                .sorted()
                .toList();
    }

    private static Set<String> otherWriters(JavaField field) {
        return field.getAccessesToSelf().stream()
                .filter(access -> access.getAccessType() == JavaFieldAccess.AccessType.SET)
                .map(access -> topLevelName(access.getOriginOwner()))
                .filter(writer -> !writer.equals(topLevelName(field.getOwner())))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static String topLevelName(JavaClass type) {
        return type.getName().replaceFirst("[$].*", "");
    }
}
