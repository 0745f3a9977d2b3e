package io.tidemark.coordinator.group;

/**
 * Counts a coordinator's groups by the pattern of their ids, to recognize a flood of generated ones. The counts are
 * kept by hash, so that they need a fixed amount of memory.
 */
final class IdPatterns {
    private static final int BUCKETS = 1024;
    private static final int FLOOD_GROUPS_MIN = 8;
    private static final int FLOOD_FRACTION = 8;

    /** The shortest part of a UUID, which may lack a digit. */
    private static final int HEX_WORD_MIN = 4;

    private static final int HEX = 16;

    private final int[] counts = new int[BUCKETS];
    private int groups;

    void add(String id, int count) {
        counts[bucket(id)] += count;
        groups += count;
    }

    boolean isFlood(String id) {
        return isFlood(counts[bucket(id)]);
    }

    /** Returns whether that many groups with one pattern are a flood. */
    boolean isFlood(long similarGroups) {
        return similarGroups >= Math.max(FLOOD_GROUPS_MIN, groups / FLOOD_FRACTION);
    }

    private static int bucket(String id) {
        return Math.floorMod(of(id).hashCode(), BUCKETS);
    }

    /** Replaces each number, and each word that looks random, with '#'. */
    static String of(String id) {
        StringBuilder pattern = new StringBuilder();
        int start = 0;
        for (int end = 0; end <= id.length(); end++) {
            if (end == id.length() || !Character.isLetterOrDigit(id.charAt(end))) {
                pattern.append(ofWord(id.substring(start, end))).append(id, end, Math.min(end + 1, id.length()));
                start = end + 1;
            }
        }
        return pattern.toString();
    }

    private static String ofWord(String word) {
        int letters = 0;
        while (letters < word.length() && !Character.isDigit(word.charAt(letters))) {
            letters++;
        }
        boolean isHex = word.chars().allMatch(c -> Character.digit(c, HEX) >= 0);
        if (letters == word.length()) {
            return isHex && letters >= HEX_WORD_MIN ? "#" : word;
        }
        boolean isNumbered = !isHex && word.chars().skip(letters).allMatch(Character::isDigit);
        return isNumbered ? word.substring(0, letters) + "#" : "#";
    }
}
