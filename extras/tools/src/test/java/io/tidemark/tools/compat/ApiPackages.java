package io.tidemark.tools.compat;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/** The API as the guide lists it. */
public final class ApiPackages {
    private ApiPackages() {}

    /** Returns the names of packages and of single types. */
    static List<String> listed() throws IOException {
        String page = Files.readString(Path.of("../../docs/guide/embedding.md"));
        return Pattern.compile("`(io\\.tidemark\\.[\\w.]+)`")
                .matcher(page.substring(page.indexOf("## Which packages are API")))
                .results()
                .map(name -> name.group(1))
                .toList();
    }

    /** Describes the API on the class path. Leaves out types that are marked internal, and members that name one. */
    public static List<String> signatures(ImportOption jars) throws IOException {
        Pattern files = Pattern.compile(".*/(" + String.join("|", listed()).replace('.', '/') + ")(/[^/]+)?\\.class");
        List<JavaClass> types = ArchConfiguration.withThreadLocalScope(configuration -> {
            // Importing all that the API's classes use would take much longer.
            configuration.setResolveMissingDependenciesFromClassPath(false);
            return new ClassFileImporter()
                            .withImportOption(jars)
                            .withImportOption(location -> location.matches(files))
                            .importPackages("io.tidemark")
                            .stream()
                            .sorted(Comparator.comparing(JavaClass::getName))
                            .toList();
        });
        List<Pattern> internal = types.stream()
                .filter(type -> type.isAnnotatedWith("org.jetbrains.annotations.ApiStatus$Internal"))
                .map(type -> Pattern.compile(Pattern.quote(type.getName()) + "\\b"))
                .toList();
        return types.stream()
                .map(JavaClass::reflect)
                .filter(type -> ApiSignatures.isVisible(type) && namesNone(type.getName(), internal))
                .flatMap(type -> ApiSignatures.of(type).format(type.getName()).stream())
                .filter(line -> namesNone(line, internal) && !line.contains(".internal."))
                .toList();
    }

    private static boolean namesNone(String text, List<Pattern> names) {
        return names.stream().noneMatch(name -> name.matcher(text).find());
    }
}
