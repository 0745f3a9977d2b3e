package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads the sources, because not every library is on this module's class path. */
@Tag("slow")
final class ApiPackagesTest {
    private static final Path ROOT = Path.of("../..");
    private static final String ADVICE = "either list it in docs/guide/embedding.md or add @ApiStatus.Internal: ";
    private static final Pattern STARTS_WITH_TYPE = Pattern.compile("[/*\\s]+(Start with )?\\{@link ");

    @Test
    void shouldEitherListOrMarkEachPackage() throws IOException {
        List<String> listed = ApiPackages.listed();
        Set<String> unseen = new TreeSet<>(listed);
        for (Path file : librarySources()) {
            String type = file.toString().replaceAll("[/\\\\]", ".").replaceAll(".*\\.main\\.java\\.|\\.java$", "");
            String name = type.substring(0, type.lastIndexOf('.'));
            unseen.removeAll(List.of(type, name));
            if (name.equals("io.tidemark.wire")) {
                // A mark on this package would also apply to ErrorCode.
                String source = Files.readString(file);
                assertEquals(source.contains("\npublic ") && !listed.contains(type), isMarked(source), ADVICE + type);
            } else {
                String info = Files.readString(file.resolveSibling("package-info.java"));
                assertNotEquals(listed.contains(name), isMarked(info), ADVICE + name);
                assertTrue(
                        isMarked(info) || STARTS_WITH_TYPE.matcher(info).lookingAt(),
                        "start the package's comment with its main types: " + name);
            }
        }
        assertEquals(Set.of(), unseen);
    }

    private static boolean isMarked(String source) {
        return source.contains("\n@ApiStatus.Internal");
    }

    private static List<Path> librarySources() throws IOException {
        String bom = Files.readString(ROOT.resolve("extras/bom/pom.xml"));
        var modules = Pattern.compile("<module>(.+)</module>").matcher(Files.readString(ROOT.resolve("pom.xml")));
        List<Path> sources = new ArrayList<>();
        while (modules.find()) {
            Path module = ROOT.resolve(modules.group(1));
            if (!module.endsWith("bom") && bom.contains(">tidemark-" + module.getFileName() + "<")) {
                try (Stream<Path> files = Files.walk(module.resolve("src/main/java/io"))) {
                    files.filter(file -> file.toString().endsWith(".java")).forEach(sources::add);
                }
            }
        }
        return sources;
    }
}
