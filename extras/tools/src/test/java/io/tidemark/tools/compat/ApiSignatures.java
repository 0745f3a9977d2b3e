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
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes the public and protected members of a type, including those that it inherits. */
final class ApiSignatures {
    /** Maps each signature to those of the modifiers abstract, final and protected that it has. */
    private final Map<String, String> members = new TreeMap<>();

    private ApiSignatures() {}

    static ApiSignatures of(Class<?> type) {
        ApiSignatures api = new ApiSignatures();
        boolean extendable = !Modifier.isFinal(type.getModifiers()) && !type.isSealed() && !type.isEnum();
        String kind = type.isInterface() ? "interface" : "class";
        int modifiers = extendable ? type.getModifiers() : (type.getModifiers() & Modifier.PROTECTED) | Modifier.FINAL;
        api.add(kind + variables(type.getTypeParameters()), modifiers);
        api.addSupertypes(type);
        if (type.isRecord()) {
            Type[] components = Stream.of(type.getRecordComponents())
                    .map(RecordComponent::getGenericType)
                    .toArray(Type[]::new);
            api.add("components(" + names(components) + ")", 0);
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
        members.putIfAbsent(
                signature, Stream.of(restrictions.split(" ", -1)).sorted().collect(Collectors.joining(" ")));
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

    /** Formats one type's section of a signature file. */
    List<String> format(String typeName) {
        List<String> lines = new ArrayList<>(List.of(typeName));
        members.forEach((signature, restrictions) ->
                lines.add("  " + signature + (restrictions.isEmpty() ? "" : " | " + restrictions)));
        return lines;
    }
}
