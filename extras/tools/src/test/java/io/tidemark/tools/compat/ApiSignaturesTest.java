package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compiles two versions of a type and checks the verdict of the compatibility check. */
class ApiSignaturesTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            class A { public void m() {} }       | class A { void m() {} }                   | removed or changed: m
            class A { public void m() {} }       | class A { protected void m() {} }         | now protected: m
            class A { protected void m() {} }    | class A {}                                | removed or changed: m
            class A { public void m() {} }       | class A { public final void m() {} }      | now final: m
            class A { public void m() {} }       | class A { public static void m() {} }     | removed or changed: m
            class A { public int f; }            | class A { public final int f = 1; }       | now final: f
            class A {}                           | final class A {}                          | now final: class
            class A {}                           | abstract class A {}                       | now abstract: class
            class A implements Cloneable {}      | class A {}                                | removed or changed: is
            record A(int a) {}                   | record A(int a, int b) {}                 | removed or changed: new
            record A() {}                        | record A(int a) { public A() {this(0);} } | other record components
            enum A { X, Y }                      | enum A { X }                              | removed or changed: Y
            interface A { int m(); }             | interface A { long m(); }                 | removed or changed: m
            interface A { Class<Long> m(); }     | interface A { Class<Byte> m(); }          | removed or changed: m
            interface A { void m(int... a); }    | interface A { void m(int[] a); }          | removed or changed: m
            interface A { int m(); }             | interface A { int m() throws Exception; } | removed or changed: m
            interface A { default void m() {} }  | interface A { void m(); }                 | now abstract: m
            interface A {}                       | interface A { void m(); }                 | new and abstract: m
            interface A {}                       | interface A extends Runnable {}           | new and abstract: run
            """)
    @Tag("slow")
    void shouldDetectABreak(String before, String after, String expected) throws Exception {
        List<String> breaks = compile(before).breaksIn(compile(after));
        assertTrue(breaks.stream().anyMatch(found -> found.startsWith(expected)), breaks::toString);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            interface A { void m(); }         | interface A { default void m() {} default void n() {} }
            interface A { void m(); }         | interface A extends B {} interface B { void m(); }
            class A { protected void m() {} } | class A { public void m() {} }
            record A(int a) {}                | record A(int a) { public A() { this(0); } }
            enum A { X }                      | enum A { X, Y }
            """)
    @Tag("slow")
    void shouldAcceptACompatibleChange(String before, String after) throws Exception {
        assertEquals(List.of(), compile(before).breaksIn(compile(after)));
    }

    private ApiSignatures compile(String source) throws Exception {
        Path file = Files.writeString(directory.resolve("A.java"), "public " + source);
        assertEquals(
                0,
                ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", directory.toString(), file.toString()));
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {directory.toUri().toURL()}, null)) {
            return Objects.requireNonNull(
                    ApiSignatures.parse(ApiSignatures.of(loader.loadClass("A")).format("A"))
                            .get("A"));
        }
    }
}
