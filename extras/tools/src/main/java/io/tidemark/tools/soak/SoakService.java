package io.tidemark.tools.soak;

/** The coordination service of a soak: {@link SoakStores} in processes of their own, or {@link EmbeddedMembers}. */
interface SoakService {
    /** Starts the servers that are not part of a broker. */
    default void start() {}

    /** Returns the URI by which the soak itself reaches the store in use. */
    String uri();

    /** Returns the URI for the next start of a broker. */
    String configuredUri(int broker);

    default boolean hasMoves() {
        return false;
    }

    default void requireNoCrash() {}
}
