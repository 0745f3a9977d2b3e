package io.tidemark.backup.internal;

import java.util.List;

/** Keeps a message short if it concerns many topics, groups or clusters. */
public final class NameLists {
    private static final int NAMES_SHOWN = 10;

    private NameLists() {}

    public static String shorten(List<String> names) {
        return names.size() <= NAMES_SHOWN
                ? names.toString()
                : names.subList(0, NAMES_SHOWN) + " and " + (names.size() - NAMES_SHOWN) + " more";
    }
}
