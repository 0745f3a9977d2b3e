package io.tidemark.testing;

/** Chooses the seed of a random test, so that a commit always runs the same cases outside {@code --long}. */
public final class TestSeed {
    private static final long FIXED = 1;

    private TestSeed() {}

    /** As {@link #from}, with the property {@code tidemark.seed}. */
    public static long get() {
        return from("tidemark.seed");
    }

    /**
     * Returns the value of a system property. Without that, returns a new seed if {@code tidemark.long} is set, and a
     * fixed one otherwise. Prints how to replay the seed.
     */
    public static long from(String property) {
        long seed = Long.getLong(property, Boolean.getBoolean("tidemark.long") ? System.nanoTime() : FIXED);
        System.out.println("seed=" + seed + "; replay with -D" + property + "=" + seed);
        return seed;
    }
}
