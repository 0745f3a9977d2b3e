package io.tidemark.coordination;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The entries of a directory, sorted by key.
 *
 * @param revision a revision of the store not later than any state shown: each later change has a higher one
 * @param entries the entries; given in any order, kept in the order of their keys
 */
public record Listing(long revision, List<Entry> entries) {
    /** Stores a sorted copy of the entries. */
    public Listing {
        entries = entries.stream().sorted(Comparator.comparing(Entry::key)).toList();
    }

    /** Returns the entry with the given key, or empty if it is not listed. */
    public Optional<Entry> find(Key key) {
        return entries.stream().filter(entry -> entry.key().equals(key)).findFirst();
    }
}
