package io.tidemark.tools.compat;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes the public and protected members of types, and finds the changes that break callers or implementers.
 * Inherited members count as a type's own, so a member may move to a supertype.
 */
final class ApiSignatures {
    static final String OTHER_COMPONENTS = "other record components: ";

    private static final String COMPONENTS = "components(";
    private static final String INDENT = "  ";
    private static final String SEPARATOR = " | ";

    /** Maps each signature to its restrictions: protected, final, abstract. A release may only lift restrictions. */
    private final Map<String, Set<String>> members = new TreeMap<>();

    private ApiSignatures() {}

    static ApiSignatures of(Class<?> type) {
        ApiSignatures api = new ApiSignatures();
        if (!isVisible(type)) {
            return api;
        }
        boolean extendable = !Modifier.isFinal(type.getModifiers()) && !type.isSealed() && !type.isEnum();
        String kind = type.isInterface() ? "interface" : "class";
        int modifiers = extendable ? type.getModifiers() : (type.getModifiers() & Modifier.PROTECTED) | Modifier.FINAL;
        api.add(kind + variables(type.getTypeParameters()), modifiers);
        api.addSupertypes(type);
        if (type.isRecord()) {
            Type[] components = Stream.of(type.getRecordComponents())
                    .map(RecordComponent::getGenericType)
                    .toArray(Type[]::new);
            api.add(COMPONENTS + names(components) + ")", 0);
        }
        for (Constructor<?> constructor : type.getDeclaredConstructors()) {
            if (isVisible(constructor.getModifiers())) {
                api.add("new" + parameters(constructor), constructor.getModifiers());
            }
        }
        Stream.of(type.getMethods()).forEach(method -> api.addMethod(method, extendable));
        Stream.of(type.getFields()).forEach(api::addField);
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            Stream.of(owner.getDeclaredMethods())
                    .filter(method -> Modifier.isProtected(method.getModifiers()))
                    .forEach(method -> api.addMethod(method, extendable));
            Stream.of(owner.getDeclaredFields())
                    .filter(field -> Modifier.isProtected(field.getModifiers()))
                    .forEach(api::addField);
        }
        return api;
    }

    static boolean isVisible(Class<?> type) {
        return isVisible(type.getModifiers())
                && (type.getEnclosingClass() == null || isVisible(type.getEnclosingClass()));
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    private static boolean isJdk(Class<?> type) {
        return type.getName().startsWith("java.");
    }

    private void addSupertypes(Class<?> type) {
        Stream.concat(Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()))
                .forEach(parent -> {
                    Class<?> raw =
                            (Class<?>) (parent instanceof ParameterizedType generic ? generic.getRawType() : parent);
                    if (isVisible(raw) && raw != Object.class) {
                        add("is " + parent.getTypeName(), 0);
                    }
                    addSupertypes(raw);
                });
    }

    private void addMethod(Method method, boolean extendable) {
        int modifiers = method.getModifiers();
        // The JDK's own methods vary with its version, and every object keeps those of Object.
        if ((isJdk(method.getDeclaringClass()) && !Modifier.isAbstract(modifiers))
                || Set.of("toString()", "hashCode()", "equals(java.lang.Object)")
                        .contains(method.getName() + parameters(method))) {
            return;
        }
        add(
                method.getName() + parameters(method) + result(modifiers, method.getGenericReturnType()),
                extendable ? modifiers : modifiers & Modifier.PROTECTED);
    }

    private void addField(Field field) {
        add(field.getName() + result(field.getModifiers(), field.getGenericType()), field.getModifiers());
    }

    private void add(String signature, int modifiers) {
        String restrictions = Modifier.toString(modifiers & (Modifier.PROTECTED | Modifier.FINAL | Modifier.ABSTRACT));
        members.putIfAbsent(signature, words(restrictions));
    }

    private static Set<String> words(String text) {
        return text.isEmpty() ? Set.of() : new TreeSet<>(List.of(text.split(" ", -1)));
    }

    private static String result(int modifiers, Type type) {
        return (Modifier.isStatic(modifiers) ? ": static " : ": ") + type.getTypeName();
    }

    private static String parameters(Executable executable) {
        String checked = Stream.of(executable.getExceptionTypes())
                .filter(type -> !RuntimeException.class.isAssignableFrom(type) && !Error.class.isAssignableFrom(type))
                .map(type -> " throws " + type.getName())
                .sorted()
                .collect(Collectors.joining());
        return variables(executable.getTypeParameters()) + "(" + names(executable.getGenericParameterTypes())
                + (executable.isVarArgs() ? "...)" : ")") + checked;
    }

    private static String variables(TypeVariable<?>[] variables) {
        return Stream.of(variables)
                .map(variable -> "<" + variable.getName() + " extends " + names(variable.getBounds()) + ">")
                .collect(Collectors.joining());
    }

    private static String names(Type[] types) {
        return Stream.of(types).map(Type::getTypeName).collect(Collectors.joining(", "));
    }

    /** Lists the changes from these signatures to the current ones that would break a user's program. */
    List<String> breaksIn(ApiSignatures current) {
        List<String> breaks = new ArrayList<>();
        members.forEach((signature, restrictions) -> {
            Set<String> now = current.members.get(signature);
            if (now == null) {
                breaks.add("removed or changed: " + signature);
            } else if (!restrictions.containsAll(now)) {
                breaks.add("now " + String.join(" ", now) + ": " + signature);
            }
        });
        current.members.forEach((signature, restrictions) -> {
            if (restrictions.contains("abstract") && !members.containsKey(signature)) {
                breaks.add("new and abstract: " + signature);
            }
            // A record pattern names every component. The files of releases up to 0.5 show them only as a constructor.
            if (signature.startsWith(COMPONENTS) && !members.containsKey(signature.replace(COMPONENTS, "new("))) {
                breaks.add(OTHER_COMPONENTS + signature);
            }
        });
        return breaks;
    }

    /** Formats one type's section of a signature file. */
    List<String> format(String typeName) {
        List<String> lines = new ArrayList<>(List.of(typeName));
        members.forEach((signature, restrictions) -> lines.add(
                INDENT + signature + (restrictions.isEmpty() ? "" : SEPARATOR + String.join(" ", restrictions))));
        return lines;
    }

    /** Parses a signature file into signatures by type name. */
    static Map<String, ApiSignatures> parse(List<String> lines) {
        Map<String, ApiSignatures> types = new TreeMap<>();
        ApiSignatures api = new ApiSignatures();
        for (String line : lines) {
            if (line.startsWith(INDENT)) {
                String[] parts = line.strip().split(Pattern.quote(SEPARATOR), -1);
                api.members.put(parts[0], words(parts.length > 1 ? parts[1] : ""));
            } else {
                api = new ApiSignatures();
                types.put(line, api);
            }
        }
        return types;
    }
}
