package io.tidemark.coordination;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The state of an election's term key. Before the first leader, the number is 0 and the version is null. */
record Term(Key key, long number, @Nullable Version version) {
    static Term read(Key key, Optional<Entry> entry) {
        if (entry.isEmpty()) {
            return new Term(key, 0, null);
        }
        String text = entry.get().valueText();
        try {
            return new Term(key, Long.parseLong(text), entry.get().version());
        } catch (NumberFormatException malformed) {
            throw new IllegalStateException(
                    "the term key does not hold a number: key=" + key + ", value=" + text
                            + "; unless the store is fenced, set it to a decimal number",
                    malformed);
        }
    }

    /** Adds an increment of the term, conditional on the version that was read. */
    Txn.Builder raise(Txn.Builder builder) {
        byte[] next = Long.toString(number + 1).getBytes(StandardCharsets.US_ASCII);
        return version == null ? builder.create(key, next) : builder.update(key, next, version);
    }

    boolean wasRaisedAt(long revision) {
        return version != null && version.modRevision() == revision;
    }
}
