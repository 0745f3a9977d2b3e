package io.tidemark.log;

/** Remains for programs that check the JVM's flags before they start Tidemark, which needs none. */
public final class JvmFlags {
    private JvmFlags() {}

    /**
     * Does nothing.
     *
     * @deprecated Tidemark runs without a JVM flag; remove the call
     */
    @Deprecated
    public static void require() {}
}
