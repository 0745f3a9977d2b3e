package io.tidemark.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.tidemark.testing.NewestRelease;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;

/**
 * The starter keeps the properties, bean names and public classes of the newest release, and the methods of
 * {@link TidemarkListener}, {@link TidemarkTemplate} and {@link ListenerRegistry}. The file {@code spring.txt} lists
 * them.
 */
@Tag("slow")
final class ReleasedNamesTest {
    private static final Pattern PROPERTY = Pattern.compile("\"name\" : \"([^\"]+)\"");

    /** Records the names of the starter on the class path. Takes the release's directory. */
    public static void main(String[] args) throws IOException {
        Files.write(Path.of(args[0], "spring.txt"), names());
    }

    @Test
    void shouldKeepEveryName() throws IOException {
        Set<String> missing = NewestRelease.in(Path.of("../..")).promised("spring.txt");

        assertTrue(missing.removeAll(names()));
        assertEquals(Set.of(), missing, NewestRelease.ADVICE);
    }

    /** The properties have a checked-in file of their own. */
    @Test
    void shouldListTodaysApi() throws IOException {
        Path file = Path.of("../../docs/reference/api-spring.txt");
        List<String> api =
                names().stream().filter(name -> !name.startsWith("property ")).toList();
        if (Boolean.getBoolean("tidemark.regenerate")) {
            Files.writeString(file, String.join("\n", api) + "\n");
        }

        assertEquals(Files.readAllLines(file), api, "run ./verify --test ReleasedNamesTest -Dtidemark.regenerate");
    }

    private static Set<String> names() throws IOException {
        Set<String> names = new TreeSet<>();
        // The first such file on the class path is the starter's own.
        try (InputStream in = PropertyNames.class.getResourceAsStream("/META-INF/spring-configuration-metadata.json")) {
            PROPERTY.matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                    .results()
                    .forEach(property -> names.add("property " + property.group(1)));
        }
        for (JavaClass type : new ClassFileImporter()
                .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                .importPackages("io.tidemark.spring")) {
            if (type.isTopLevelClass() && type.getModifiers().contains(JavaModifier.PUBLIC)) {
                names.add("class " + type.getName());
            }
            type.getMethods().stream()
                    .filter(method -> method.isAnnotatedWith(Bean.class))
                    .forEach(method -> names.add("bean " + method.getName()));
        }
        for (Class<?> type : List.of(TidemarkListener.class, TidemarkTemplate.class, ListenerRegistry.class)) {
            Stream.<Executable>concat(Stream.of(type.getConstructors()), Stream.of(type.getDeclaredMethods()))
                    .filter(member -> Modifier.isPublic(member.getModifiers()))
                    .forEach(member -> names.add("member " + member.toGenericString()));
        }
        // These share a line, so that a further element without a default is a change too.
        Set<String> required = new TreeSet<>();
        for (Method element : TidemarkListener.class.getDeclaredMethods()) {
            if (element.getDefaultValue() == null) {
                required.add(element.getName());
            } else {
                Object value = element.getDefaultValue();
                names.add("default TidemarkListener." + element.getName() + "="
                        + (value instanceof Object[] array ? List.of(array) : value));
            }
        }
        names.add("required TidemarkListener " + required);
        return names;
    }
}
