package io.tidemark.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The jars and the CLI archive have Tidemark's license, and those of the libraries in them. */
@Tag("slow")
final class LicensesIT {
    private static final String VERSION = System.getProperty("tidemark.version");
    private static final Path ROOT = Path.of("../..");
    private static final String SHADED = "io/tidemark/shaded/";

    /** A row of THIRD-PARTY.txt. */
    private record Library(String group, String artifact, String version, String license) {
        static List<Library> listedIn(Path directory) throws IOException {
            assertTrue(Files.exists(directory.resolve("NOTICE")), directory.toUri() + " has no NOTICE");
            return Pattern.compile("(?m)^(\\S+):(\\S+):(\\S+) \\| (.+) \\|")
                    .matcher(Files.readString(directory.resolve("THIRD-PARTY.txt")))
                    .results()
                    .map(row -> new Library(row.group(1), row.group(2), row.group(3), row.group(4)))
                    .toList();
        }

        /** The Apache License is Tidemark's own, and MIT-0 has no conditions. */
        void assertTextIn(Path directory) {
            String text = "licenses/" + group + ".txt";
            assertTrue(
                    license.matches("[^;]*Apache[^;]*2\\.0|MIT-0") || Files.exists(directory.resolve(text)),
                    () -> "add the license and the notices of " + this + " as " + text);
        }
    }

    /** These configure their resources or have test jars. The other modules only inherit from the parent POM. */
    @ParameterizedTest
    @ValueSource(strings = {"log-storage", "coordination-api", "coordination-zk", "replication", "extras/remote-s3"})
    void shouldHaveTheLicenseInEveryKindOfJar(Path module) throws IOException {
        String prefix = "tidemark-" + module.getFileName() + "-" + VERSION;
        for (Path jar : jars(ROOT.resolve(module).resolve("target"), prefix)) {
            assertLicensesInOwnJar(jar);
        }
    }

    @Test
    void shouldHaveTheLicenseOfEveryJarInTheCliArchive(@TempDir Path home) throws Exception {
        Path archive = ROOT.resolve("extras/tools/target/tidemark-" + VERSION + "-cli.tar.gz");
        var tar = new ProcessBuilder("tar", "-xzf", archive.toString(), "-C", home.toString(), "--strip-components=1");
        assertEquals(0, tar.start().waitFor());
        List<Library> listed = Library.listedIn(home);

        for (Path jar : jars(home.resolve("lib"), "")) {
            String name = jar.getFileName().toString();
            if (name.startsWith("tidemark-")) {
                assertLicensesInOwnJar(jar);
                continue;
            }
            Library library = find(listed, name, row -> name.startsWith(row.artifact() + "-" + row.version()));
            if (entries(jar, "META-INF/LICENSE.*").isEmpty()) {
                library.assertTextIn(home);
            }
        }
    }

    private static void assertLicensesInOwnJar(Path jar) throws IOException {
        try (FileSystem content = FileSystems.newFileSystem(jar)) {
            Path meta = content.getPath("META-INF");
            assertTrue(Files.exists(meta.resolve("LICENSE")), jar + " has no license");
            assertEquals(-1, Files.mismatch(ROOT.resolve("LICENSE"), meta.resolve("LICENSE")), jar.toString());
            List<String> relocated = entries(jar, SHADED + ".*\\.class");
            List<Library> listed = relocated.isEmpty() ? List.of() : Library.listedIn(meta);
            listed.forEach(library -> library.assertTextIn(meta));
            for (String name : relocated) {
                find(listed, name, row -> name.startsWith(SHADED + row.group().replace('.', '/')));
            }
        }
    }

    private static Library find(List<Library> listed, String file, Predicate<Library> owns) {
        return listed.stream()
                .filter(owns)
                .findFirst()
                .orElseThrow(() -> new AssertionError("THIRD-PARTY.txt lacks the library of " + file));
    }

    private static List<String> entries(Path jar, String pattern) throws IOException {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            return zip.stream()
                    .map(ZipEntry::getName)
                    .filter(Pattern.compile(pattern).asMatchPredicate())
                    .toList();
        }
    }

    private static List<Path> jars(Path directory, String prefix) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            List<Path> jars = files.filter(file -> file.getFileName().toString().startsWith(prefix))
                    .filter(file -> file.toString().endsWith(".jar"))
                    .toList();
            assertFalse(jars.isEmpty(), directory + " has no jars");
            return jars;
        }
    }
}
