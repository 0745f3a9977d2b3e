package io.tidemark.text;

import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Finds the name that a user probably meant. */
public final class Spelling {
    private static final int LENGTH_MAX = 100;

    private Spelling() {}

    /** Returns the closest name within {@code editsMax} edits, ignoring case and the kind of separator. */
    public static Optional<String> nearest(String word, Collection<String> known, int editsMax) {
        if (word.length() > LENGTH_MAX) {
            return Optional.empty();
        }
        String wanted = normalize(word);
        return known.stream()
                .sorted()
                .min(Comparator.comparingInt(name -> distance(wanted, normalize(name))))
                .filter(name -> distance(wanted, normalize(name)) <= editsMax);
    }

    /** Returns a suggestion to append to a message, or an empty string if no name is similar. */
    public static String suggestion(String word, Collection<String> known) {
        return nearest(word, known, Math.max(2, word.length() / 3))
                .or(() -> known.stream()
                        .filter(name ->
                                name.contains(".") && (name.startsWith(word + ".") || word.endsWith("." + name)))
                        .sorted()
                        .findFirst())
                .map(name -> " (did you mean '" + name + "'?)")
                .orElse("");
    }

    private static String normalize(String name) {
        return name.toLowerCase(Locale.ROOT).replace('_', '.').replace('-', '.');
    }

    /** Returns the Levenshtein distance. */
    private static int distance(String from, String to) {
        int[] row = new int[to.length() + 1];
        Arrays.setAll(row, i -> i);
        for (int i = 1; i <= from.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= to.length(); j++) {
                int replaced = diagonal + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
            }
        }
        return row[to.length()];
    }
}
