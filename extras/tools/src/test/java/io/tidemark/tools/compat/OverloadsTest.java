package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ExpressionStatementTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.type.ArrayType;
import javax.lang.model.type.DeclaredType;
import javax.lang.model.type.TypeMirror;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A new overload must not break a call whose arguments have no type, such as Mockito's {@code any()}. The compiler
 * resolves each such call twice: among the overloads in a release's {@code api.txt}, and in today's code. If it finds a
 * method in the release, it must find the same one today, or else a stub would not compile or have no effect.
 */
@Tag("slow")
class OverloadsTest {
    /** Both overloads of these calls are released, and no third can be more specific. The upgrade notes list them. */
    private static final Set<String> KNOWN = Set.of(
            "io.tidemark.broker.Broker.start(any(), any()): ambiguous",
            "io.tidemark.client.Client.connect(any()): ambiguous",
            "io.tidemark.client.Producer.send(any(), any(), any()): ambiguous");

    private static final String AMBIGUOUS = "ambiguous";
    private static final Set<String> NUMBERS = Set.of("byte", "short", "char", "int", "long", "float", "double");

    /** The line with a record's components is no method. */
    private static final Pattern MEMBER = Pattern.compile(" {2}(?!components\\()(\\w+)\\(([^)]+)\\)(.*)");

    private static final Pattern TYPE_ARGUMENTS = Pattern.compile("<[^<>]*>");

    @TempDir
    Path directory;

    /** A call, and the erased parameter lists that its method or constructor had in a release. */
    private record Call(String type, String name, boolean isStatic, String arguments, Set<String> overloads) {
        String today() {
            if (name.equals("new")) {
                return "new " + type + arguments;
            }
            return (isStatic ? type : "((" + type + ") null)") + "." + name + arguments;
        }
    }

    @Test
    void shouldResolveUntypedArgumentsAsEveryReleaseDid() throws IOException {
        Set<Call> calls = new LinkedHashSet<>();
        try (Stream<Path> releases = Files.list(Path.of("src/test/resources/released"))) {
            for (Path api : releases.map(release -> release.resolve("api.txt"))
                    .filter(Files::exists)
                    .toList()) {
                calls.addAll(calls(Files.readAllLines(api)));
            }
        }

        assertTrue(calls.size() > 500, () -> "too few calls: count=" + calls.size());
        assertEquals(
                new TreeSet<>(KNOWN),
                broken(calls),
                "a new overload breaks a released call; give it another name or another number of parameters");
    }

    @Test
    void shouldFindAmbiguousAndRedirectedCalls() throws IOException {
        List<String> api = List.of(
                "java.lang.StringBuilder",
                "  append(java.lang.String): java.lang.StringBuilder",
                "  indexOf(java.lang.String, int): int",
                "  insert(int, char[]): java.lang.StringBuilder",
                "  insert(int, java.lang.String): java.lang.StringBuilder",
                "java.lang.String",
                "  valueOf(java.lang.Object): static java.lang.String");

        assertEquals(
                Set.of(
                        "java.lang.StringBuilder.append(any()): ambiguous",
                        "java.lang.String.valueOf(any()): calls (char[])"),
                broken(calls(api)));
    }

    private static Set<Call> calls(List<String> api) {
        Map<String, Set<String>> overloads = new TreeMap<>();
        List<Call> found = new ArrayList<>();
        String type = "";
        boolean isAbstract = false;
        for (String line : api) {
            String erased = erase(line);
            Matcher member = MEMBER.matcher(erased);
            if (!line.startsWith(" ")) {
                type = erased;
                isAbstract = false;
            } else if (erased.startsWith("  class |")) {
                isAbstract = erased.contains("abstract");
            } else if (member.matches() && !member.group(3).matches(".*\\|.*protected.*")) {
                String name = member.group(1);
                // A type variable is the only name that starts with a capital letter.
                String parameters = member.group(2).replaceAll("(?<![\\w.])[A-Z]\\w*", "java.lang.Object");
                Set<String> all = overloads.computeIfAbsent(type + "." + name, key -> new TreeSet<>());
                all.add(parameters.replace("[]...", "..."));
                String arguments = Stream.of(parameters.split(", ", -1))
                        .map(OverloadsTest::argument)
                        .collect(Collectors.joining(", ", "(", ")"));
                if (arguments.contains("any()") && !(isAbstract && name.equals("new"))) {
                    found.add(new Call(type, name, member.group(3).contains(": static "), arguments, all));
                }
            }
        }
        // The calls can be hashed only now that their sets of overloads are complete.
        return new LinkedHashSet<>(found);
    }

