package io.tidemark.log.archive.upload;

import io.tidemark.log.checkpoint.SmallNumber;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What the key of a manifest that the {@link GracePeriod} has saved says about it. Keys sort by sequence.
 *
 * @param sequence the manifest's, or 0 for a copy that only suspends the sweep
 * @param generation with {@code counter}, the name of the first object that is newer than the manifest; 0 if the next
 *     manifest has older contents
 * @param expiryMs by the archive's clock
 * @param replacedWallMs when the next manifest was written
 */
record SavedManifest(long sequence, long endOffset, long generation, long counter, long expiryMs, long replacedWallMs) {
    static final String PREFIX = "history/";

    private static final Pattern KEY = Pattern.compile(PREFIX + "0(\\d{19})" + "-(\\d{1,19})".repeat(5));

    String key() {
        return PREFIX + Entry.padded(sequence) + "-" + endOffset + "-" + generation + "-" + counter + "-" + expiryMs
                + "-" + replacedWallMs;
    }

    /** Returns null for a key that no writer makes. */
    static @Nullable SavedManifest parse(String key) {
        final Matcher parts = KEY.matcher(key);
        if (!parts.matches()) {
            return null;
        }
        final SavedManifest saved = new SavedManifest(
                SmallNumber.parse(parts.group(1)),
                SmallNumber.parse(parts.group(2)),
                SmallNumber.parse(parts.group(3)),
                SmallNumber.parse(parts.group(4)),
                SmallNumber.parse(parts.group(5)),
                SmallNumber.parse(parts.group(6)));
        return saved.key().equals(key) ? saved : null;
    }

    static boolean isTemporary(String key) {
        return key.endsWith(".tmp") && KEY.matcher(key).lookingAt();
    }

    /** Whether the manifest was replaced by one with older contents, so that later ones do not continue it. */
    boolean isRewound() {
        return generation == 0;
    }

    /** Whether the writer of a manifest can tell from the key that no later writer has saved this one. */
    boolean precedes(Manifest manifest) {
        return !isRewound() && sequence < manifest.sequence();
    }

    boolean isOlderThan(Entry.Key object) {
        return object.generation() > generation || (object.generation() == generation && object.counter() >= counter);
    }
}
