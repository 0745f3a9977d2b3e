package io.tidemark.tools.manual;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
    private static final Pattern TYPE_NAME = Pattern.compile("(?m)^(?:\\w+ )*(?:class|record|interface|enum) (\\w+)");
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
            import io.tidemark.coordination.internal.TlsMaterial;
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

    private final GuidePages pages;
    private final Map<GuideBlock, List<String>> sources = new LinkedHashMap<>();

    /** The block that declares each top-level type. All blocks share one package, so others can use it. */
    private final Map<String, GuideBlock> types = new HashMap<>();

    GuideCompiler(GuidePages pages) {
        this.pages = pages;
        for (GuideBlock block : pages.blocks()) {
            sources.put(block, generate(block, pages.script(block)));
            if (TYPES.matcher(block.code()).lookingAt()) {
                TYPE_NAME.matcher(block.code()).results().forEach(name -> types.put(name.group(1), block));
            }
        }
    }

    /** Compiles the blocks, and those whose types they use. */
    void compile(List<GuideBlock> blocks, Path classes, List<String> lint) throws IOException {
        List<JavaFileObject> units = withTypes(blocks).stream()
                .flatMap(block -> sources.get(block).stream().map(text -> source(block, text)))
                .toList();
        var compiler = ToolProvider.getSystemJavaCompiler();
        var messages = new StringWriter();
        var options = new ArrayList<>(lint);
        options.addAll(List.of("-proc:none", "-cp", System.getProperty("java.class.path"), "-d", classes.toString()));
        try (var files = compiler.getStandardFileManager(null, null, null)) {
            assertTrue(
                    compiler.getTask(messages, files, null, options, null, units)
                            .call(),
                    messages::toString);
        }
    }

    /** Returns all the code that a block runs, without what depends on its place, its comments or its layout. */
    Set<String> program(GuideBlock block) {
        return withTypes(List.of(block)).stream()
                .map(each -> pages.script(each).isRunElsewhere() + " "
                        + code(each).replace(each.className(), "Example").replaceAll("\\s+", " "))
                .collect(Collectors.toSet());
    }

    private List<GuideBlock> withTypes(List<GuideBlock> blocks) {
        List<GuideBlock> all = new ArrayList<>(blocks);
        for (int i = 0; i < all.size(); i++) {
            for (String word : code(all.get(i)).split("\\W+", -1)) {
                GuideBlock declaration = types.get(word);
                if (declaration != null && !all.contains(declaration)) {
                    all.add(declaration);
                }
            }
        }
        return all;
    }

    private String code(GuideBlock block) {
        return withoutComments(String.join("\n", sources.get(block)));
    }

    private List<String> generate(GuideBlock block, GuideScript script) {
        List<String> texts = new ArrayList<>();
        String code = pages.common().rewrite(script.rewrite(block.code())).replace("SELF", block.className() + ".self");
        Matcher outside = OUTSIDE.matcher(withoutComments(code));
        if (!script.isRunElsewhere() && outside.find()) {
            fail(block + " would use " + outside.group() + "; replace it in guide-examples.txt");
        }
        String imports = IMPORTS + (block.page().matches("guide/(log|local-queue).*") ? LOG : CLIENT);
        String lines = "\n".repeat(block.line());
        String body;
        if (TYPES.matcher(code).lookingAt()) {
            texts.add((code.startsWith("import ") ? "" : imports) + lines + code);
            body = lines + (script.lines().isEmpty() ? start(block) : script.before() + script.after());
        } else {
            String check = script.lines().isEmpty() && uses(code, "process") ? "awaitProcessed();" : script.after();
            body = script.before() + lines + code + "\n" + closeLater(code) + check;
        }
        String name = block.className();
        texts.add(imports + "public class " + name + " extends " + GuideContext.class.getName() + " { static " + name
                + " self; public " + name + "(Path root) throws Exception { super(root); self = this; } "
                + fields(withoutComments(body)) + "public void run() throws Exception { " + body + "}}");
        return texts;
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
        List<String> all = pages.common().code();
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