    private static String erase(String line) {
        String shorter = TYPE_ARGUMENTS.matcher(line).replaceAll("");
        return shorter.equals(line) ? line.replace('$', '.') : erase(shorter);
    }

    private static String argument(String type) {
        if (NUMBERS.contains(type)) {
            return "(" + type + ") 0";
        }
        return type.equals("boolean") ? "false" : "any()";
    }

    /** Describes the calls that had a method in their release, and have another or none today. */
    private Set<String> broken(Set<Call> calls) throws IOException {
        List<String> source = new ArrayList<>(List.of("class Calls { static <T> T any() { return null; }"));
        Map<Call, Long> lines = new HashMap<>();
        for (Call call : calls) {
            String released = "Released" + source.size();
            source.add("interface " + released + " {"
                    + call.overloads().stream().map(OverloadsTest::declare).collect(Collectors.joining()) + "}"
                    + " void call(" + released + " released) throws Throwable { released.call" + call.arguments()
                    + ";");
            lines.put(call, (long) source.size());
            source.add(call.today() + "; }");
        }
        source.add("}");

        Map<Long, String> outcomes = resolve(Files.write(directory.resolve("Calls.java"), source));
        Set<String> broken = new TreeSet<>();
        lines.forEach((call, line) -> {
            String then = outcomes.get(line);
            String now = outcomes.get(line + 1);
            if (!then.equals(AMBIGUOUS) && !(then.startsWith("calls") && then.equals(now))) {
                broken.add(call.type() + "." + call.name() + call.arguments() + ": " + now);
            }
        });
        return broken;
    }

    private static String declare(String parameters) {
        List<String> named = new ArrayList<>();
        for (String type : parameters.split(", ", -1)) {
            named.add(type + " p" + named.size());
        }
        return "void call(" + String.join(", ", named) + ");";
    }

    /** Returns for each line the parameters of the method that it calls, or else its error. */
    private static Map<Long, String> resolve(Path source) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        DiagnosticCollector<JavaFileObject> diagnostics = new DiagnosticCollector<>();
        List<String> options =
                List.of("-proc:none", "-Xmaxerrs", "100000", "-classpath", System.getProperty("java.class.path"));
        Map<Long, String> outcomes = new HashMap<>();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
            JavacTask task = (JavacTask)
                    compiler.getTask(null, files, diagnostics, options, null, files.getJavaFileObjects(source));
            CompilationUnitTree unit = task.parse().iterator().next();
            task.analyze();
            Trees trees = Trees.instance(task);
            new TreePathScanner<Void, Void>() {
                @Override
                public Void visitExpressionStatement(ExpressionStatementTree statement, Void unused) {
                    TreePath call = new TreePath(getCurrentPath(), statement.getExpression());
                    if (trees.getElement(call) instanceof ExecutableElement method) {
                        long start = trees.getSourcePositions().getStartPosition(unit, statement);
                        outcomes.put(
                                unit.getLineMap().getLineNumber(start),
                                method.getParameters().stream()
                                        .map(parameter -> name(parameter.asType()))
                                        .collect(Collectors.joining(", ", "calls (", ")")));
                    }
                    return null;
                }
            }.scan(unit, null);
        }
        for (Diagnostic<?> error : diagnostics.getDiagnostics()) {
            if (error.getKind() == Diagnostic.Kind.ERROR) {
                boolean isAmbiguous = error.getCode().equals("compiler.err.ref.ambiguous");
                outcomes.put(error.getLineNumber(), isAmbiguous ? AMBIGUOUS : error.getMessage(null));
            }
        }
        return outcomes;
    }

    private static String name(TypeMirror type) {
        return switch (type.getKind()) {
            case ARRAY -> name(((ArrayType) type).getComponentType()) + "[]";
            case DECLARED -> ((DeclaredType) type).asElement().toString();
            case TYPEVAR -> "java.lang.Object";
            default -> type.toString();
        };
    }
}
