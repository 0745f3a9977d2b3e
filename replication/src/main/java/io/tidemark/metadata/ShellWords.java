package io.tidemark.metadata;

import io.tidemark.coordination.internal.support.DurableFiles;

/** Quotes the URIs and paths in a command that an error advises. */
public final class ShellWords {
    private ShellWords() {}

    public static String shellWord(String text) {
        if (DurableFiles.IS_WINDOWS) {
            return '"' + text + '"';
        }
        return text.matches("[\\w/:.,+%-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
