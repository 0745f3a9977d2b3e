import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import javax.tools.ToolProvider;

/**
 * A build step that puts {@code ApiStatus.Internal} on the relocated and generated packages of a jar. They have no
 * source to annotate, and IDEs do not apply a package's annotation to its subpackages.
 */
final class MarkInternal {
    public static void main(String[] arguments) throws IOException {
        Path jar = Path.of(arguments[0]);
        Path work = Files.createDirectories(jar.resolveSibling("mark-internal"));
        Path marked = work.resolve("marked.jar");
        try (var in = new ZipFile(jar.toFile());
                var out = new ZipOutputStream(Files.newOutputStream(marked))) {
            List<String> infos = in.stream()
                    .map(ZipEntry::getName)
                    .filter(name -> name.matches("io/tidemark/(shaded|wire/sbe)/.*\\.class"))
                    .map(name -> name.replaceFirst("[^/]+$", "package-info.class"))
                    .distinct()
                    .toList();
            compile(infos, work);
            for (ZipEntry entry : Collections.list(in.entries())) {
                if (!infos.contains(entry.getName())) {
                    out.putNextEntry(entry);
                    in.getInputStream(entry).transferTo(out);
                }
            }
            for (String info : infos) {
                var entry = new ZipEntry(info);
                // Keeps the build reproducible.
                entry.setTimeLocal(in.getEntry("META-INF/MANIFEST.MF").getTimeLocal());
                out.putNextEntry(entry);
                Files.copy(work.resolve(info), out);
            }
        }
        Files.move(marked, jar, StandardCopyOption.REPLACE_EXISTING);
    }

    private static void compile(List<String> infos, Path work) throws IOException {
        List<String> command = new ArrayList<>(List.of("--release", "17", "-proc:none"));
        for (String info : infos) {
            String directory = info.substring(0, info.lastIndexOf('/'));
            Path source = Files.createDirectories(work.resolve(directory)).resolve("package-info.java");
            String name = directory.replace('/', '.');
            Files.writeString(source, "@org.jetbrains.annotations.ApiStatus.Internal package " + name + ";");
            command.add(source.toString());
        }
        if (ToolProvider.getSystemJavaCompiler().run(null, null, null, command.toArray(String[]::new)) != 0) {
            throw new IOException("cannot compile the package annotations: directory=" + work);
        }
    }
}
