package io.tidemark.tools.compat;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** Selects class files by their bytes, which is much faster than importing all of them. */
final class ClassFiles {
    private ClassFiles() {}

    /** Selects the classes that contain one of the names, or all with {@code --long}. Skips the excluded paths. */
    static ImportOption mentioning(Collection<String> names, String... excluded) {
        List<String> stored = names.stream().map(name -> name.replace('.', '/')).toList();
        return location -> {
            if (Stream.of(excluded).anyMatch(location::contains)) {
                return false;
            }
            return Boolean.getBoolean("tidemark.long") || !location.contains(".class") || mentions(location, stored);
        };
    }

    private static boolean mentions(Location location, List<String> stored) {
        try (InputStream file = location.asURI().toURL().openStream()) {
            return stored.stream().anyMatch(new String(file.readAllBytes(), StandardCharsets.ISO_8859_1)::contains);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
