package io.tidemark.tools.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * Compiles each block, with its script, into a subclass of {@link GuideContext}. The sources have the name and the line
 * numbers of their page, so compiler errors and stack traces point into the manual.
 */
final class GuideCompiler {
    private static final Pattern TYPES = Pattern.compile("(?:import|public class|class|record|interface|enum) ");
    private static final Pattern CLASS_NAME = Pattern.compile("(?m)^(?:public )?class (\\w+)");
    private static final Pattern ASSIGNED = Pattern.compile("(\\w+) = ");
    private static final Pattern TOP_LEVEL_VARIABLE = Pattern.compile("(?m)^[\\w.]+ (\\w+) = ");

    /** A string with a URI, a host and port, an IP address, "localhost" or an absolute path; or a fixed port. */
    private static final Pattern OUTSIDE = Pattern.compile(String.join(
            "|",
            "\"[^\"\\s]*(?:://|\\w:\\d|\\d\\.\\d+\\.\\d+\\.\\d|localhost)[^\"\\s]*\"",
            "(?<!Key\\.of\\()\"/[^\"]*\"",
            "[pP]ort\\([1-9]\\d*\\)"));

    private static final String IMPORTS = """
            import static java.nio.charset.StandardCharsets.UTF_8;
            import static org.junit.jupiter.api.Assertions.*;
            import com.fasterxml.jackson.core.type.TypeReference;
            import com.fasterxml.jackson.databind.ObjectMapper;
            import io.tidemark.backup.*;
            import io.tidemark.broker.*;
            import io.tidemark.coordination.*;
            import io.tidemark.coordination.spi.TlsMaterial;
            import io.tidemark.metrics.*;
            import io.tidemark.micrometer.*;
            import io.tidemark.security.*;
            import io.tidemark.statemachine.*;
            import io.tidemark.statemachine.Term;
            import java.io.*;
            import java.nio.ByteBuffer;
            import java.nio.file.*;
            import java.time.*;
            import java.util.*;
            import java.util.concurrent.*;
            import java.util.concurrent.atomic.*;
            """.replace('\n', ' ');

    // The two packages have exceptions of the same names.
    private static final String LOG = "import io.tidemark.log.*; ";
    private static final String CLIENT = "import io.tidemark.client.*; import io.tidemark.log.TopicPartition; "
            + "import io.tidemark.log.Compression; ";

    private final Map<String, GuideScript> scripts;
    private final GuideScript common;
    private final List<JavaFileObject> sources = new ArrayList<>();

    GuideCompiler(Map<String, GuideScript> scripts, GuideScript common) {
        this.scripts = scripts;
        this.common = common;
    }

    /** Fails on any message of the compiler, so an example must not use a deprecated method either. */
    void compile(List<GuideBlock> blocks, Path classes) throws IOException {
        blocks.forEach(block -> add(block, scripts.getOrDefault(block.key(), GuideScript.NONE)));
        var compiler = ToolProvider.getSystemJavaCompiler();
        var messages = new StringWriter();
        String classPath = System.getProperty("java.class.path");
        var options = List.of("-proc:none", "-Xlint:deprecation", "-cp", classPath, "-d", classes.toString());
        try (var files = compiler.getStandardFileManager(null, null, null)) {
            compiler.getTask(messages, files, null, options, null, sources).call();
        }
        assertEquals("", messages.toString());
    }

    private void add(GuideBlock block, GuideScript script) {
        String code = common.rewrite(script.rewrite(block.code())).replace("SELF", block.className() + ".self");
        Matcher outside = OUTSIDE.matcher(withoutComments(code));
        if (!script.isRunElsewhere() && outside.find()) {
            fail(block + " would use " + outside.group() + "; replace it in guide-examples.txt");
        }
        String imports = IMPORTS + (block.page().matches("guide/(log|local-queue).*") ? LOG : CLIENT);
        String lines = "\n".repeat(block.line());
        String body;
        if (TYPES.matcher(code).lookingAt()) {
            sources.add(source(block, (code.startsWith("import ") ? "" : imports) + lines + code));
            body = lines + (script.lines().isEmpty() ? start(block) : script.before() + script.after());
        } else {
            String check = script.lines().isEmpty() && uses(code, "process") ? "awaitProcessed();" : script.after();
            body = script.before() + lines + code + "\n" + closeLater(code) + check;
        }
        String name = block.className();
        sources.add(source(
                block,
                imports + "public class " + name + " extends " + GuideContext.class.getName() + " { static " + name
                        + " self; public " + name + "(Path root) throws Exception { super(root); self = this; } "
                        + fields(withoutComments(body)) + "public void run() throws Exception { " + body + "}}"));
    }

    /** Returns the statement that runs a block which declares a class and has no script. */
    private static String start(GuideBlock block) {
        Matcher name = CLASS_NAME.matcher(block.code());
        if (name.find() && block.code().contains("@Test")) {
            return "runTests(" + name.group(1) + ".class);";
        }
        if (name.find(0) && block.code().contains(" main(")) {
            return name.group(1) + ".main(new String[] {dir.toString()});";
        }
        return fail(block + " declares types that nothing runs; add a script to guide-examples.txt");
    }

    /** Declares the common variables that the code uses without declaring them, and those that they need. */
    private String fields(String code) {
        String declarations = "";
        List<String> all = common.code();
        for (int i = all.size() - 1; i >= 0; i--) {
            String name = ASSIGNED.matcher(all.get(i))
                    .results()
                    .findFirst()
                    .orElseThrow()
                    .group(1);
            boolean isDeclared =
                    Pattern.compile("[\\w>\\]] " + name + " [=:]").matcher(code).find();
            if (!isDeclared && uses(declarations + code, name)) {
                declarations = all.get(i) + declarations;
            }
        }
        return declarations;
    }

    private static String closeLater(String code) {
        return TOP_LEVEL_VARIABLE
                .matcher(code)
                .results()
                .map(variable -> "own(" + variable.group(1) + ");")
                .collect(Collectors.joining());
    }

    private static boolean uses(String code, String name) {
        return Pattern.compile("(?<![.\\w\"])" + name + "\\b(?! ->)")
                .matcher(code)
                .find();
    }

    private static String withoutComments(String code) {
        return code.replaceAll("(?m)(^|\\s)//.*", "");
    }

    private static JavaFileObject source(GuideBlock block, String text) {
        return new SimpleJavaFileObject(URI.create("page:/" + block.page()), JavaFileObject.Kind.SOURCE) {
            @Override
            public CharSequence getCharContent(boolean ignoreEncodingErrors) {
                return text;
            }

            @Override
            public boolean isNameCompatible(String simpleName, JavaFileObject.Kind kind) {
                return !simpleName.endsWith("-info");
            }
        };
    }
}
