package io.tidemark.tools.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the links of every Markdown file, and the pages that sources and scripts name. */
final class LinksTest {
    private static final Path ROOT = Path.of("../..");
    private static final Pattern SKIPPED = Pattern.compile("target|demo-.*|\\.git|\\.idea");
    private static final Pattern SOURCE = Pattern.compile("[^.]+|.*\\.(java|xml|sh|txt|properties|html|js|py|ya?ml)");
    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
    private static final Pattern CODE_SPAN = Pattern.compile("`[^`\\n]*`");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
    /** The target of an inline link or image, of a link definition, or of an HTML attribute. */
    private static final Pattern LINK = Pattern.compile("(?m)(?:]\\(|^\\[[^]^]+]: +|\\b(?:src|href)=\")([^)\"\\s]+)");

    private static final Pattern URL = Pattern.compile("[a-z]+:.*");
    private static final Pattern PAGE_PATH = Pattern.compile("(?<![\\w-])(docs/[\\w/.-]+\\.md(?:#[\\w-]+)?)");

    @Test
    void shouldResolveEveryLink() throws IOException {
        assertTrue(files(ROOT).contains(ROOT.resolve("docs/internals/testing.md")));
        assertEquals(List.of(), brokenLinks(ROOT));
    }

    @Test
    void shouldResolveEveryLinkInTheCliArchive(@TempDir Path archive) throws IOException {
        String descriptor = Files.readString(Path.of("src/dist/assembly.xml"));
        List<String> includes = find(Pattern.compile("<include>(.*)</include>"), descriptor);
        PathMatcher packaged = ROOT.getFileSystem().getPathMatcher("glob:{" + String.join(",", includes) + "}");
        for (Path file : files(ROOT)) {
            Path name = ROOT.relativize(file);
            if (packaged.matches(name)) {
                Files.createDirectories(archive.resolve(name).getParent());
                Files.copy(file, archive.resolve(name));
            }
        }

        assertTrue(Files.exists(archive.resolve("CHANGELOG.md")));
        assertTrue(files(archive).stream().anyMatch(file -> file.endsWith("schema.sql")));
        assertEquals(List.of(), brokenLinks(archive), "add each linked file to assembly.xml");
    }

    @Test
    void shouldReportEachKindOfBrokenLink(@TempDir Path root) throws IOException {
        // The directory name is inserted, so that this file names no missing page itself.
        String docs = "docs";
        Path deep = Files.createDirectories(root.resolve(docs).resolve("a/b/c"));
        Files.writeString(deep.resolve("page.md"), """
                # A `title`
                ## Twice
                ## Twice
                [ok](#a-title) [ok](page.md#twice-1) [ok](../c) [ok](https://example.com/x.md) `[code](span.md)`
                ```sh
                # comment [code](block.md)
                ```
                [page](gone.md) ![image](gone.png "Title") [anchor](#comment) [anchor](#twice-2) <img src="gone.svg">
                [definition]: undefined.md
                """);
        Files.writeString(root.resolve("script"), "# %1$s/a/b/c/page.md#twice, %1$s/OLD.md".formatted(docs));
        Files.writeString(deep.resolve("Source.java"), "// ../%s/a/b/c/page.md#gone".formatted(docs));

        assertEquals(
                List.of(
                        docs + "/a/b/c/page.md#gone",
                        "gone.md",
                        "gone.png",
                        "#comment",
                        "#twice-2",
                        "gone.svg",
                        "undefined.md",
                        docs + "/OLD.md"),
                brokenLinks(root).stream().map(line -> line.split(": ", 2)[1]).toList());
    }

    private static List<String> brokenLinks(Path root) throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path file : files(root)) {
            String name = file.getFileName().toString();
            if (name.endsWith(".md")) {
                for (String link : find(LINK, CODE_SPAN.matcher(prose(file)).replaceAll(""))) {
                    String target = link.startsWith("#") ? name + link : link;
                    if (!URL.matcher(link).matches() && !exists(file.resolveSibling("."), target)) {
                        broken.add(file + ": " + link);
                    }
                }
            }
            if (name.endsWith(".md") || SOURCE.matcher(name).matches()) {
                for (String path : find(PAGE_PATH, new String(Files.readAllBytes(file), UTF_8))) {
                    if (!exists(root, path)) {
                        broken.add(file + ": " + path);
                    }
                }
            }
        }
        return broken;
    }

    private static boolean exists(Path directory, String link) throws IOException {
        String[] parts = link.split("#", 2);
        Path target = directory.resolve(parts[0]);
        return Files.exists(target)
                && (parts.length == 1
                        || (Files.isRegularFile(target) && anchors(target).contains(parts[1])));
    }

    /** Returns the anchors that GitHub gives to the headings. It numbers those that repeat. */
    private static Set<String> anchors(Path page) throws IOException {
        Set<String> anchors = new HashSet<>();
        for (String heading : find(HEADING, prose(page))) {
            String name =
                    heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
            String anchor = name;
            for (int repeat = 1; !anchors.add(anchor); repeat++) {
                anchor = name + "-" + repeat;
            }
        }
        return anchors;
    }

    private static String prose(Path page) throws IOException {
        return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
    }

    /** Lists the files at any depth. Build output is not entered, because other modules write it meanwhile. */
    private static List<Path> files(Path directory) throws IOException {
        List<Path> files = new ArrayList<>();
        try (Stream<Path> entries = Files.list(directory)) {
            for (Path entry : entries.sorted().toList()) {
                if (Files.isSymbolicLink(entry)
                        || SKIPPED.matcher(entry.getFileName().toString()).matches()) {
                    continue;
                }
                files.addAll(Files.isDirectory(entry) ? files(entry) : List.of(entry));
            }
        }
        return files;
    }

    private static List<String> find(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }
}
