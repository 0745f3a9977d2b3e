package io.tidemark.log.checkpoint;

import io.tidemark.log.LogFeature;
import io.tidemark.log.UnsupportedFormatException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The first lines of {@code tidemark.properties}: the version and the features. Releases up to 0.4 skip lines that they
 * do not know, so a list of features comes with version 2, which they reject. A downgrade to 0.4 left the list under
 * version 1.
 */
final class FeatureList {
    private static final Pattern HEAD = Pattern.compile("version=[12]\nfeatures=(.+)\n");

    private FeatureList() {}

    static Set<LogFeature> of(Predicate<LogFeature> isUsed) {
        final Set<LogFeature> features = EnumSet.allOf(LogFeature.class);
        features.removeIf(isUsed.negate());
        return Collections.unmodifiableSet(features);
    }

    static String encode(Set<LogFeature> features) {
        return features.isEmpty()
                ? "version=1\n"
                : "version=2\nfeatures="
                        + features.stream().map(LogFeature::label).collect(Collectors.joining(",")) + "\n";
    }

    /** Returns the features in the text of a file, or throws if a later release is needed to open its directory. */
    static Set<LogFeature> parse(String text, Path file) {
        final Matcher head = HEAD.matcher(text);
        if (!head.lookingAt()) {
            SmallFile.requireKnownVersion(text, file.toString());
            return Set.of();
        }
        final List<String> names = List.of(head.group(1).split(",", -1));
        for (final String name : names) {
            if (Arrays.stream(LogFeature.values())
                    .noneMatch(known -> known.label().equals(name))) {
                throw new UnsupportedFormatException("the data directory uses a feature that this release does not"
                        + " know: file=" + file + ", feature=" + name
                        + "; nothing was changed, open the directory with the release that wrote it or a later one");
            }
        }
        return of(feature -> names.contains(feature.label()));
    }
}
