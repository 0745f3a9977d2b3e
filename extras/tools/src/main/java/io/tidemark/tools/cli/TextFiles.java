package io.tidemark.tools.cli;

import io.tidemark.coordination.internal.support.TypedPath;
import io.tidemark.coordination.internal.support.TypedProperties;
import io.tidemark.text.LogText;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.LocalFiles;
import java.nio.file.Path;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.TypeConversionException;

/** Reads the text files that options name. */
public final class TextFiles {
    private TextFiles() {}

    /** Converts the value of an option. A shell does not expand the tilde in {@code --data=~/x}. */
    public static Path path(String text) {
        try {
            return TypedPath.parse(text);
        } catch (IllegalArgumentException invalid) {
            throw new TypeConversionException("'" + LogText.escape(text) + "' must be " + invalid.getMessage());
        }
    }

    /** Returns the properties in the file, or none if the option was not given. */
    public static Properties properties(@Nullable Path file, String option) {
        if (file == null) {
            return new Properties();
        }
        try {
            return TypedProperties.parse(LocalFiles.read(file, "configuration", "correct " + option), file);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(
                    "the configuration is not a valid properties file: file=" + file + ", cause=" + e.getMessage(), e);
        }
    }
}
